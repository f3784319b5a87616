package scaler

import (
	"fmt"
	"runtime"
	"runtime/debug"
	"sync/atomic"
	"testing"
	"time"

	"github.com/metapilot/metapilot/scaler/fleet"
	"github.com/metapilot/metapilot/scaler/model"
)

// largeLedger has 40,000 components that could all be smaller.
func largeLedger() *ledger {
	l := newLedger(fleet.Defaults())
	for i := range 10_000 {
		for _, c := range Components {
			k := fleet.Key{Namespace: "fleet", Name: fmt.Sprintf("tenant-%05d", i), Component: c}
			l.candidates[k] = candidate{Candidate: fleet.Candidate{Key: k, Since: noon, Saving: model.Amounts{CPU: 10}, Risk: int64(i % 5), DryRun: true}}
		}
	}
	return l
}

// The schedule is made anew whenever a record is written.
func BenchmarkReckon(b *testing.B) {
	l := largeLedger()
	b.ReportAllocs()
	for b.Loop() {
		l.dirty = true
		l.reckon(noon)
	}
}

// Each look asks the ledger, also that at a kill. A busy machine only makes waits longer, so one good round of many shows it.
func TestALookDoesNotWaitForTheScheduleOfALargeFleet(t *testing.T) {
	defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(2))  // one for the look, one for the schedule
	defer debug.SetGCPercent(debug.SetGCPercent(-1)) // its pauses are not the ledger's
	l, v := largeLedger(), idle("killed", noon)
	for range 50 {
		runtime.GC()
		var made atomic.Bool
		began, longest := time.Now(), time.Duration(0)
		l.dirty = true
		go func() {
			l.reckon(noon)
			made.Store(true)
		}()
		for last := began; !made.Load(); last = time.Now() {
			l.tell(key("killed"), &v.observed, &v.policy)
			longest = max(longest, time.Since(last))
		}
		t.Logf("the schedule takes %s, the slowest look %s", time.Since(began), longest)
		if longest < time.Since(began)/20 && len(l.turns) == len(l.candidates) {
			return
		}
	}
	t.Error("in each round a look has waited for more than a twentieth of the schedule")
}

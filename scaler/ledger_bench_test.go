package scaler

import (
	"fmt"
	"runtime"
	"strings"
	"sync"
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

// Every reconcile takes the ledger's lock, also a rescue, so the lock must be free while the schedule is computed. The
// test holds it and finds the scheduling goroutine inside fleet.Plan, which is impossible if that runs under the lock.
func TestScheduleIsComputedWithoutTheLedgerLock(t *testing.T) {
	l := largeLedger()
	var stop atomic.Bool
	var scheduler sync.WaitGroup
	defer scheduler.Wait()
	defer stop.Store(true)
	scheduler.Go(func() {
		for !stop.Load() {
			l.reckon(noon)
		}
	})
	stacks := make([]byte, 8<<20)
	for deadline := time.Now().Add(time.Minute); time.Now().Before(deadline); time.Sleep(time.Millisecond) {
		l.mu.Lock()
		l.dirty = true
		n := runtime.Stack(stacks, true)
		l.mu.Unlock()
		for stack := range strings.SplitSeq(string(stacks[:n]), "\n\n") {
			if strings.Contains(stack, "scaler/fleet.Plan(") && strings.Contains(stack, t.Name()) {
				return
			}
		}
	}
	t.Error("the ledger's lock was never free while fleet.Plan ran")
}

// BenchmarkLedgerLockWait reports the longest wait of a reconcile while the schedule is computed.
func BenchmarkLedgerLockWait(b *testing.B) {
	l, v := largeLedger(), idle("killed", noon)
	var longest time.Duration
	for b.Loop() {
		var done atomic.Bool
		l.dirty = true
		go func() {
			l.reckon(noon)
			done.Store(true)
		}()
		for last := time.Now(); !done.Load(); last = time.Now() {
			l.tell(key("killed"), &v.observed, &v.policy)
			longest = max(longest, time.Since(last))
		}
	}
	b.ReportMetric(longest.Seconds()*1000, "max-wait-ms")
}

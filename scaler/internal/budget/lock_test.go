package budget

import (
	"fmt"
	"runtime"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/metapilot/metapilot/scaler/fleet"
	"github.com/metapilot/metapilot/scaler/internal/target"
	"github.com/metapilot/metapilot/scaler/model"
)

// largeTracker has 40,000 candidates.
func largeTracker() *Tracker {
	tracker := NewTracker(fleet.Defaults())
	for i := range 10_000 {
		for _, name := range target.Components {
			k := fleet.Key{Namespace: "fleet", Name: fmt.Sprintf("tenant-%05d", i), Component: name}
			tracker.candidates[k] = candidate{
				Key: k, Since: noon, Saving: model.Amounts{CPU: 10}, Risk: int64(i % 5), DryRun: true}
		}
	}
	return tracker
}

func BenchmarkReschedule(b *testing.B) {
	tracker := largeTracker()
	b.ReportAllocs()
	for b.Loop() {
		tracker.dirty = true
		tracker.reschedule(noon)
	}
}

// Every reconcile takes the tracker's lock, so it must be free while the schedule is computed. The test holds it and finds
// the scheduling goroutine inside fleet.Plan, which is impossible if that runs under the lock.
func TestScheduleIsComputedWithoutTheLock(t *testing.T) {
	tracker := largeTracker()
	var stop atomic.Bool
	var scheduler sync.WaitGroup
	defer scheduler.Wait()
	defer stop.Store(true)
	scheduler.Go(func() {
		for !stop.Load() {
			tracker.reschedule(noon)
		}
	})
	stacks := make([]byte, 8<<20)
	for deadline := time.Now().Add(time.Minute); time.Now().Before(deadline); time.Sleep(time.Millisecond) {
		tracker.mu.Lock()
		tracker.dirty = true
		n := runtime.Stack(stacks, true)
		tracker.mu.Unlock()
		for stack := range strings.SplitSeq(string(stacks[:n]), "\n\n") {
			if strings.Contains(stack, "scaler/fleet.Plan(") && strings.Contains(stack, t.Name()) {
				return
			}
		}
	}
	t.Error("the lock was never free while fleet.Plan ran")
}

// BenchmarkLockWait reports the longest wait of a reconcile while the schedule is computed.
func BenchmarkLockWait(b *testing.B) {
	tracker, request := largeTracker(), oversized("killed", noon).request()
	var longest time.Duration
	for b.Loop() {
		var done atomic.Bool
		tracker.dirty = true
		go func() {
			tracker.reschedule(noon)
			done.Store(true)
		}()
		for start := time.Now(); !done.Load(); start = time.Now() {
			tracker.State(request)
			longest = max(longest, time.Since(start))
		}
	}
	b.ReportMetric(longest.Seconds()*1000, "max-wait-ms")
}

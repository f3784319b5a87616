package apiserver

import (
	"context"
	"fmt"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"k8s.io/utils/lru"
)

const testBudget = 800

func newReservation(user string, cached bool) *reservation {
	return &reservation{resource: "r", cached: cached, principal: user, budget: testBudget}
}

// run serves a list as the gateway does, and reports whether its client got it.
func (b *budgets) run(ctx context.Context, c *reservation, cost int64, takes time.Duration) bool {
	if b.acquire(ctx, c) != nil {
		return false
	}
	time.Sleep(takes)
	var left time.Time
	if ctx.Err() != nil {
		left, _ = ctx.Deadline()
	}
	b.release(c, cost, left)
	return left.IsZero()
}

func TestBudgetsFollowTheCost(t *testing.T) {
	// Each of 9 lists takes a second.
	for cost, want := range map[int64]time.Duration{1: 2 * time.Second, 200: 3 * time.Second, 4000: 9 * time.Second} {
		for _, users := range []int{1, 9} {
			synctest.Test(t, func(t *testing.T) {
				b := newBudgets()
				for range 2 { // the second burst comes after the cost has been forgotten
					start := time.Now()
					var lists sync.WaitGroup
					for i := range 9 {
						lists.Go(func() { b.run(t.Context(), newReservation(fmt.Sprint(i%users), false), cost, time.Second) })
					}
					if lists.Wait(); time.Since(start) != want {
						t.Errorf("lists of cost %d by %d users took %v of fake time, want %v", cost, users, time.Since(start), want)
					}
					time.Sleep(costTTL)
				}
			})
		}
	}
}

// storm repeats large lists for a minute.
func storm(t *testing.T, b *budgets, workers, users int, timeout time.Duration) (wait func() (completed int32)) {
	var all sync.WaitGroup
	var completed atomic.Int32
	end := time.Now().Add(time.Minute)
	for i := range workers {
		all.Go(func() {
			for time.Sleep(time.Duration(i) * 100 * time.Millisecond); time.Now().Before(end); time.Sleep(10 * time.Millisecond) {
				ctx, cancel := context.WithTimeout(t.Context(), timeout)
				if b.run(ctx, newReservation(fmt.Sprint(i%users), false), 4000, 1600*time.Millisecond) {
					completed.Add(1)
				}
				cancel()
			}
		})
	}
	return func() int32 {
		all.Wait()
		return completed.Load()
	}
}

func TestListsCompleteAlthoughClientsTimeOutAndRetry(t *testing.T) {
	for _, users := range []int{1, 20} {
		synctest.Test(t, func(t *testing.T) {
			if completed := storm(t, newBudgets(), 40, users, 4*time.Second)(); completed < 33 { // of 37 in a minute
				t.Errorf("%d users completed %d lists", users, completed)
			}
		})
	}
}

func TestBystandersDoNotWaitForAStorm(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := newBudgets()
		defer storm(t, b, 40, 10, time.Hour)()
		time.Sleep(20 * time.Second)
		page := newReservation("0", false)
		page.continues = true
		for name, test := range map[string]struct {
			reservation *reservation
			most        time.Duration
		}{
			"another user":            {newReservation("bystander", false), 1600 * time.Millisecond},
			"a list from the cache":   {newReservation("cached", true), 0},
			"a list that has started": {page, 16 * time.Second},
		} {
			start := time.Now()
			if !b.run(t.Context(), test.reservation, 1, 0) || time.Since(start) > test.most {
				t.Errorf("%s waited %v", name, time.Since(start))
			}
		}
	})
}

// readSlowly serves a list whose client takes 20 seconds to read it, and reports whether the client got it.
func (b *budgets) readSlowly(ctx context.Context, user string, cached bool, open *atomic.Int32) bool {
	c, cut := newReservation(user, cached), make(chan struct{})
	c.abort = func() { close(cut) }
	if b.acquire(ctx, c) != nil {
		return false
	}
	defer b.release(c, 0, time.Time{})
	b.releaseScanCost(c)
	open.Add(1)
	defer open.Add(-1)
	defer time.AfterFunc(slowReadThreshold, func() { b.markSlowReader(c) }).Stop()
	select {
	case <-cut:
		return false
	case <-time.After(20 * time.Second):
		return true
	}
}

func TestSlowReadersHoldUpOnlyEachOther(t *testing.T) {
	for _, cached := range []bool{false, true} {
		synctest.Test(t, func(t *testing.T) {
			b := newBudgets()
			var readers sync.WaitGroup
			var open atomic.Int32
			for i := range 5 {
				readers.Go(func() {
					for !b.readSlowly(t.Context(), fmt.Sprint("slow", i), cached, &open) {
						time.Sleep(time.Second)
					}
				})
			}
			time.Sleep(time.Millisecond)
			for most := 5 * slowReadThreshold; open.Load() > 0 || most > 0; most = 0 { // The readers are unknown at first.
				start := time.Now()
				if !b.run(t.Context(), newReservation("other", cached), 0, 0) || time.Since(start) > most || open.Load() > 2 {
					t.Fatalf("another user waited %v, beside %d slow readers", time.Since(start), open.Load())
				}
				time.Sleep(1100 * time.Millisecond)
			}
			if readers.Wait(); b.waiters+len(b.stalled)+len(b.measuring) != 0 {
				t.Error("lists that have ended still hold the budget")
			}
		})
	}
}

func TestEventFloodLeavesRoomForOthers(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		e, written := eventBudgets{buckets: lru.New(8)}, 0
		for end := time.Now().Add(time.Minute); time.Now().Before(end); written++ {
			time.Sleep(e.reserve("flood", defaultListBudget, 64<<10))
		}
		if want := 1024 + 60*8; written < want || written > want+2 {
			t.Errorf("%d events were written, want %d", written, want)
		}
		if delay := e.reserve("other", defaultListBudget, 64<<10); delay != 0 {
			t.Errorf("another user waits %v", delay)
		}
	})
}

package exposition

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strconv"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"k8s.io/utils/clock"
)

type fakeTarget struct {
	bytes    int64
	urgent   bool
	failures int // scrapes that fail before the first success
	latency  time.Duration

	running bool
	scrapes []time.Duration // since the start of its scheduler
}

const always = 1 << 30

// fleet is a running Scheduler in a synctest bubble.
type fleet struct {
	*Scheduler[*fakeTarget]
	all []*fakeTarget

	lock          sync.Mutex
	running, peak int // concurrent scrapes of targets with latency
}

func (f *fleet) takePeak() (peak int) {
	f.lock.Lock()
	defer f.lock.Unlock()
	peak, f.peak = f.peak, 0
	return peak
}

// serve starts a Scheduler without jitter.
func serve(t *testing.T, budget *Budget, targets ...*fakeTarget) *fleet {
	f, start := &fleet{Scheduler: NewScheduler[*fakeTarget](clock.RealClock{}, budget), all: targets}, time.Now()
	f.random = func() float64 { return 0 }
	go f.Serve(t.Context(), func(ctx context.Context, target *fakeTarget) (int64, error) {
		f.lock.Lock()
		if target.running {
			t.Error("a target is scraped twice at a time")
		}
		target.running = true
		target.scrapes = append(target.scrapes, time.Since(start).Round(time.Second))
		if target.latency > 0 {
			f.running++
		}
		f.peak = max(f.peak, f.running)
		f.lock.Unlock()
		// Timers that are due at once run in parallel. In a synctest bubble they share one context of the race detector,
		// which can crash Go 1.26.
		if target.latency > 0 {
			select {
			case <-ctx.Done():
			case <-time.After(target.latency):
			}
		}
		f.lock.Lock()
		defer f.lock.Unlock()
		target.running = false
		if target.latency > 0 {
			f.running--
		}
		if len(target.scrapes) <= target.failures {
			return target.bytes, errors.New("failed")
		}
		return target.bytes, nil
	})
	return f
}

// run lets time pass while all targets are wanted.
func run(d time.Duration, fleets ...*fleet) {
	for end := time.Now().Add(d); time.Now().Before(end); time.Sleep(min(9*time.Minute, time.Until(end))) {
		for _, f := range fleets {
			for i, target := range f.all {
				f.Want(strconv.Itoa(i), target, target.urgent)
			}
		}
	}
	synctest.Wait()
}

func copies(n int, target fakeTarget) (all []*fakeTarget) {
	for range n {
		all = append(all, new(target))
	}
	return all
}

func expectScrapes(t *testing.T, target *fakeTarget, want string) {
	t.Helper()
	if got := fmt.Sprint(target.scrapes); got != want {
		t.Errorf("scraped at %s, want %s", got, want)
	}
}

func expectCounts(t *testing.T, targets []*fakeTarget, least, most int) {
	t.Helper()
	for _, target := range targets {
		if n := len(target.scrapes); n < least || n > most {
			t.Fatalf("%d scrapes, want %d to %d", n, least, most)
		}
	}
}

func TestScheduleOfOneTarget(t *testing.T) {
	for name, tc := range map[string]struct {
		target fakeTarget
		over   time.Duration
		want   string
	}{
		"routine":                  {fakeTarget{bytes: 1000}, 150 * time.Second, "[0s 1m0s 2m0s]"},
		"urgent":                   {fakeTarget{bytes: 1000, urgent: true}, 40 * time.Second, "[0s 15s 30s]"},
		"limited by the budget":    {fakeTarget{bytes: 300e6}, 11 * time.Minute, "[0s 5m0s 10m0s]"},
		"failures are charged too": {fakeTarget{bytes: 100e6, failures: always}, 2 * time.Minute, "[0s 1m40s]"},
		"backoff and recovery": {
			fakeTarget{failures: 9}, 185 * time.Minute,
			"[0s 30s 1m30s 3m30s 7m30s 15m30s 31m30s 1h3m30s 2h3m30s 3h3m30s 3h4m30s]",
		},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				run(tc.over, serve(t, NewBudget(1e6), &tc.target))
				expectScrapes(t, &tc.target, tc.want)
			})
		})
	}
}

func TestTargetBecomesUrgent(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		idle, running, failing := &fakeTarget{}, &fakeTarget{latency: 25 * time.Second}, &fakeTarget{failures: always}
		f := serve(t, NewBudget(1<<40), idle, running, failing)
		run(20*time.Second, f)
		idle.urgent, running.urgent, failing.urgent = true, true, true
		run(50*time.Second, f)
		expectScrapes(t, idle, "[0s 20s 35s 50s 1m5s]")
		expectScrapes(t, running, "[0s 40s]")
		expectScrapes(t, failing, "[0s 30s]")
	})
}

func TestUrgentTargetOvertakesABacklog(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := serve(t, NewBudget(1e6), copies(10, fakeTarget{bytes: 10e6})...)
		run(5*time.Second, f)
		f.all[9].urgent = true
		run(6*time.Second, f)
		expectScrapes(t, f.all[9], "[10s]")
	})
}

func TestSchedulersShareABudgetAndItsRefunds(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		budget, second := NewBudget(1e6), &fakeTarget{}
		run(time.Second, serve(t, budget, &fakeTarget{bytes: 3e6, latency: 2 * time.Second}))
		run(10*time.Second, serve(t, budget, second))
		expectScrapes(t, second, "[2s]") // Its scheduler started 1s into the 3s that the first scrape costs.
	})
}

func TestUnwantedTargetExpires(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := serve(t, NewBudget(1e6), &fakeTarget{bytes: 1000})
		run(time.Second, f)
		run(time.Hour)
		expectCounts(t, f.all, 11, 11)
		if len(f.targets) > 0 || f.budget.totalWeight > 1e-6 {
			t.Errorf("%d targets with a weight of %g remain", len(f.targets), f.budget.totalWeight)
		}
		run(time.Second, f)
		expectCounts(t, f.all, 12, 12)
	})
}

// The interval of 20 minutes is too long for rates, so each target gets a pair about every 40 minutes.
func TestLongIntervalsArePaired(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := serve(t, NewBudget(1e6), copies(12, fakeTarget{bytes: 100e6})...)
		run(10*time.Hour, f)
		expectCounts(t, f.all, 27, 31)
		for _, target := range f.all {
			if n := len(target.rates()); n < 13 {
				t.Errorf("%d rates from scrapes at %v", n, target.scrapes)
			}
		}
	})
}

func TestFleetUsesItsBudgetFairly(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const rate, over = 8 << 20, 6 * time.Hour
		routine, urgent := copies(800, fakeTarget{bytes: 5e6}), copies(100, fakeTarget{bytes: 5e6, urgent: true})
		failing := copies(100, fakeTarget{failures: always})
		f := serve(t, NewBudget(rate), slices.Concat(urgent, failing, routine)...)
		f.random = func() float64 { return 0.5 }
		run(over, f)
		var total int64
		for _, target := range f.all {
			total += target.bytes * int64(len(target.scrapes))
		}
		if share := float64(total) / over.Seconds() / rate; share > 1.01 || share < 0.8 {
			t.Errorf("used %.2f times the budget", share)
		}
		expectCounts(t, routine, 10, 18) // An interval has 800 + 20*100 scrapes, and takes 28 minutes.
		expectCounts(t, urgent, 220, 330)
		expectCounts(t, failing, 10, 14)
	})
}

func TestHangingTargetsDoNotBlockOthers(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		hanging := copies(100, fakeTarget{urgent: true, failures: always, latency: defaultTimeout})
		healthy := copies(10, fakeTarget{urgent: true})
		f := serve(t, NewBudget(1<<40), slices.Concat(hanging, healthy)...)
		run(3*time.Minute, f) // By then each hanging target has failed once.
		atFirst := f.takePeak()
		run(2*time.Minute, f)
		expectCounts(t, healthy, 12, 21)
		if later := f.takePeak(); atFirst != maxConcurrent || later != maxConcurrentRetries {
			t.Errorf("%d scrapes hang at first, and %d later", atFirst, later)
		}
	})
}

// rates returns the times of the scrapes that can be compared with their predecessor.
func (f *fakeTarget) rates() (times []time.Duration) {
	for i := 1; i < len(f.scrapes); i++ {
		if window := f.scrapes[i] - f.scrapes[i-1]; window >= minRateWindow && window <= maxRateWindow {
			times = append(times, f.scrapes[i])
		}
	}
	return times
}

// longestGap returns the longest time without current rates, which are valid for five minutes.
func (f *fakeTarget) longestGap(from, to time.Duration) (longest time.Duration) {
	for _, at := range append(f.rates(), to) {
		if at > from {
			longest, from = max(longest, at-from-5*time.Minute), at
		}
	}
	return longest
}

// runLargeFleet scrapes tenants and their kubelets from one budget. It simulates a tenth of the tenants with a tenth
// of the default budget, which gives the same intervals.
func runLargeFleet(t *testing.T, tenants int, over time.Duration) (apiServers, etcds []*fakeTarget) {
	budget := NewBudget(8 << 20 / 10)
	programs, kubelets := serve(t, budget), serve(t, budget)
	programs.random, kubelets.random = rand.New(rand.NewPCG(1, 2)).Float64, rand.New(rand.NewPCG(3, 4)).Float64
	for i := range tenants / 10 {
		apiServers = append(apiServers, &fakeTarget{bytes: 5e6, urgent: i%100 == 0})
		etcds = append(etcds, &fakeTarget{bytes: 160e3, urgent: i%100 == 0})
		programs.all = append(programs.all, apiServers[i], etcds[i])
		if i%10 == 0 {
			kubelets.all = append(kubelets.all, &fakeTarget{bytes: 1e6, urgent: i%100 == 0})
		}
	}
	run(over, programs, kubelets)
	return apiServers, etcds
}

func TestRatesOfLargeFleets(t *testing.T) {
	for _, tc := range []struct {
		tenants, minRates               int
		over, urgentInterval, urgentGap time.Duration
	}{
		{1000, 4, 4 * time.Hour, time.Minute, 0},
		{2000, 2, 4 * time.Hour, 2 * time.Minute, 0},
		{10_000, 1, 12 * time.Hour, 10 * time.Minute, 10 * time.Minute},
	} {
		synctest.Test(t, func(t *testing.T) {
			apiServers, etcds := runLargeFleet(t, tc.tenants, tc.over)
			large, small := 0, 0
			for i, target := range apiServers {
				n, gap := len(target.rates()), target.longestGap(tc.over/4, tc.over)
				if n < tc.minRates || target.urgent && (tc.over/time.Duration(n) > tc.urgentInterval || gap > tc.urgentGap) {
					t.Fatalf("%d tenants: API server %d has %d rates, and a gap of %s", tc.tenants, i, n, gap)
				}
				large, small = large+n, small+len(etcds[i].rates())
			}
			if small < 3*large {
				t.Errorf("%d tenants: %d rates of API servers, and only %d of the much smaller etcds", tc.tenants, large, small)
			}
		})
	}
}

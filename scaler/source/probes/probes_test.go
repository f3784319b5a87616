package probes

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"k8s.io/apimachinery/pkg/types"
	"k8s.io/utils/clock"
	clocktesting "k8s.io/utils/clock/testing"

	"github.com/metapilot/metapilot/internal/sleep"
	"github.com/metapilot/metapilot/scaler/model"
	"github.com/metapilot/metapilot/scaler/source"
)

var start = time.Date(2026, 12, 1, 3, 0, 0, 0, time.UTC)

func key(i int) types.NamespacedName {
	return types.NamespacedName{Namespace: "fleet", Name: fmt.Sprint("t", i)}
}

var defaults = Config{Period: 30 * time.Second, Rate: 40}

func identities(n int) map[types.NamespacedName]identity {
	all := map[types.NamespacedName]identity{}
	for i := range n {
		all[key(i)] = identity{key: key(i)}
	}
	return all
}

// fleet returns a source with n tenants that have not been probed.
func fleet(t *testing.T, n int, clock clock.WithTicker) *Source {
	s := New(nil, nil, clock, defaults, nil)
	t.Cleanup(s.queue.ShutDown)
	s.setTenants(identities(n))
	return s
}

// runFor lets time pass, and returns the number of probes that started meanwhile, by tenant.
type runFor func(time.Duration) map[types.NamespacedName]int

// withDispatcher runs a test in virtual time. All probes succeed after the given latency.
func withDispatcher(t *testing.T, n int, latency time.Duration, test func(*testing.T, *Source, runFor)) {
	synctest.Test(t, func(t *testing.T) {
		s, counts := fleet(t, n, clock.RealClock{}), map[types.NamespacedName]int{}
		go s.dispatch(t.Context(), func(ctx context.Context, one *tenant) {
			s.mu.Lock()
			counts[one.key]++
			s.mu.Unlock()
			// Two expired timers in concurrent selects can crash the race detector under synctest.
			if latency == 0 || sleep.For(ctx, latency) == nil {
				s.finish(one, time.Now(), result{})
			}
		})
		test(t, s, func(d time.Duration) map[types.NamespacedName]int {
			time.Sleep(d)
			synctest.Wait()
			s.mu.Lock()
			defer s.mu.Unlock()
			defer clear(counts)
			return maps.Clone(counts)
		})
	})
}

func scaledDown(s *Source, i int, d model.PastDecision) {
	s.Look(source.Component{Tenant: key(i)}, &model.Observed{Now: time.Now(), Lowered: d})
}

func TestEachTenantIsProbedOncePerPeriod(t *testing.T) {
	withDispatcher(t, 20, 0, func(t *testing.T, s *Source, run runFor) {
		if n := len(run(2 * time.Second)); n != 20 {
			t.Errorf("%d of 20 tenants were probed in the first 2s", n)
		}
		counts := run(10 * time.Minute)
		var times []time.Time
		for key, one := range s.known {
			if n := counts[key]; n < 17 || n > 25 {
				t.Errorf("%d probes in 20 periods", n)
			}
			times = append(times, one.probe.At)
		}
		slices.SortFunc(times, time.Time.Compare)
		if spread := times[19].Sub(times[0]); spread < 5*time.Second {
			t.Errorf("the probes are still within %s of each other", spread)
		}
	})
}

func TestRateLimitsALargeFleet(t *testing.T) {
	withDispatcher(t, 1000, probeTimeout, func(t *testing.T, s *Source, run runFor) {
		counts := run(1000 * time.Second)
		for key := range s.known {
			if n := counts[key]; n < 9 || n > 11 {
				t.Fatalf("%d probes in ten rounds", n)
			}
		}
		s.setTenants(identities(1001))
		if run(time.Second)[key(1000)] != 1 {
			t.Error("a new tenant waits behind the routine probes")
		}
	})
	if large, small := defaults.maxResultAge(1000), defaults.maxResultAge(10); large != 310*time.Second || small != 100*time.Second {
		t.Errorf("results expire after %s with 1000 tenants, and after %s with 10", large, small)
	}
}

func TestScaledDownTenantIsProbedFirst(t *testing.T) {
	withDispatcher(t, 1000, 0, func(t *testing.T, s *Source, run runFor) {
		run(100 * time.Second)
		scaledDown(s, 7, model.PastDecision{At: time.Now().Add(-time.Second)})
		scaledDown(s, 8, model.PastDecision{At: time.Now().Add(-scaleDownWatch)})
		scaledDown(s, 9, model.PastDecision{At: time.Now().Add(-time.Hour), Had: time.Now()})
		counts := run(100 * time.Second)
		if recent, old, late := counts[key(7)], counts[key(8)], counts[key(9)]; recent < 5 || recent > 9 || old > 2 || late < 5 {
			t.Errorf("probes after a recent scale-down: %d; an old one: %d; one applied late: %d", recent, old, late)
		}
		run(scaleDownWatch)
		if n := run(300 * time.Second)[key(7)]; n > 4 {
			t.Errorf("still %d probes in three rounds", n)
		}
	})
}

func TestScaleDownAdvancesTheNextProbeUnlessOneIsRunning(t *testing.T) {
	for latency, want := range map[time.Duration]int{0: 1, time.Hour: 0} {
		withDispatcher(t, 1, latency, func(t *testing.T, s *Source, run runFor) {
			run(time.Second)
			scaledDown(s, 0, model.PastDecision{At: time.Now()})
			if got := run(16 * time.Second)[key(0)]; got != want {
				t.Errorf("with a latency of %s: %d probes in half a period, want %d", latency, got, want)
			}
		})
	}
}

func TestTenantsComeAndGo(t *testing.T) {
	withDispatcher(t, 4, time.Second, func(t *testing.T, s *Source, run runFor) {
		run(2 * time.Second)
		all := identities(5)
		all[key(1)] = identity{key: key(1), address: "changed"}
		all[key(2)] = identity{key: key(2), uid: "changed"}
		all[key(3)] = identity{key: key(3), namespace: "changed"}
		s.setTenants(all)
		run(0)
		for i := range 5 {
			if p := s.known[key(i)].probe; p.New != (i > 0) {
				t.Errorf("tenant %d has the result %+v", i, p)
			}
		}
		s.setTenants(nil)
		if counts := run(time.Minute); len(counts)+len(s.known) > 0 {
			t.Errorf("%d removed tenants remain, and %v were probed", len(s.known), counts)
		}
	})
}

// A fleet that takes a quarter of an hour to ask is not made smaller for so long: those that were asked just now stand for the others.
func TestAnOutageOfALargeFleetIsSeenSoon(t *testing.T) {
	clock := clocktesting.NewFakeClock(start)
	s := fleet(t, 9000, clock)
	s.onOutage = func(model.Fleet) {}
	for _, one := range s.known {
		one.record(clock.Now(), result{})
	}
	clock.Step(10 * time.Minute)
	for i := range minSampleSize {
		a := result{}
		if i%5 == 0 {
			a.failed = "readyz"
		}
		s.known[key(i)].record(clock.Now(), a)
		if s.evaluateFleet(); s.fleet.Outage != (i == minSampleSize-1) {
			t.Fatalf("of %d that were asked a fifth fail, and the fleet is %+v", i+1, s.fleet)
		}
	}
}

func TestFlags(t *testing.T) {
	for want, c := range map[string]Config{
		"":                    {Period: 30 * time.Second, Rate: 40},
		"off ":                {Rate: 40},
		"--probe-period 10ms": {Period: 10 * time.Millisecond, Rate: 40},
		"--probe-period -1s":  {Period: -time.Second, Rate: 40},
		"--probe-rate 0: must be between 1 and 1000":    {Period: time.Second},
		"--probe-rate 1001: must be between 1 and 1000": {Period: time.Second, Rate: 1001},
	} {
		switch err := c.Check(); {
		case err == nil && want != "" && want != "off ", err != nil && (want == "" || !strings.Contains(err.Error(), want)):
			t.Errorf("%+v: %v, want %q", c, err, want)
		}
	}
}

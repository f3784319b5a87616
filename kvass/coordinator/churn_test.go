package coordinator

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/metapilot/metapilot/kvass/assign"
	"github.com/metapilot/metapilot/kvass/wire"
)

// TestChurnRelievesAShard: what targets cost beyond their own series counts when something is taken away, too.
func TestChurnRelievesAShard(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := begin(t, "a", "b")
		w.now(connect)
		w.now(func(n *node) { n.churns = true }, "a")
		c, _ := w.coordinate(t.Context(), t)
		time.Sleep(5 * time.Hour)
		a, b := c.View().Shards[0], c.View().Shards[1]
		if a.Cap.Series != b.Cap.Series/2 || a.StaleSeries > 0 || a.Targets > 7 || a.Targets+b.Targets != 20 {
			t.Errorf("got %d targets, a cap of %v and a debt of %v, and beside it %d targets and a cap of %v", a.Targets, a.Cap.Series, a.StaleSeries, b.Targets, b.Cap.Series)
		}
	})
}

// TestWhatLastsIsNoDebt: series that change all the time make the cap smaller, those of targets that left are gone after some hours.
func TestWhatLastsIsNoDebt(t *testing.T) {
	type step struct {
		hours            float64 // during which the shard is polled each minute
		live, head       float64
		cap, staleSeries float64 // at the end
	}
	const away = -1 // nobody hears the shard
	for name, steps := range map[string][]step{
		"after four hours, and not before":                 {{4, 300, 600, 1000, 300}, {0.25, 300, 600, 500, 0}},
		"it follows the least":                             {{4.25, 300, 600, 500, 0}, {1, 300, 450, 667, 0}, {1, 300, 600, 667, 150}},
		"targets leave, and the others cost what they did": {{4.25, 300, 600, 500, 0}, {1, 150, 600, 500, 300}, {4.25, 150, 300, 500, 0}},
		"a quarter is left":                                {{4.25, 100, 1000, 250, 0}},
		"without targets all may stay":                     {{5, 0, 600, 1000, 600}, {1, 10, 600, 1000, 590}},
		"what was not heard is not known":                  {{4.25, 300, 600, 500, 0}, {0.75, 300, away, 1000, 300}, {4, 300, 600, 1000, 300}, {0.5, 300, 600, 500, 0}},
	} {
		t.Run(name, func(t *testing.T) {
			c, now := New(Options{}, Deps{Registry: prometheus.NewRegistry()}), time.Unix(1e9, 0)
			for n, step := range steps {
				s, one := assign.Shard{}, replicaState{state: &wire.State{}, reached: step.head != away}
				if step.head == away {
					step.head = 600
				}
				one.state.Server.Head = int64(step.head)
				for end := now.Add(time.Duration(step.hours * float64(time.Hour))); now.Before(end); now = now.Add(time.Minute) {
					s = assign.Shard{Name: "a", Cap: assign.Load{Series: 1000}, StaleSeries: step.head - step.live}
					c.applyChurn(now, &s, &one)
				}
				if got := float64(int(s.Cap.Series + 0.5)); got != step.cap || s.StaleSeries != step.staleSeries {
					t.Errorf("step %d: the cap is %v and the debt %v, not %v and %v", n, s.Cap.Series, s.StaleSeries, step.cap, step.staleSeries)
				}
			}
		})
	}
}

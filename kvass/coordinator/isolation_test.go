package coordinator

import (
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/prometheus/client_golang/prometheus/testutil"
)

func TestTargetCrashesAtMostTwoShards(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := begin(t, "a", "b", "c", "d")
		w.now(func(n *node) { n.cut, n.state.Server.Started = false, time.Now() })
		c, _ := w.coordinate(t.Context(), t)
		time.Sleep(time.Minute)
		crashed, last := map[string]bool{}, ""
		for range 2 * time.Hour / (10 * time.Second) {
			w.now(func(n *node) { n.ended = false })
			for name, addresses := range w.scraped() {
				if slices.Contains(addresses, "127.0.1.7:1") {
					w.now(func(n *node) { n.ended = true }, name)
					crashed[name], last = true, name
				}
			}
			time.Sleep(10 * time.Second)
			synctest.Wait()
		}
		left := len(w.scraped()[last])
		if isolated := testutil.ToFloat64(c.metrics.isolated); len(crashed) != 2 || left > 2 || int(isolated) != left {
			t.Fatalf("crashed: %v; %v targets are isolated; %v", crashed, isolated, w.scraped())
		}
		w.now(func(n *node) { n.ended = false })
		time.Sleep(2 * isolationPeriod)
		if testutil.ToFloat64(c.metrics.isolated) != 0 || len(w.scraped()[last]) <= left {
			t.Errorf("the recovered shard %s is not used again: %v", last, w.scraped())
		}
	})
}

func TestSlowRolloutIsolatesNothing(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := begin(t, "a", "b", "c")
		running := func(n *node) { n.cut, n.ended, n.state.Server.Started = false, false, time.Now() }
		w.now(running)
		c, _ := w.coordinate(t.Context(), t)
		for _, name := range []string{"c", "b", "a"} {
			for _, step := range []func(*node){
				running,
				func(n *node) { n.cut = true },
				func(n *node) { n.cut, n.ended, n.state.Server.Started = false, true, time.Time{} }, // WAL replay
				running,
			} {
				w.now(step, name)
				time.Sleep(time.Minute)
				if got := testutil.ToFloat64(c.metrics.isolated); got != 0 {
					t.Fatalf("%v targets are isolated while %s restarts", got, name)
				}
			}
		}
	})
}

package coordinator

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"github.com/metapilot/metapilot/kvass/assign"
)

// TestMovesFinish where shards answer late and plans are made meanwhile, as a busy service discovery causes it. In a single view nobody has a target that moves.
func TestMovesFinish(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := begin(t, "a")
		w.view, w.late = assign.Single, 400*time.Millisecond
		w.now(connect)
		ctx, stop := context.WithCancel(t.Context())
		c, _ := w.coordinate(ctx, t)
		time.Sleep(c.Policy.Cool + time.Minute)
		w.list("a", "b")
		w.now(connect)
		for range 10 * 60 {
			c.peers.notify()
			time.Sleep(minPassPause)
		}
		if all := w.scraped(); len(all["a"])+len(all["b"]) != 20 || len(all["b"]) < 9 {
			t.Errorf("after a minute they scrape %v", all)
		}
		stop()
		time.Sleep(w.late)
	})
}

package coordinator

import (
	"testing"
	"time"

	"github.com/metapilot/metapilot/kvass/assign"
	"github.com/metapilot/metapilot/kvass/coordinator/discovery"
	"github.com/metapilot/metapilot/kvass/wire"
)

// A Prometheus with HTTP discovery does not report its targets, so they count as applied after a delay.
func TestShardWithoutASidecarIsTakenToScrape(t *testing.T) {
	now, p := time.Unix(1000, 0), &httpSDShard{removedAt: map[uint64]time.Time{}}
	p.setTargets(now, []wire.Key{7})
	for _, step := range []struct {
		after time.Duration
		want  Stage
	}{{httpSDDelay, Ordered}, {time.Second, Confirmed}} {
		now = now.Add(step.after)
		p.report(now)
		v := &View{Set: &discovery.Set{Targets: []discovery.Target{{Key: 7}}}, On: []int{0}, Shards: []Shard{{assumed: Replica{State: p.state()}}}}
		if got := v.Stage(0); got != step.want {
			t.Errorf("at %s its target is %s, not %s", now, got, step.want)
		}
	}
}

// A move to it has not failed before it can know of the target, however short the interval is.
func TestMoveToAShardWithoutASidecar(t *testing.T) {
	start, p := time.Unix(1e9, 0), &httpSDShard{removedAt: map[uint64]time.Time{}}
	p.setTargets(start, []wire.Key{7})
	for now := start; now.Before(start.Add(2 * httpSDDelay)); now = now.Add(5 * time.Second) {
		old := assign.Report{Heard: now, Answers: true, Holds: []assign.ReplicaTarget{{Key: 7, Since: start.Add(-time.Hour), Scraped: now, Up: true}}}
		f := &assign.Fleet{Now: now, Shards: make([]assign.Shard, 2), Targets: []assign.Target{{Key: 7, Interval: 5 * time.Second, On: 1, Moved: start}}}
		if _, notes := assign.Locate(f, [][]assign.Report{{old}, {p.report(now)}}); len(notes) > 0 {
			t.Fatalf("after %s: %s", now.Sub(start), notes[0].Says)
		}
	}
}

package coordinator

import (
	"slices"
	"testing"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/prometheus/config"
	"github.com/prometheus/prometheus/model/labels"

	"github.com/metapilot/metapilot/kvass/assign"
	"github.com/metapilot/metapilot/kvass/coordinator/discovery"
	"github.com/metapilot/metapilot/kvass/coordinator/estimate"
	"github.com/metapilot/metapilot/kvass/wire"
)

func state(epoch, generation int64, keys ...wire.Key) *replicaState {
	s := &wire.State{Epoch: epoch, Generation: generation}
	for _, key := range keys {
		s.Targets = append(s.Targets, wire.Status{Key: key})
	}
	return &replicaState{state: s}
}

// of a job are the targets that a replica has.
func of(job string, s *replicaState) *replicaState {
	for i := range s.state.Targets {
		s.state.Targets[i].Job = job
	}
	return s
}

// Orders change what a shard has: unknown targets are not removed, and a new leader always announces itself.
func TestOrdersAreChanges(t *testing.T) {
	job := &config.ScrapeConfig{JobName: "a"}
	set := &discovery.Set{Jobs: []discovery.Job{{Name: "a"}}}
	for _, key := range []wire.Key{10, 20, 30, 40} {
		set.Targets = append(set.Targets, discovery.Target{Key: key, Job: job, Labels: labels.FromStrings("__address__", key.String())})
	}
	set.Targets[2].Series = 7 // no shard has an order yet
	for name, tc := range map[string]struct {
		said                        *replicaState
		want                        []int
		silent                      int
		early                       bool     // the coordinator has just begun
		known                       wire.Key // that was planned before
		none                        bool
		generation, base, baseEpoch int64
		add, remove                 []wire.Key
	}{
		"first":               {said: state(0, 0), want: []int{0, 2}, generation: 1, add: []wire.Key{10, 30}},
		"first, with nothing": {said: state(0, 0), generation: 1},
		"nothing to say":      {said: state(5, 7, 10, 30), want: []int{0, 2}, none: true},
		"change":              {said: state(5, 7, 10, 20, 50), want: []int{0, 3}, generation: 8, base: 7, add: []wire.Key{40}, remove: []wire.Key{20, 50}},
		"change while a service discovery is silent": {
			said: of("a", state(5, 7, 5, 10, 20, 50)), want: []int{0, 3}, silent: 1, generation: 8, base: 7, add: []wire.Key{40}, remove: []wire.Key{20}},
		"change while one of a job that is not told is silent": {
			said: state(5, 7, 5, 10, 20, 50), want: []int{0, 3}, silent: 1, generation: 8, base: 7, add: []wire.Key{40}, remove: []wire.Key{20}},
		"gone with their job":                        {said: of("b", state(5, 7, 5, 50)), silent: 1, generation: 8, base: 7, remove: []wire.Key{5, 50}},
		"gone with their job, as far as it is known": {said: of("b", state(5, 7, 5, 50)), early: true, none: true},
		"told again what lasts":                      {said: of("a", state(5, 7, 10, 30)), want: []int{0, 2}, generation: 8, base: 7, add: []wire.Key{30}},
		"given up while the service discovery of another job is silent": {
			said: state(5, 7, 5, 10, 50), want: []int{0}, silent: 1, known: 50, generation: 8, base: 7, remove: []wire.Key{50}},
		"new leader": {said: state(4, 7, 10), want: []int{0}, generation: 1, base: 7, baseEpoch: 4},
	} {
		t.Run(name, func(t *testing.T) {
			set.Jobs[0].Silent = tc.silent
			o := (&observation{set: set, discoverySettled: !tc.early, known: map[wire.Key]bool{tc.known: true}}).nextOrder(5, tc.said, tc.want)
			if (o == nil) != tc.none {
				t.Fatalf("got %+v, want one: %v", o, !tc.none)
			}
			if o == nil {
				return
			}
			if o.Epoch != 5 || o.Generation != tc.generation || o.Base != tc.base || o.BaseEpoch != tc.baseEpoch {
				t.Errorf("got %+v", o)
			}
			if added := keysOf(o.Add); !slices.Equal(added, tc.add) || !slices.Equal(o.Remove, tc.remove) {
				t.Errorf("adds %v and removes %v, want %v and %v", added, o.Remove, tc.add, tc.remove)
			}
		})
	}
}

func keysOf(targets []wire.Target) (keys []wire.Key) {
	for i := range targets {
		keys = append(keys, targets[i].Key)
	}
	return keys
}

// TestAnotherIntervalMovesNothing: the target has another key, and the same series.
func TestAnotherIntervalMovesNothing(t *testing.T) {
	c := New(Options{}, Deps{Registry: prometheus.NewRegistry()})
	looked := func(key, series wire.Key) *observation {
		obs := &observation{set: &discovery.Set{Targets: []discovery.Target{{Key: key, Series: series}}}, loads: make([]estimate.Load, 1)}
		c.buildFleetTargets(obs)
		return obs
	}
	c.recordPlacements(looked(1, 7), &assign.Plan{On: []int{2}})
	if on := looked(2, 7).fleet.Targets[0].On; on != 2 {
		t.Errorf("the target was on shard 2, and is taken to be on %d", on)
	}
	if on := looked(3, 8).fleet.Targets[0].On; on != assign.None {
		t.Errorf("a new target is taken to be on shard %d", on)
	}
}

// TestWhatStillLeavesIsNotBegun: another shard's server scrapes the target yet, maybe in a way that was edited since.
func TestWhatStillLeavesIsNotBegun(t *testing.T) {
	job := &config.ScrapeConfig{JobName: "a"}
	obs := &observation{set: &discovery.Set{Targets: []discovery.Target{{Key: 10, Series: 1, Job: job}, {Key: 20, Series: 2, Job: job}, {Key: 30, Series: 3, Job: job}}}}
	obs.leaving = map[wire.Key]bool{}
	obs.recordLeaving([]wire.Status{{Key: 10, Lasting: 1}, {Key: 99, Lasting: 2}, {Key: 98, Lasting: 9}, {Key: 97}})
	if added := keysOf(obs.nextOrder(5, state(0, 0), []int{0, 1, 2}).Add); !slices.Equal(added, []wire.Key{30}) {
		t.Errorf("%v are begun, want 30 alone: 10 is scraped by another shard, and 20 in another way", added)
	}
}

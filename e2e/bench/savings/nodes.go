package main

import (
	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/e2e/bench/savings/internal/placement"
	"github.com/metapilot/metapilot/e2e/bench/trace"
	"github.com/metapilot/metapilot/e2e/bench/vpa"
)

// autoscaler is one of the compared ways to set a fleet's requests.
type autoscaler int

const (
	packed   autoscaler = iota // mode.down Auto on packed nodes
	downAuto                   // mode.down Auto without packing
	defaults                   // Metapilot's defaults, in which scale-down is a dry run
	gardener                   // VPA with Gardener's settings
	autoscalerCount
)

func (e autoscaler) String() string {
	return [...]string{"savings.enabled", "mode.down Auto", "defaults", "Gardener's VPA"}[e]
}

const (
	nodeCPU, nodeMemory = 7500, 30 << 30
	// smallNodeMemory is equivalent to tenants with 2.5 times the memory, and needs no further replays.
	smallNodeMemory = 12 << 30
)

// fleetResults are the results of all autoscalers on one fleet.
type fleetResults struct {
	name          string // the prefix of its metrics
	memoryBound   bool
	series, pods  int
	results       [autoscalerCount]placement.Result
	tuned         *placement.Result // nil without -tuned-fleet, and for a memory-bound fleet
	tunedSettings vpa.Settings
}

// measureNodes returns the results of a set's CPU-bound and memory-bound fleets.
func measureNodes(s *set, o *options) ([]*fleetResults, error) {
	f, err := newFleet(s, o)
	if err != nil {
		return nil, err
	}
	all := []*fleetResults{
		{name: s.name, series: f.series, pods: f.pods},
		{name: s.name + "_memory_bound", series: f.series, pods: f.pods, memoryBound: true},
	}
	timelines := f.replay()
	trace.InParallel(len(all)*int(autoscalerCount), func(i int) {
		r, e := all[i%len(all)], autoscaler(i/len(all))
		r.results[e] = f.place(timelines[e], placementConfig(o, e, r.memoryBound))
	})
	if r := all[0]; o.tunedFleet {
		overload := max(r.results[packed].OverloadPercent, leastOverloadPercent)
		settings, result := f.tune(timelines[gardener], placementConfig(o, gardener, false), overload)
		r.tunedSettings, r.tuned = settings, &result
	}
	return all, nil
}

func placementConfig(o *options, e autoscaler, memoryBound bool) placement.Config {
	node := placement.Resources{
		placement.CPU: nodeCPU, placement.Memory: nodeMemory, placement.Pods: int64(o.maxPods), placement.Volumes: int64(o.maxVolumes),
	}
	if memoryBound {
		node[placement.Memory] = smallNodeMemory
	}
	return placement.Config{Node: node, Packing: e == packed, ScanInterval: o.scanInterval}
}

// replay returns each autoscaler's timeline of each workload.
func (f *fleet) replay() (all [autoscalerCount][]timeline) {
	for e := range all {
		all[e] = make([]timeline, len(f.workloads))
	}
	trace.InParallel(len(f.workloads), func(i int) {
		w, profiles := f.workloads[i], &profileCache{}
		all[gardener][i] = newTimeline(&w, replayVPA(&w, vpa.Gardener))
		all[downAuto][i] = newTimeline(&w, profiles.replay(&w, v1alpha1.ModeAuto))
		all[defaults][i] = newTimeline(&w, profiles.replay(&w, v1alpha1.ModeDryRun))
		w.component.Packed = true
		all[packed][i] = newTimeline(&w, profiles.replay(&w, v1alpha1.ModeAuto))
	})
	return all
}

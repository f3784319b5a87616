package main

import (
	"fmt"
	"math"
	"time"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/e2e/bench/savings/packing"
	"github.com/metapilot/metapilot/e2e/bench/trace"
	"github.com/metapilot/metapilot/e2e/bench/vpa"
	"github.com/metapilot/metapilot/internal/node/nodepack"
)

// defaultLimits are the defaults of a NodeGroup's spec.packing.
var defaultLimits = nodepack.Limits{Target: 90, Hot: 95}

// The settings among which VPA is tuned for nodes.
var (
	nodePercentiles = []float64{0.5, 0.7, 0.9}
	nodeHalfLives   = []time.Duration{vpa.Default.CPUHalfLife, 7 * 24 * time.Hour}
)

const (
	maxMarginPercent, marginStep = 160, 5
	// leastOverloadPercent is allowed to the tuned VPA even if Metapilot has less.
	leastOverloadPercent = 0.01
)

// nodeResults are the results of all autoscalers on one fleet.
type nodeResults struct {
	set                               string
	pods                              int
	packed, unpacked, gardener, tuned packing.Result
	sparing                           packing.Result // Gardener's VPA on nodes that are filled only up to our target
	tunedSettings                     vpa.Settings
}

func measureNodes(s *set, o *options) (*nodeResults, error) {
	f, err := newFleet(s, o)
	if err != nil {
		return nil, err
	}
	ours := func(packed bool) []packing.Series {
		return f.replay(func(w workload) []sample {
			w.component.Packed = packed
			return replayOurs(&w, v1alpha1.ModeAuto, nil)
		})
	}
	r := &nodeResults{set: s.name, pods: len(f.pods), packed: f.run(ours(true), packing.Config{Limits: &defaultLimits})}
	if !o.rivals {
		return r, nil
	}
	gardener := f.replay(func(w workload) []sample { return replayVPA(&w, vpa.Gardener) })
	r.unpacked, r.gardener = f.run(ours(false), packing.Config{}), f.run(gardener, packing.Config{})
	r.sparing = f.run(gardener, packing.Config{SparePercent: 100 - defaultLimits.Target})
	r.tunedSettings, r.tuned = f.tune(gardener, max(r.packed.OverloadPercent, leastOverloadPercent))
	return r, nil
}

func (f *fleet) replay(autoscaler func(workload) []sample) []packing.Series {
	all := make([]packing.Series, len(f.workloads))
	trace.Each(len(all), func(i int) {
		s := &all[i]
		for step, got := range autoscaler(f.workloads[i]) {
			s.Used, s.Mean = append(s.Used, int64(f.workloads[i].cpu.Points[step].Amount)), append(s.Mean, got.meanCPU)
			s.CPU, s.Memory = append(s.CPU, got.requests.CPU), append(s.Memory, got.requests.Memory)
		}
	})
	return all
}

// tune returns the setting with the fewest nodes among those with at most this overload. Memory stays as in base.
func (f *fleet) tune(base []packing.Series, overload float64) (best vpa.Settings, result packing.Result) {
	result.OverloadPercent = math.Inf(1)
	for _, halfLife := range nodeHalfLives {
		estimates := make([]map[float64][]float64, len(f.workloads))
		trace.Each(len(estimates), func(i int) { estimates[i] = vpa.Percentiles(f.workloads[i].cpu, halfLife, nodePercentiles) })
		margins, results := make([]int, len(nodePercentiles)), make([]packing.Result, len(nodePercentiles))
		trace.Each(len(nodePercentiles), func(n int) {
			margins[n], results[n] = leastMargin(overload, func(margin int) packing.Result {
				series := make([]packing.Series, len(base))
				for i := range series {
					series[i] = base[i]
					series[i].CPU = applied(estimates[i][nodePercentiles[n]], margin)
				}
				return f.run(series, packing.Config{})
			})
		})
		for n, r := range results {
			if miss, bestMiss := max(r.OverloadPercent, overload), max(result.OverloadPercent, overload); miss < bestMiss ||
				miss == bestMiss && r.Nodes < result.Nodes {
				best, result = vpa.Settings{CPUPercentile: nodePercentiles[n], Margin: float64(margins[n]) / 100, CPUHalfLife: halfLife}, r
			}
		}
	}
	return best, result
}

// leastMargin bisects for the smallest margin in percent that meets the overload, or returns the largest one.
func leastMargin(overload float64, run func(margin int) packing.Result) (margin int, result packing.Result) {
	low, high := -1, maxMarginPercent/marginStep
	for high-low > 1 {
		middle := (low + high + 1) / 2
		if r := run(middle * marginStep); r.OverloadPercent <= overload {
			high, result = middle, r
		} else {
			low = middle
		}
	}
	if result.Nodes == 0 {
		result = run(maxMarginPercent)
	}
	return high * marginStep, result
}

// applied returns the requests in force at each step, if an estimate with a margin is applied when it differs by 10%.
func applied(estimates []float64, marginPercent int) []int64 {
	requests, request := make([]int64, len(estimates)), estimates[0]
	for step, estimate := range estimates {
		requests[step] = int64(request)
		if wanted := estimate * float64(100+marginPercent) / 100; math.Abs(wanted-request) >= 0.1*request {
			request = wanted
		}
	}
	return requests
}

func (r *nodeResults) String() string {
	text := fmt.Sprintf("%s: %d pods, whose highest demand fills %.1f nodes\n", r.set, r.pods, r.packed.PeakNodes)
	for _, entrant := range []struct {
		name string
		packing.Result
	}{
		{"Metapilot, packed", r.packed}, {"Metapilot", r.unpacked}, {"Gardener's VPA", r.gardener},
		{"Gardener's VPA, placed up to 90%", r.sparing}, {"VPA at " + r.tunedSettings.String(), r.tuned},
	} {
		if entrant.Nodes > 0 {
			text += fmt.Sprintf("  %-38s %6.1f nodes, overloaded %.3f%%, %.3f moves a week, bound by %s (CPU %.0f%%, memory %.0f%%, pods %.0f%%)\n",
				entrant.name, entrant.Nodes, entrant.OverloadPercent, entrant.MovesPerPodWeek, entrant.Bound(),
				100*entrant.CPU, 100*entrant.Memory, 100*entrant.Pods)
		}
	}
	return text
}

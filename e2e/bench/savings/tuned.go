package main

import (
	"math"
	"slices"
	"time"

	"github.com/metapilot/metapilot/e2e/bench/savings/internal/placement"
	"github.com/metapilot/metapilot/e2e/bench/trace"
	"github.com/metapilot/metapilot/e2e/bench/vpa"
)

// The CPU percentiles and histogram half-lives that are tried to find the VPA settings that need the fewest nodes.
var (
	nodePercentiles = []float64{0.5, 0.7, 0.9}
	nodeHalfLives   = []time.Duration{vpa.Default.CPUHalfLife, 7 * 24 * time.Hour}
)

const (
	maxMarginPercent, marginStep = 160, 5
	// leastOverloadPercent is the overload that the tuned VPA may always have, even if Metapilot has less.
	leastOverloadPercent = 0.01
)

// tune returns the VPA settings that need the fewest nodes while pods spend at most overload percent of their time on
// nodes that lack CPU. If none achieves that, the closest wins. Memory requests stay as in base.
func (f *fleet) tune(base []timeline, config placement.Config, overload float64) (best vpa.Settings, result placement.Result) {
	result.OverloadPercent = math.Inf(1)
	for _, halfLife := range nodeHalfLives {
		estimates := make([]map[float64][]float64, len(f.workloads))
		trace.InParallel(len(estimates), func(i int) { estimates[i] = vpa.Percentiles(f.workloads[i].cpu, halfLife, nodePercentiles) })
		margins, results := make([]int, len(nodePercentiles)), make([]placement.Result, len(nodePercentiles))
		trace.InParallel(len(nodePercentiles), func(n int) {
			margins[n], results[n] = leastMargin(overload, func(margin int) placement.Result {
				timelines := make([]timeline, len(base))
				for i := range timelines {
					timelines[i] = withCPURequests(base[i], &f.workloads[i], estimates[i][nodePercentiles[n]], margin)
				}
				return f.place(timelines, config)
			})
		})
		for n, r := range results {
			miss, bestMiss := max(r.OverloadPercent, overload), max(result.OverloadPercent, overload) // equal if both pass
			if miss < bestMiss || miss == bestMiss && r.Nodes < result.Nodes {
				best, result = vpa.Settings{CPUPercentile: nodePercentiles[n], Margin: float64(margins[n]) / 100, CPUHalfLife: halfLife}, r
			}
		}
	}
	return best, result
}

// leastMargin finds by bisection the smallest margin, in percent, that causes at most the given overload. If there is
// none, it returns the largest margin.
func leastMargin(overload float64, run func(margin int) placement.Result) (margin int, result placement.Result) {
	low, high := -1, maxMarginPercent/marginStep // in units of marginStep
	for high-low > 1 {
		middle := (low + high + 1) / 2
		if r := run(middle * marginStep); r.OverloadPercent <= overload {
			high, result = middle, r
		} else {
			low = middle
		}
	}
	if result.Nodes == 0 { // Every margin that was tried caused too much overload.
		result = run(maxMarginPercent)
	}
	return high * marginStep, result
}

// withCPURequests returns the timeline in which each estimate, with a margin, is applied when it differs by 10%.
func withCPURequests(base timeline, w *workload, estimates []float64, marginPercent int) timeline {
	result, request := slices.Clone(base), estimates[0]
	for i, estimate := range estimates {
		result[stepOf(w.cpu.Points[i].At)].Requests.CPU = int64(request)
		if wanted := estimate * float64(100+marginPercent) / 100; math.Abs(wanted-request) >= 0.1*request {
			request = wanted
		}
	}
	return result
}

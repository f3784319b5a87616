package estimator

import (
	"math"
	"slices"

	"github.com/metapilot/metapilot/scaler/internal/boost"
	"github.com/metapilot/metapilot/scaler/model"
)

// CPUFollowsLoad reports whether the CPU request tracks the daily load (follow.enabled). The request must be
// quick and cheap to raise again, which requires usage metrics, in-place resizes and no CPU limit.
func CPUFollowsLoad(o *model.Observed, p *model.Policy) bool {
	return p.Follow && p.Profile && p.Estimate && p.CPU.Enabled && !o.Replaced && o.Size.Limits.CPU == 0 && !isCPUOnPackedNode(o, p, model.CPU)
}

// followTarget is the target utilization in percent when a request that tracks the load is raised.
const followTarget = 90

// CPUSource returns the usage threshold for a CPU scale-up, and its target utilization. A request that follows the load
// is meant to be fully used, so the threshold is 100%, with no waiting period.
func CPUSource(o *model.Observed, p *model.Policy) (source model.Utilization, target int64) {
	if CPUFollowsLoad(o, p) {
		return model.Utilization{Enabled: true, Above: 100}, followTarget
	}
	return boost.UsageTrigger(o, p), p.CPUTarget
}

const (
	// slotsPerDay is the number of half-hourly peaks in Recommendation.Recent.
	slotsPerDay = 48
	// forecastSlots is the forecast horizon, in half hours.
	forecastSlots = 4
	// missedPeakCost is the penalty for a peak above the request, in millicores reserved for one half hour. Because it
	// is constant, a small request covers every peak, and a large one ignores outliers.
	missedPeakCost = 800
)

// forecastCPU returns the CPU request for the next two hours: the comparable past peak that minimizes reserved CPU plus
// missedPeakCost. It can be lower than the recommendation, because it is raised as soon as usage exceeds it.
func forecastCPU(rec *model.Recommendation) int64 {
	var buffer [2 * forecastSlots]int64
	peaks := similarPeaks(rec.Recent, buffer[:0])
	if len(peaks) == 0 {
		return max(rec.Target, rec.Uncapped)
	}
	slices.Sort(peaks)
	best, lowestCost, n := int64(0), int64(math.MaxInt64), int64(len(peaks))
	for i, peak := range peaks {
		if cost := peak*n + missedPeakCost*(n-1-int64(i)); cost <= lowestCost {
			best, lowestCost = peak, cost
		}
	}
	return best
}

// similarPeaks appends the known peaks of the last hours, and those of the coming hours one day ago.
func similarPeaks(recent, into []int64) []int64 {
	into = append(into, recent[max(0, len(recent)-forecastSlots):]...)
	if len(recent) == slotsPerDay {
		into = append(into, recent[:forecastSlots]...)
	}
	return slices.DeleteFunc(into, func(peak int64) bool { return peak < 0 })
}

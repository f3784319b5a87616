package estimator

import (
	"math"
	"slices"

	"github.com/metapilot/metapilot/scaler/internal/boost"
	"github.com/metapilot/metapilot/scaler/model"
)

// Follows reports whether the CPU request tracks the daily load (the policy's follow section). It must be possible to
// raise it again quickly and cheaply, which takes usage metrics, in-place resizes and no CPU limit.
func Follows(o *model.Observed, p *model.Policy) bool {
	return p.Follow && p.Profile && p.Estimate && p.CPU.Enabled && !o.Replaced && o.Size.Limits.CPU == 0 && !packed(o, p, model.CPU)
}

// followTarget is the target utilization of a scale-up under follow, in percent.
const followTarget = 90

// CPUSource returns the threshold for a CPU scale-up, and its target utilization. Under follow a request is meant to be
// fully used, so only usage above it triggers, but without delay.
func CPUSource(o *model.Observed, p *model.Policy) (source model.Utilization, target int64) {
	if Follows(o, p) {
		return model.Utilization{Enabled: true, Above: 100}, followTarget
	}
	return boost.UsageTrigger(o, p), p.CPUTarget
}

const (
	// slotsPerDay is the number of half-hourly peaks in Recommendation.Recent.
	slotsPerDay = 48
	// forecastSlots is the forecast horizon, in half hours.
	forecastSlots = 4
	// missedPeakCost is the cost of a peak above the request, as millicores reserved for one slot. It is constant, so a
	// small request covers every peak and a large one ignores outliers.
	missedPeakCost = 800
)

// forecastCPU returns the request with the lowest cost in the half hours that resemble the next ones. It can be tighter
// than the recommendation, because it is raised as soon as it is exceeded.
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

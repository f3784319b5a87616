package estimator

import "github.com/metapilot/metapilot/recommender/model"

const (
	// projectionSlots is how far growth is projected: three hours. Six hours would add a third to the unused memory
	// without preventing more OOM kills.
	projectionSlots = 36
	// trendSlots is the window over which growth is measured.
	trendSlots = 72
	// twoDayPeriods is two days of 3-hour periods, which always include the last daily peak.
	twoDayPeriods = 16
	// currentRisePeriods is the number of recent 3-hour periods that may belong to the rise in progress.
	currentRisePeriods = 4
	// cycleTolerance is how far periodic usage may exceed its earlier peak. It is half of the margin for memory.
	cycleTolerance = 1.1
)

// PeakTrend recommends the peak of two days or the projected growth, which covers memory leaks and filling caches.
func PeakTrend(c *model.Container, r model.Resource) Recommendation {
	u := c.Usage(r)
	if u.Samples() == 0 {
		return abstain(reasonNoSamples)
	}
	var buffer [twoDayPeriods]float64
	peak := max(u.Peak(model.Day), highest(u.Weekly(twoDayPeriods, buffer[:0])))
	target, reason := peak*peakMargin[r], "based on the 2d peak"
	if projected := projectedMemory(u, r); projected > target {
		target, reason = projected, "1h peak plus 3h of projected growth"
	}
	return atLeastCurrentUsage(c, r, target, reason)
}

// projectedMemory extrapolates memory usage, to at most twice its value. It returns 0 for growth below 5%, and for CPU.
func projectedMemory(u *model.Usage, r model.Resource) float64 {
	if r != model.Memory {
		return 0
	}
	current := u.Peak(slotsPerHour)
	growth := max(u.Trend(trendSlots), u.Trend(slotsPerHour)) * projectionSlots
	if growth < current/20 {
		return 0
	}
	projected := min(current+growth, 2*current)
	// A rise within the range of earlier days is a daily or weekly rhythm, and is expected to end where it did before.
	var buffer [model.Week]float64
	if earlier := highest(u.Weekly(model.Week, buffer[:0])[:model.Week-currentRisePeriods]); current <= earlier*cycleTolerance {
		projected = min(projected, max(current, earlier))
	}
	return projected * peakMargin[model.Memory]
}

func highest(peaks []float64) (peak float64) {
	for _, p := range peaks {
		if p > peak { // The built-in max is several times slower, because it handles NaN.
			peak = p
		}
	}
	return peak
}

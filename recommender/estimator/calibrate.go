package estimator

import (
	"math"
	"slices"

	"github.com/metapilot/metapilot/recommender/model"
)

// This file computes the auto algorithm's CPU recommendation: a high percentile of usage, times a margin. Both grow
// with the debt, which is the time that usage was above the recommendation minus the time that the target exceedance
// allows. Debt is measured in days' worth of that allowance. See docs/adr/0056-calibrated-cpu-recommendations.md.
const (
	// minDebt keeps a long calm period from offsetting later exceedances, and maxDebt keeps one incident from raising
	// the margin for months.
	minDebt, maxDebt = -2, 40
	// maxDebtForLows is the debt above which recent quiet hours are no longer trusted to predict the next ones.
	maxDebtForLows = 2
	// tailGain is how fast the measured percentile rises with the debt: each unit shrinks the share of samples above it
	// by this fraction. A margin alone would not reach rare spikes that are many times the usual usage.
	tailGain = 0.03
	// minMargin keeps constant usage below the recommendation.
	minMargin = 1.01
	// minStep is the smallest change of the recommendation. Autoscalers ignore changes of up to 10%.
	minStep = 0.101
	// peakHeadroom multiplies an observed peak where that is used in place of the percentile.
	peakHeadroom = 1.1
	// Decreases are judged by a higher percentile than increases, with lowerTailDivisor times fewer samples above it,
	// so that noise does not move the recommendation back and forth.
	lowerTailDivisor = 8
	// idleToLower is the accumulated unused capacity after which the recommendation is lowered, in tenths of the
	// recommendation times slots. It equals one hour of using nothing, or ten hours of using nine tenths.
	idleToLower = 10 * slotsPerHour

	secondsPerDay = 24 * 60 * 60
)

// calibration holds the inputs of one update of a container's CPU recommendation, which is stored in state.Held.
type calibration struct {
	settings  *Settings
	container *model.Container
	usage     *model.Usage
	state     *model.Learned
	day, week []float64 // usage peaks per 5-minute slot and per 3-hour period, oldest first; -1 is a gap
	debt      float64
	margin    float64
	tail      float64 // share of samples above the measured percentile
	weekPeak  float64
}

// calibrate updates the CPU recommendation. elapsed is the number of slots that began since the last call.
func (s *Settings) calibrate(c *model.Container, elapsed int) {
	u, state := c.Usage(model.CPU), &c.Learned[model.CPU]
	current, peak := float64(state.Held), u.Peak(max(1, elapsed))
	if elapsed == 0 && peak <= current {
		return
	}
	var dayBuffer [model.Day]float64
	var weekBuffer [model.Week]float64
	day, week := u.Recent(model.Day, dayBuffer[:0]), u.Weekly(model.Week, weekBuffer[:0])
	observed := observedSlots(day[model.Day-elapsed:])
	s.repayDebt(u, observed)

	debt := s.debt(u)
	k := calibration{
		settings: s, container: c, usage: u, state: state, day: day, week: week, weekPeak: highest(week),
		debt: debt, margin: s.Margin(c), tail: s.TailFactor * s.TargetExceedance * math.Exp(-tailGain*debt),
	}
	if c.DailyLow && c.WokeWithin(oneDay) { // The daily low may have ended while the workload had no pods.
		target, _ := k.estimate()
		k.setRecommendation(max(current, target), false)
		return
	}
	// The oldest slots of the last 24 hours are yesterday's values for the coming slots.
	if max(peak, highest(day[:leadSlots])) > current && k.raise() {
		return
	}
	if observed > 0 && state.Raised >= slotsPerHour && u.Span() >= minHistory { // no increase for an hour
		k.lower(observed)
	}
}

func observedSlots(peaks []float64) (n int) {
	for _, p := range peaks {
		if p >= 0 {
			n++
		}
	}
	return n
}

// repayDebt subtracts the exceedance that the target allows in the given number of slots.
func (s *Settings) repayDebt(u *model.Usage, slots int) {
	debt := s.debt(u) - float64(slots)/model.Day
	u.Excess = float32(max(minDebt, debt) * s.TargetExceedance * secondsPerDay)
}

func (s *Settings) debt(u *model.Usage) float64 {
	return min(maxDebt, max(minDebt, float64(u.Excess)/(s.TargetExceedance*secondsPerDay)))
}

// Margin returns the factor that auto currently applies to its estimate of the container's CPU usage.
func (s *Settings) Margin(c *model.Container) float64 {
	return max(minMargin, s.InitialMargin*math.Exp(s.Gain*s.debt(c.Usage(model.CPU))))
}

// usageExceededBy returns the usage, in millicores, that the given share of samples exceeds.
func (k *calibration) usageExceededBy(share float64) float64 {
	return 1000 * k.usage.Percentile(max(0, 1-share))
}

// estimate returns the recommendation that the history calls for, and the level that usage currently sustains.
func (k *calibration) estimate() (target, sustained float64) {
	// Extrapolate to a quarter of the tail: if it is exponential, each division by four adds the same usage.
	measured := k.usageExceededBy(k.tail)
	extrapolated := min(2*measured-k.usageExceededBy(4*k.tail), k.weekPeak)

	var hour [slotsPerHour]float64
	copy(hour[:], k.day[model.Day-slotsPerHour:])
	sustained = max(k.container.SustainedCPU(), recurringPeak(hour[:]), k.unusualPeak())
	return min(k.withMargin(max(extrapolated, sustained)), k.weekPeak*peakHeadroom), sustained
}

// withMargin adds the margin to an estimate, but only as far as that covers an observed peak. Otherwise debt from much
// higher spikes, such as those of a daily job, would raise the recommendation without covering any of them.
func (k *calibration) withMargin(estimate float64) float64 {
	full, useful := estimate*k.margin, estimate*k.settings.InitialMargin
	for _, peaks := range [...][]float64{k.day, k.week} {
		for _, peak := range peaks {
			if peak <= full {
				useful = max(useful, peak*peakHeadroom)
			}
		}
	}
	return min(full, useful)
}

// unusualPeak returns the peak of the newest slot if it is far above the rest of the history, and otherwise 0. Such
// usage is not one of the container's usual spikes, so the recommendation follows it without waiting for a second
// sample. On the first day it returns 0, because the usual spikes are not known yet.
func (k *calibration) unusualPeak() float64 {
	const factor = 3
	newest := k.day[model.Day-1]
	if k.usage.Span() < minHistory || newest < k.weekPeak/peakHeadroom ||
		newest < factor*max(highest(k.day[:model.Day-1]), highest(k.week[:model.Week-1])) {
		return 0
	}
	return newest
}

// raise increases the recommendation if the estimate or sustained usage calls for it, and reports whether it did. An
// isolated spike only adds to the debt.
func (k *calibration) raise() bool {
	target, sustained := k.estimate()
	current := float64(k.state.Held)
	minTarget := current * (1 + minStep)
	if target <= minTarget && sustained <= current {
		return false
	}
	k.setRecommendation(max(target, minTarget), false)
	k.state.Raised = 0 // slots since the last increase
	return true
}

// lower decreases the recommendation when the quiet hours of the day begin (a daily low), or when enough of it has been
// unused. state.Slots accumulates the unused capacity, in the unit of idleToLower.
func (k *calibration) lower(slots int) {
	current := float64(k.state.Held)
	maxTarget := current * (1 - minStep)
	target, _ := k.estimate()
	target = max(target, k.withMargin(min(k.usageExceededBy(k.tail/lowerTailDivisor), k.weekPeak)))
	if k.debt <= maxDebtForLows {
		// After a level shift, the histogram remembers the old level for a week.
		if peak := slices.Max(k.day); observedSlots(k.day) >= minObservedSlots {
			target = min(target, peak*k.margin*peakHeadroom)
		}
		if low := k.dailyLow(min(current, target)); low > 0 && low < maxTarget {
			k.setRecommendation(low, true)
			return
		}
	}
	if target >= maxTarget {
		k.state.Slots = 0
		return
	}
	idle := float64(k.state.Slots) + math.Round(10*(1-target/current))*float64(slots)
	if idle >= idleToLower {
		k.setRecommendation(target, k.container.DailyLow)
		return
	}
	k.state.Slots = uint8(idle)
}

// minObservedSlots is how many of a day's slots need samples for its peak to be trusted.
const minObservedSlots = model.Day * 4 / 5

func (k *calibration) setRecommendation(target float64, dailyLow bool) {
	k.state.Held, k.state.Slots, k.container.DailyLow = float32(target), 0, dailyLow
}

// calibrated returns the CPU recommendation of the last call of Learn.
func calibrated(c *model.Container) Recommendation {
	current := float64(c.Learned[model.CPU].Held)
	if current == 0 {
		return PeakTrend(c, model.CPU) // Learn has not been called.
	}
	if !c.DailyLow {
		return withBounds(current, "calibrated to the target exceedance")
	}
	rec := withBounds(current, "peak usage at this time of day, plus the calibrated margin")
	rec.Later = c.Usage(model.CPU).Peak(model.Day) * peakHeadroom
	return rec
}

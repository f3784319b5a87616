package estimator

import "github.com/metapilot/metapilot/recommender/model"

// A daily low is the quiet hours of a day, such as the night, during which less CPU is recommended. It is predicted
// from the usage peaks of 5-minute slots (calibration.day) and of 3-hour periods (calibration.week); -1 is a gap.
const (
	// lowConfirmSlots is the number of slots for which low usage must have lasted before the recommendation follows it.
	lowConfirmSlots = 6
	// lowDays is the number of days on which the same hours must have been low.
	lowDays = 3
	// minSavingShare is the share of the day's best saving that a low must offer. Without it, the recommendation would
	// go down in several steps as usage declines.
	minSavingShare = 0.85

	slotsPerPeriod = int(model.LongSlot / model.Slot)
)

// dailyLow returns a lower recommendation for the quiet hours that begin now, predicted from the previous days. It
// returns 0 unless the saving is worth two resizes, measured relative to the current recommendation (state.Held).
func (k *calibration) dailyLow(normal float64) (target float64) {
	if !k.knowsTimeOfDay() {
		return 0
	}
	margin := k.margin * peakHeadroom
	recentPeaks := k.day[model.Day-lowConfirmSlots:]
	if observedSlots(recentPeaks) < lowConfirmSlots {
		return 0
	}
	lowPeak, saving := highest(recentPeaks), 0.0
	slotsIntoPeriod := k.usage.Newest()%slotsPerPeriod + 1
	// Extend the low slot by slot along yesterday's usage, and keep the length that saves most.
	for ahead, yesterday := range k.day[:model.Day-lowConfirmSlots] {
		if yesterday < 0 {
			break // Usage may have been high during a gap.
		}
		lowPeak = max(lowPeak, yesterday)
		if slot := slotsIntoPeriod + ahead; slot%slotsPerPeriod == 0 && ahead >= slotsPerPeriod { // a whole period is low
			lowPeak = max(lowPeak, k.peakOnEarlierDays(slot/slotsPerPeriod-1))
		}
		if lowPeak*margin >= normal {
			break
		}
		if s := (normal - lowPeak*margin) * float64(ahead-leadSlots); s > saving {
			saving, target = s, lowPeak*margin
		}
	}
	if saving <= k.settings.LowSaving*float64(k.state.Held) || saving < minSavingShare*bestSaving(k.day, normal, margin) {
		return 0
	}
	return target
}

// knowsTimeOfDay reports whether the history can predict usage by time of day. It must span two days, with no recent
// period without pods, which shifts earlier peaks to other hours.
func (k *calibration) knowsTimeOfDay() bool {
	return k.usage.Span() >= minSeasonDays*oneDay && !k.container.WokeWithin(lowDays*oneDay)
}

// peakOnEarlierDays returns the peak, on the days before yesterday, of the 3-hour period that is ahead periods away.
func (k *calibration) peakOnEarlierDays(ahead int) (peak float64) {
	for days := 2; days <= lowDays; days++ {
		peak = max(peak, k.week[model.Week-1+ahead-days*periodsPerDay])
	}
	return peak
}

// bestSaving returns the most that one low of the day would have saved, in millicores times slots.
func bestSaving(day []float64, normal, margin float64) (best float64) {
	for tenths := 1.0; tenths <= 8; tenths++ { // Try lows that need at most 10% to 80% of normal.
		ceiling := normal * tenths / 10 / margin
		slots, peak := 0, 0.0
		for _, used := range day {
			if used < 0 || used > ceiling {
				slots, peak = 0, 0
				continue
			}
			slots, peak = slots+1, max(peak, used)
			best = max(best, (normal-peak*margin)*float64(slots-leadSlots-lowConfirmSlots))
		}
	}
	return best
}

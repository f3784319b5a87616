package estimator

import "github.com/metapilot/metapilot/recommender/model"

const (
	// lowConfirmSlots is the number of slots for which low usage must have lasted before the recommendation follows it.
	lowConfirmSlots = 6
	// lowDays is the number of days on which the same hours must have been low.
	lowDays = 3
	// nearlyBest is the share of the day's best saving that a low must offer. Without it, the recommendation would go
	// down in several steps as usage declines.
	nearlyBest = 0.85

	slotsPerLong = int(model.Long / model.Slot)
)

// dailyLow returns a lower recommendation for the quiet hours that begin now, predicted from the previous days. It
// returns 0 unless the saving compared with full, the normal recommendation, is worth two resizes.
func (k *calibration) dailyLow(full float64) (target float64) {
	if !k.knowsTimeOfDay() {
		return 0
	}
	factor := k.margin * peakHeadroom
	confirming := k.day[model.Day-lowConfirmSlots:]
	if observedSlots(confirming) < lowConfirmSlots {
		return 0
	}
	level, saving := highest(confirming), 0.0
	slotsIntoPeriod := k.usage.Newest()%slotsPerLong + 1
	// Extend the low slot by slot along yesterday's usage, and keep the length that saves most.
	for ahead, yesterday := range k.day[:model.Day-lowConfirmSlots] {
		if yesterday < 0 {
			break // Usage may have been high during a gap.
		}
		level = max(level, yesterday)
		if slot := slotsIntoPeriod + ahead; slot%slotsPerLong == 0 && ahead >= slotsPerLong {
			level = max(level, k.peakOnEarlierDays(slot/slotsPerLong-1))
		}
		if level*factor >= full {
			break
		}
		if s := (full - level*factor) * float64(ahead-leadSlots); s > saving {
			saving, target = s, level*factor
		}
	}
	if saving <= k.settings.LowSaving*float64(k.state.Held) || saving < nearlyBest*bestSaving(k.day, full, factor) {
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
func bestSaving(day []float64, full, factor float64) (best float64) {
	for tenths := 1.0; tenths <= 8; tenths++ {
		ceiling := full * tenths / 10 / factor
		slots, peak := 0, 0.0
		for _, used := range day {
			if used < 0 || used > ceiling {
				slots, peak = 0, 0
				continue
			}
			slots, peak = slots+1, max(peak, used)
			best = max(best, (full-peak*factor)*float64(slots-leadSlots-lowConfirmSlots))
		}
	}
	return best
}

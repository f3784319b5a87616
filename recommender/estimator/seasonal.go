package estimator

import (
	"time"

	"github.com/metapilot/metapilot/recommender/model"
)

const (
	oneDay         = 24 * time.Hour
	periodsPerDay  = 8
	minSeasonDays  = 2
	seasonPeakDays = 3
	// lowSettleSlots is for how many 5-minute slots usage must be low before the quiet hours (the daily low) begin.
	lowSettleSlots = 15
	// leadSlots is how long before the end of yesterday's low the full size is recommended again.
	leadSlots = 6
	// minLowSaving is twice the cost of the two resizes that following a low takes.
	minLowSaving = 4 * changeCost
)

// seasonMargin has no margin for CPU, because the peak of three days is already conservative.
var seasonMargin = [model.Resources]float64{model.CPU: 1, model.Memory: peakMargin[model.Memory]}

// lowThresholds are the candidate definitions of low usage, as shares of the peak.
var lowThresholds = [...]float64{0.6, 0.5, 0.4, 0.3, 0.2}

// Seasonal recommends the peak of the last three days, and less CPU during the daily low. Two sizes a day save nearly as
// much as hourly resizes. Memory is not lowered during the low, because raising it late causes an OOM kill.
func Seasonal(c *model.Container, r model.Resource) Recommendation {
	u := c.Usage(r)
	if u.Span().Hours() < 24*minSeasonDays {
		return abstain("needs 2d of history")
	}
	var buffer [model.Week]float64
	peak := highest(u.Weekly(seasonPeakDays*periodsPerDay+1, buffer[:0]))
	full := atLeastCurrentUsage(c, r, peak*seasonMargin[r], "based on the 3d peak")
	if r == model.Memory || c.WokeWithin(oneDay) {
		return full
	}
	lowPeak := currentLowPeak(u, peak)
	if lowPeak == 0 {
		return full
	}
	low := atLeastCurrentUsage(c, r, lowPeak*seasonMargin[r], "peak usage at this time of day")
	low.Later = full.Target
	return low
}

// currentLowPeak returns the peak usage of the current low, by the threshold that saves most, or 0 if none saves enough.
func currentLowPeak(u *model.Usage, peak float64) (lowPeak float64) {
	var buffer [model.Day]float64
	day := u.Recent(model.Day, buffer[:0])
	best := float64(minLowSaving)
	for _, share := range lowThresholds {
		low, ok := currentLowPeriod(day, share*peak)
		if saved := low.saving(peak); ok && saved > best {
			lowPeak, best = low.peak, saved
		}
	}
	return lowPeak
}

// lowPeriod is a part of the day with low usage.
type lowPeriod struct {
	slots     int
	peak, sum float64
}

func (p *lowPeriod) add(used float64) {
	p.slots, p.peak, p.sum = p.slots+1, max(p.peak, used), p.sum+used
}

// saving estimates the benefit of a lower request, in the unit of changeCost. It excludes the settle and lead slots.
func (p lowPeriod) saving(peak float64) float64 {
	if p.peak == 0 {
		return 0
	}
	return p.sum * (1/p.peak - 1/peak) * float64(p.slots-lowSettleSlots-leadSlots) / float64(p.slots)
}

// currentLowPeriod returns the period around now with usage up to level, predicting its remainder from yesterday. A gap
// yesterday ends the period. ok is false if it has just begun, is about to end, or covers the whole day.
func currentLowPeriod(day []float64, level float64) (low lowPeriod, ok bool) {
	end, begin := 0, len(day) // day starts 24 hours ago: its first slots predict the future, its last are the past.
	for end < len(day) && day[end] >= 0 && day[end] <= level {
		low.add(day[end])
		end++
	}
	ahead := low.slots
	for begin > end && day[begin-1] <= level {
		begin--
		if day[begin] >= 0 {
			low.add(day[begin])
		}
	}
	return low, ahead >= leadSlots && low.slots-ahead >= lowSettleSlots && begin > end
}

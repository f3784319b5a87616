package estimator

import (
	"github.com/metapilot/metapilot/recommender/model"
)

const (
	// ahead is how many slots of growth are allowed for: three hours, in which somebody may look. Six cost a third more of slack and save no more.
	ahead = 36
	// seen is over how many slots growth is measured.
	seen = 72
	// twoDays of coarse peaks, so that what comes once a day is in it.
	twoDays = 16
	// currentRise is the number of coarse peaks that may belong to the rise in progress: up to 12 hours.
	currentRise = 4
	// rhythmTolerance is how far a rhythm may exceed its earlier peak. It is half of the margin for memory.
	rhythmTolerance = 1.1
)

// PeakTrend recommends the peak of two days and what it will have grown by, for what leaks or is being filled.
func PeakTrend(c *model.Container, r model.Resource) Recommendation {
	u := c.Usage(r)
	if u.Samples() == 0 {
		return abstain(nothingSeen)
	}
	var room [twoDays]float64
	peak := max(u.Peak(model.Day), highest(u.Weekly(twoDays, room[:0])))
	target, reason := peak*spare[r], "based on the 2d peak"
	if grown := growth(u, r); grown > target {
		target, reason = grown, "1h peak plus 3h of projected growth"
	}
	return atLeastNow(c, r, target, reason)
}

// growth is what usage of memory comes to if it goes on as it did, at most twice of what it is; 0 if it does not grow by a twentieth in the time, and
// for CPU, which is there when it is needed.
func growth(u *model.Usage, r model.Resource) float64 {
	if r != model.Memory {
		return 0
	}
	now := u.Peak(quick)
	more := max(u.Trend(seen), u.Trend(quick)) * ahead
	if more < now/20 {
		return 0
	}
	projected := min(now+more, 2*now)
	// A rise within the range of earlier days is a daily or weekly rhythm, and is expected to end where it did before.
	var buffer [model.Week]float64
	if earlier := highest(u.Weekly(model.Week, buffer[:0])[:model.Week-currentRise]); now <= earlier*rhythmTolerance {
		projected = min(projected, max(now, earlier))
	}
	return projected * spare[model.Memory]
}

func highest(peaks []float64) (most float64) {
	for _, p := range peaks {
		most = max(most, p)
	}
	return most
}

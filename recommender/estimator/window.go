package estimator

import (
	"slices"

	"github.com/metapilot/metapilot/recommender/model"
)

// covered is the share of a day's slots of CPU that the window covers: Autopilot takes the 95th percentile for services, of samples; of peaks of five
// minutes 99 % is about as much. Memory is covered in full, for it cannot be had late.
const covered = 0.99

// Window recommends statistics of a moving window of a day, as in Google's Autopilot: a high percentile of the peaks of CPU, the highest of memory.
func Window(c *model.Container, r model.Resource) Recommendation {
	u := c.Usage(r)
	if u.Samples() == 0 {
		return abstain(nothingSeen)
	}
	if r == model.Memory {
		return atLeastNow(c, r, u.Peak(model.Day)*spare[r], "based on the 24h peak")
	}
	var room [model.Day]float64
	return atLeastNow(c, r, quantile(u.Recent(model.Day, room[:0]), covered)*spare[r], "based on the 99th percentile of peaks over 24h")
}

// quantile of what was seen. It is so close to the highest that only those above it are put in order: sorting a day was a third of a whole pass.
func quantile(peaks []float64, share float64) float64 {
	seen := 0
	for _, p := range peaks {
		if p >= 0 {
			seen++
		}
	}
	var room [8]float64
	above := room[:0] // and itself, the lowest first
	for wanted := seen - min(seen-1, int(share*float64(seen))); len(peaks) > 0; peaks = peaks[1:] {
		switch p := peaks[0]; {
		case p < 0 || len(above) == wanted && p <= above[0]:
			continue
		case len(above) == wanted:
			above = append(above[:0], above[1:]...)
			fallthrough
		default:
			at, _ := slices.BinarySearch(above, p)
			above = slices.Insert(above, at, p)
		}
	}
	if seen == 0 {
		return 0
	}
	return above[0]
}

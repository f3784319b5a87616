package estimator

import (
	"slices"

	"github.com/metapilot/metapilot/recommender/model"
)

// windowCPUQuantile applies to 5-minute peaks. It roughly matches Autopilot's 95th percentile of raw samples.
const windowCPUQuantile = 0.99

// Window follows Google's Autopilot: a high percentile of the last day's CPU peaks, and the day's memory peak.
func Window(c *model.Container, r model.Resource) Recommendation {
	u := c.Usage(r)
	if u.Samples() == 0 {
		return abstain(reasonNoSamples)
	}
	if r == model.Memory {
		return atLeastCurrentUsage(c, r, u.Peak(model.Day)*peakMargin[r], "based on the 24h peak")
	}
	var buffer [model.Day]float64
	peak := quantile(u.Recent(model.Day, buffer[:0]), windowCPUQuantile)
	return atLeastCurrentUsage(c, r, peak*peakMargin[r], "based on the 99th percentile of peaks over 24h")
}

// quantile returns a high quantile of the peaks, skipping gaps. It sorts only the top values, which is much faster.
func quantile(peaks []float64, share float64) float64 {
	observed := observedSlots(peaks)
	if observed == 0 {
		return 0
	}
	wanted := observed - min(observed-1, int(share*float64(observed)))
	var buffer [8]float64
	top := buffer[:0] // the highest peaks so far, ascending
	for _, p := range peaks {
		if p < 0 || len(top) == wanted && p <= top[0] {
			continue
		}
		if len(top) == wanted {
			top = slices.Delete(top, 0, 1)
		}
		at, _ := slices.BinarySearch(top, p)
		top = slices.Insert(top, at, p)
	}
	return top[0]
}

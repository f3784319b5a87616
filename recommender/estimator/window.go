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
	return atLeastCurrentUsage(c, r, quantile(u.Recent(model.Day, buffer[:0]), windowCPUQuantile)*peakMargin[r], "based on the 99th percentile of peaks over 24h")
}

// quantile returns a high quantile of the peaks, skipping gaps. It sorts only the top values, which is much faster.
func quantile(peaks []float64, share float64) float64 {
	seen := 0
	for _, p := range peaks {
		if p >= 0 {
			seen++
		}
	}
	var buffer [8]float64
	above := buffer[:0] // the quantile and the values above it, ascending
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

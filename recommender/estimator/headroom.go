package estimator

import "github.com/metapilot/metapilot/recommender/model"

const (
	// KRR uses the 95th percentile, which causes twice as many resizes as the 97th.
	headroomCPUPercentile = 0.97
	headroomMemoryMargin  = 1.15
)

// Headroom follows Robusta's KRR: a percentile of CPU usage without a margin, and the week's memory peak plus 15%.
func Headroom(c *model.Container, r model.Resource) Recommendation {
	u := c.Usage(r)
	if u.Samples() == 0 {
		return abstain(reasonNoSamples)
	}
	if r == model.CPU {
		return atLeastCurrentUsage(c, r, u.Percentile(headroomCPUPercentile)*1000, "97th percentile of CPU usage")
	}
	var buffer [model.Week]float64
	return atLeastCurrentUsage(c, r, highest(u.Weekly(model.Week, buffer[:0]))*headroomMemoryMargin, "7d peak plus 15%")
}

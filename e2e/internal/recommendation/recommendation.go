// Package recommendation passes the workload-recommender's results to the cluster-scaler in simulations, which have no
// WorkloadProfile between the two.
package recommendation

import (
	"math"
	"time"

	"github.com/metapilot/metapilot/recommender/estimator"
	history "github.com/metapilot/metapilot/recommender/model"
	"github.com/metapilot/metapilot/scaler/model"
)

// Of returns what the cluster-scaler reads of one resource, except for the recent peaks.
func Of(c *history.Container, r history.Resource, advice *estimator.BoundedRecommendation, now time.Time) model.Recommendation {
	summary := c.Summary(r, now)
	return model.Recommendation{
		Target:   roundUp(r, advice.Target),
		Lower:    roundUp(r, advice.Lower),
		Upper:    roundUp(r, advice.Upper),
		Uncapped: roundUp(r, advice.Uncapped),
		Peak:     roundUp(r, summary.Peak),
		Mean:     roundUp(r, summary.Mean),
		StdDev:   roundUp(r, summary.StdDev),
		Usual:    roundUp(r, summary.Usual),
		Since:    summary.Since,
		Asleep:   summary.Asleep,
		Gaps:     int64(summary.GapsPercent),
		Says:     advice.Reason,
	}
}

// roundUp rounds to millicores or MiB, as a WorkloadProfile does.
func roundUp(r history.Resource, amount float64) int64 {
	const mi = 1 << 20
	if r == history.Memory && amount >= mi {
		return int64(math.Ceil(amount/mi)) * mi
	}
	return int64(math.Ceil(amount))
}

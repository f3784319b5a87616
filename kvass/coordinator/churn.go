package coordinator

import (
	"math"
	"time"

	"github.com/metapilot/metapilot/kvass/assign"
)

// churnWindow measures a shard's series churn: the ratio of stale to live series, as 15-minute minimums over four
// hours. The series of moved targets expire within three hours, so what remains is churn of the shard's own targets.
type churnWindow [4*time.Hour/churnBucket + 2]struct {
	period   int64 // 15-minute periods since the Unix epoch
	minRatio float64
}

const (
	churnBucket = 15 * time.Minute
	// minCapacityShare bounds the effect of churn, which could otherwise add shards without end.
	minCapacityShare = 0.25
)

func (c *churnWindow) record(now time.Time, ratio float64) {
	period := now.Unix() / int64(churnBucket.Seconds())
	if bucket := &c[period%int64(len(c))]; bucket.period == period {
		bucket.minRatio = min(bucket.minRatio, ratio)
	} else {
		bucket.period, bucket.minRatio = period, ratio
	}
}

// minimum returns the lowest ratio in the window, or 0 if the window is not full.
func (c *churnWindow) minimum(now time.Time) float64 {
	period, minRatio := now.Unix()/int64(churnBucket.Seconds()), math.Inf(1)
	for _, bucket := range c {
		if period-bucket.period >= int64(len(c)) {
			return 0
		}
		minRatio = min(minRatio, bucket.minRatio)
	}
	return minRatio
}

// applyChurn lowers a shard's capacity by its steady churn, and counts only the remainder as stale series. Churn is
// modeled as a fraction of the live series, because it follows the targets when they move.
func (c *Coordinator) applyChurn(now time.Time, s *assign.Shard, replica *replicaState) {
	window := c.churns[s.Name]
	if window == nil {
		window = &churnWindow{}
		c.churns[s.Name] = window
	}
	if replica.state == nil || replica.state.Server.Head < 0 { // Head is the number of series in memory, if known.
		return
	}
	live := float64(replica.state.Server.Head) - s.StaleSeries
	if replica.reached {
		ratio := 0.0 // A shard without targets never truncates its head, which is not churn.
		if live > 0 {
			ratio = s.StaleSeries / live
		}
		window.record(now, ratio)
	}
	steadyChurn := window.minimum(now)
	s.Cap.Series *= max(1/(1+steadyChurn), minCapacityShare)
	s.StaleSeries = max(s.StaleSeries-steadyChurn*live, 0)
}

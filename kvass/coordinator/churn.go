package coordinator

import (
	"math"
	"time"

	"github.com/metapilot/metapilot/kvass/assign"
)

// churn is how many series a shard has in memory beyond those of its targets, as a share of these: the least in each quarter of the last four hours. Series of targets that
// left are gone after three, so what lasts longer is what its own targets cost because their series change all the time. The first and the last quarter are not whole.
type churn [4*4 + 2]struct {
	quarter int64 // of an hour, since 1970
	least   float64
}

const (
	quarter = 15 * time.Minute
	// smallest share of its cap that churn leaves to a shard: with less, it would be asked for shards without end.
	smallest = 0.25
)

func (c *churn) note(now time.Time, share float64) {
	at := now.Unix() / int64(quarter.Seconds())
	if one := &c[at%int64(len(c))]; one.quarter == at {
		one.least = min(one.least, share)
	} else {
		one.quarter, one.least = at, share
	}
}

// lasting is the share that was there all the time; 0 if the shard was not looked at for so long.
func (c *churn) lasting(now time.Time) float64 {
	at, least := now.Unix()/int64(quarter.Seconds()), math.Inf(1)
	for _, one := range c {
		if at-one.quarter >= int64(len(c)) {
			return 0
		}
		least = min(least, one.least)
	}
	return least
}

// applyChurn lowers a shard's capacity by its lasting churn, and leaves only the remainder as stale series. Churn is a
// fraction of the live series, because targets take it along when they move.
func (c *Coordinator) applyChurn(now time.Time, s *assign.Shard, first *replicaState) {
	known := c.churns[s.Name]
	if known == nil {
		known = &churn{}
		c.churns[s.Name] = known
	}
	if first.state == nil || first.state.Server.Head < 0 {
		return
	}
	live := float64(first.state.Server.Head) - s.StaleSeries
	if first.reached {
		share := 0.0 // without targets, nothing is truncated, and nothing changes
		if live > 0 {
			share = s.StaleSeries / live
		}
		known.note(now, share)
	}
	lasting := known.lasting(now)
	s.Cap.Series *= max(1/(1+lasting), smallest)
	s.StaleSeries = max(s.StaleSeries-lasting*live, 0)
}

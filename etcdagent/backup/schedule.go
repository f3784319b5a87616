package backup

import (
	"hash/fnv"
	"time"

	"github.com/metapilot/metapilot/etcdagent/internal/format"
	"github.com/metapilot/metapilot/etcdagent/internal/store"
)

const (
	// maxScheduleOffset is the longest delay that spreads out the snapshots of clusters with the same schedule.
	maxScheduleOffset = 30 * time.Minute
	// minChainBytes is the size that the deltas may always reach without triggering a snapshot.
	minChainBytes = 128 << 20
)

// period is the time between the next two scheduled snapshots, or zero without a schedule.
func (a *Agent) period() time.Duration {
	if a.schedule == nil {
		return 0
	}
	next := a.schedule.Next(time.Now())
	return a.schedule.Next(next).Sub(next)
}

// offset returns this cluster's delay for scheduled snapshots, so that a fleet does not copy all databases at once.
func (a *Agent) offset() time.Duration {
	hash := fnv.New32a()
	_, _ = hash.Write([]byte(a.options.Owner)) // It never fails.
	return min(a.period()/4, maxScheduleOffset) / 1024 * time.Duration(hash.Sum32()%1024)
}

// needsNewChain reports whether a scheduled snapshot is due, or the deltas have grown larger than the database. The
// size matters because a restore needs time and scratch space for all deltas of a chain.
func (a *Agent) needsNewChain(latest format.Manifest) bool {
	if a.chainBytes.Load() > max(latest.DatabaseBytes, minChainBytes) {
		return true
	}
	offset := a.offset()
	return a.schedule != nil && !a.schedule.Next(latest.Time.Add(-offset)).Add(offset).After(time.Now())
}

// retention returns the retention policy. MinAge keeps the time span that the scheduled snapshots alone would cover, so
// that additional snapshots do not shorten the history.
func (a *Agent) retention() store.Retention {
	period := a.period()
	return store.Retention{
		Chains: a.options.Chains, MaxAge: a.options.MaxAge, MinAge: time.Duration(a.options.Chains-1)*period - period/10,
		Daily: a.options.Daily, Weekly: a.options.Weekly,
	}
}

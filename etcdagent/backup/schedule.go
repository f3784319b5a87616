package backup

import (
	"hash/fnv"
	"time"

	"github.com/metapilot/metapilot/etcdagent/internal/format"
	"github.com/metapilot/metapilot/etcdagent/internal/store"
)

const (
	// maxScheduleOffset is how far the snapshots of clusters with one schedule are spread.
	maxScheduleOffset = 30 * time.Minute
	// minChainBytes of changes never cause a snapshot, however small the database is.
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

// offset delays every scheduled snapshot of this cluster, so that a fleet does not copy all its databases at once.
func (a *Agent) offset() time.Duration {
	hash := fnv.New32a()
	_, _ = hash.Write([]byte(a.options.Owner)) // It never fails.
	return min(a.period()/4, maxScheduleOffset) / 1024 * time.Duration(hash.Sum32()%1024)
}

// chainIsOver reports whether the schedule calls for a snapshot, or the deltas have outgrown the database. A restore
// needs time and scratch space for all of them.
func (a *Agent) chainIsOver(latest format.Manifest) bool {
	if a.chainBytes.Load() > max(latest.DatabaseBytes, minChainBytes) {
		return true
	}
	offset := a.offset()
	return a.schedule != nil && !a.schedule.Next(latest.Time.Add(-offset)).Add(offset).After(time.Now())
}

// retention keeps the period that the scheduled snapshots alone would cover, however many others are taken.
func (a *Agent) retention() store.Retention {
	period := a.period()
	return store.Retention{
		Chains: a.options.Chains, MaxAge: a.options.MaxAge, MinAge: time.Duration(a.options.Chains-1)*period - period/10,
		Daily: a.options.Daily, Weekly: a.options.Weekly,
	}
}

package report

import (
	"cmp"
	"time"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/scaler/record"
)

// The cluster-scaler's default retention of ScalingRecords; see docs/reference/scaling-records.md.
const (
	fleetRecordBudget = 25_000 // for each component name, shared by all tenants
	defaultKeep       = 50
	defaultMaxAge     = 30 * 24 * time.Hour
)

// retained describes a component's remaining ScalingRecords of one category, to detect that others were pruned.
type retained struct {
	exists   bool
	records  int32 // number of records since the start of the period
	complete bool  // an older record remains, so none in the period was pruned
}

func (kept *retained) add(r *v1alpha1.ScalingRecord, o *Options) {
	kept.exists = true
	if r.Spec.DecidedAt.Time.Before(o.From) { // A record that may outlive newer ones proves nothing.
		kept.complete = kept.complete || !record.OutlivesNewer(r, o.To.Sub(r.Spec.DecidedAt.Time))
	} else {
		kept.records++
	}
}

// countPruned counts the components whose records of applied and of unapplied changes may have been pruned.
func (b *Builder) countPruned() (applied, unapplied int) {
	span := b.options.To.Sub(b.options.From)
	for _, t := range b.tenants {
		limits := b.retention(t)
		for _, comp := range t.components {
			categories := 0
			for _, remaining := range comp.retained {
				categories += oneIf(remaining.exists)
			}
			pruned := func(category record.Category) bool {
				remaining := comp.retained[category]
				return remaining.records > 0 && !remaining.complete &&
					(span > limits.MaxAge || int(remaining.records) >= limits.Limit(categories, span))
			}
			applied += oneIf(pruned(record.Resize) || pruned(record.ScaleDown) || pruned(record.Restart))
			unapplied += oneIf(pruned(record.NotApplied)) // dry runs, and blocked or failed changes
		}
	}
	return applied, unapplied
}

// retention returns the retention of a tenant's records. A report on one namespace does not know the fleet's size, and
// assumes the smallest share.
func (b *Builder) retention(t *tenant) record.Retention {
	limits := record.Retention{Keep: int(cmp.Or(t.retention.Keep, defaultKeep)), MaxAge: defaultMaxAge}
	if b.options.Namespace == "" {
		limits.Share = fleetRecordBudget / len(b.tenants)
	}
	if t.retention.MaxAge != nil {
		limits.MaxAge = t.retention.MaxAge.Duration
	}
	return limits
}

package report

import (
	"cmp"
	"time"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/scaler/record"
)

// How many records the cluster-scaler keeps of each component, unless its flags or the ClusterScaler say otherwise (docs/reference/scaling-records.md, records.keep).
const (
	keptOfAll   = 25_000 // in the whole fleet, of each component that a tenant has
	mostKept    = 50
	longestKept = 30 * 24 * time.Hour
)

// past is what is left of a sort of records about a component.
type past struct {
	some    bool  // of any time
	records int32 // since the report begins
	before  bool  // there are older ones that would have gone first, so that none of these is missing
}

func (p *past) take(r *v1alpha1.ScalingRecord, o *Options) {
	p.some = true
	if r.Spec.DecidedAt.Time.Before(o.From) {
		p.before = p.before || !record.Lingers(r, o.To.Sub(r.Spec.DecidedAt.Time))
	} else {
		p.records++
	}
}

// forgotten counts components of which records of the time may be gone: of what was done with them, and of what was not.
func (b *Builder) forgotten() (done, undone int) {
	span := b.options.To.Sub(b.options.From)
	for _, t := range b.tenants {
		kept := b.retention(t)
		for _, p := range t.parts {
			sorts := 0
			for _, left := range p.past {
				sorts += boolean(left.some)
			}
			gone := func(of record.Sort) bool {
				left := p.past[of]
				return left.records > 0 && !left.before && (span > kept.MaxAge || int(left.records) >= kept.Room(sorts, span))
			}
			done += boolean(gone(record.Resize) || gone(record.StepDown) || gone(record.Restart))
			undone += boolean(gone(record.Nothing))
		}
	}
	return done, undone
}

// retention of a tenant's records. Of a part of the fleet it is not known how large the whole is, so the least counts.
func (b *Builder) retention(t *tenant) record.Retention {
	kept := record.Retention{Keep: int(cmp.Or(t.keeps.Keep, mostKept)), MaxAge: longestKept}
	if b.options.Namespace == "" {
		kept.Share = keptOfAll / len(b.tenants)
	}
	if t.keeps.MaxAge != nil {
		kept.MaxAge = t.keeps.MaxAge.Duration
	}
	return kept
}

package plan

import (
	"slices"

	"github.com/metapilot/metapilot/scaler/model"
)

// restore drafts the decided size for a plain workload whose resources were removed from its template, as happens
// when a user takes them out of the manifest to hand them over to the scaler.
func restore(o *model.Observed) *draft {
	if o.Drift.Restore == (model.Size{}) {
		return nil
	}
	return &draft{
		decision: model.Revert, revertTo: o.Drift.Restore, urgent: true, source: model.SourceRestore,
		reason: "resources were removed from the pod template; restoring the last autoscaled size",
	}
}

// regrow proposes the memory that was decided before, when a workload needs a rescue again after its size was reset.
// That spares it the kills on the way there.
func regrow(o *model.Observed, proposals []model.Proposal) []model.Proposal {
	i := slices.IndexFunc(proposals, func(p model.Proposal) bool { return p.Urgent && isIncrease(o, &p, model.Memory) })
	before := &o.LastChange().To
	if i < 0 || o.Yields.IsZero() || o.Size.Limits.Memory == 0 || before.Limits.Memory <= proposals[i].Value {
		return nil
	}
	again := proposals[i]
	again.Estimator, again.Value, again.Proven, again.Back = "regrow", before.Limits.Memory, before.Requests.Memory, true
	again.Says += "; restoring " + model.Short(model.Memory, again.Value) + ", the limit before " + o.Foreign + " reset it"
	return []model.Proposal{again}
}

// yield leaves the size that another writer gave a plain workload alone for a while. A new need for a rescue, an
// override and a restore end that, subject to a backoff in case the other writer keeps resetting the size.
func (d *draft) yield() model.Verdict {
	o, until := d.o, d.o.Yields
	rescue := d.urgent && d.decision == model.Up && d.resource == model.Memory && d.signal.After(o.LastChange().At)
	if rescue || d.manual || d.source == model.SourceRestore {
		until = o.Drift.Backoff
		if !o.Now.Before(until) {
			return passed
		}
	}
	if o.PodsOnly {
		return model.Verdict{Held: true, Until: until, Says: "the workload's owner changed the size, which is kept for an hour " +
			"unless the container runs out of memory"}
	}
	return model.Verdict{Held: true, Until: until, Says: o.Foreign + " overwrote the size set by the ClusterScaler; " +
		"remove the container's resources from the manifest that " + o.Foreign + " applies to restore the autoscaled size"}
}

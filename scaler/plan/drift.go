package plan

import (
	"slices"

	"github.com/metapilot/metapilot/scaler/model"
)

// restore drafts putting the last autoscaled size back into a plain workload's template. The size goes missing when a
// user removes the resources from the manifest to hand them over to the scaler.
func restore(o *model.Observed) *draft {
	if o.Drift.Restore == (model.Size{}) {
		return nil
	}
	return &draft{
		decision: model.Revert, revertTo: o.Drift.Restore, urgent: true, source: model.SourceRestore,
		reason: "resources were removed from the pod template; restoring the last autoscaled size",
	}
}

// proposeLimitBeforeReset proposes the last autoscaled memory limit if another field manager has reset the size and
// the workload runs out of memory again. Going there in one step avoids the OOM kills of growing gradually.
func proposeLimitBeforeReset(o *model.Observed, proposals []model.Proposal) []model.Proposal {
	i := slices.IndexFunc(proposals, func(p model.Proposal) bool { return p.Urgent && isIncrease(o, &p, model.Memory) })
	before, wasReset := &o.LastChange().To, !o.Yields.IsZero()
	if i < 0 || !wasReset || o.Size.Limits.Memory == 0 || before.Limits.Memory <= proposals[i].Value {
		return nil
	}
	p, otherManager := proposals[i], o.Foreign
	p.Estimator, p.Value, p.Proven = "regrow", before.Limits.Memory, before.Requests.Memory
	p.Back = true // exempts the proposal from the maximum step, and makes Proven the new request
	p.Says += "; restoring " + model.FormatAmount(model.Memory, p.Value) + ", the limit before " + otherManager + " reset it"
	return []model.Proposal{p}
}

// deferToOtherWriter blocks changes until Observed.Yields, after another writer has changed a plain workload's size. A
// new memory emergency, an override and a restore wait only for a backoff, in case that writer keeps resetting it.
func (d *draft) deferToOtherWriter() model.Verdict {
	o, until := d.obs, d.obs.Yields // Yields is until when the other writer's size is kept.
	emergency := d.urgent && d.decision == model.Up && d.resource == model.Memory && d.signal.After(o.LastChange().At)
	if emergency || d.manual || d.source == model.SourceRestore {
		until = o.Drift.Backoff
		if !o.Now.Before(until) {
			return passed
		}
	}
	if o.PodsOnly { // Another operator owns the pod template.
		return model.Verdict{Held: true, Until: until, Says: "the workload's owner changed the size, which is kept for an hour " +
			"unless the container runs out of memory"}
	}
	return model.Verdict{Held: true, Until: until, Says: o.Foreign + " overwrote the size set by the ClusterScaler; " +
		"remove the container's resources from the manifest that " + o.Foreign + " applies to restore the autoscaled size"}
}

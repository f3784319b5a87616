package plan

import (
	"cmp"
	"time"

	"github.com/metapilot/metapilot/scaler/model"
)

// draft is a tentative change of one resource, a revert or a restart. Guards may reduce it before it enters the plan.
type draft struct {
	obs          *model.Observed
	policy       *model.Policy
	causes       []model.Cause
	decision     model.Decision
	resource     model.Resource
	value        int64      // the new amount; see model.Size.Amount
	observedNeed int64      // the amount that was observed to be needed
	maxRequest   int64      // upper bound of the memory request; zero for none
	minRequest   int64      // lower bound of the memory request
	revertTo     model.Size // only for a revert
	base         model.Size // the size after the earlier drafts
	manual       bool       // it applies or reverts a manual override (spec.overrides)
	urgent       bool       // an emergency scale-up, a rollback, an override or a forced revert
	maxStep      int64      // percent of the current amount: a scale-up may grow to it, a scale-down shrink by it
	reason       string
	source       string
	signal       time.Time // when the triggering event happened

	request         int64 // the memory request that comes with a larger limit
	lowersRaisedCPU bool  // it lowers a CPU request that the scaler had raised above the declared one
	boost           bool  // it begins or ends a CPU boost, and passes only the boostGuards
}

// isUrgentOrPrecaution reports whether the draft skips cooldowns and does not wait for healthy pods or earlier changes.
// Unlike an urgent draft, a precaution (see isPrecaution) leaves quota for rollouts and never sets Plan.Stalled.
func (d *draft) isUrgentOrPrecaution() bool {
	return d.urgent || d.decision == model.Up && isPrecaution(d.source)
}

// isPrecaution reports whether a source scales up before a shortage has been observed in the component itself.
func isPrecaution(source string) bool {
	return source == "peer" || source == "startup" || source == "saturation"
}

// isRoutineRequestIncrease reports a non-urgent increase of the memory request, or of CPU on a densely packed node.
func (d *draft) isRoutineRequestIncrease() bool {
	return d.decision == model.Up && !d.urgent && (d.resource == model.MemoryRequest || d.source == model.SourcePacking)
}

// replacesPods reports whether applying the draft causes a rollout.
func (d *draft) replacesPods() bool {
	return d.decision == model.Restart || d.obs.Replaced && !d.boost // Replaced means no in-place resize.
}

// applyTo returns a size with the draft's change.
func (d *draft) applyTo(size model.Size) model.Size {
	switch d.decision {
	case model.Revert:
		return d.revertTo
	case model.Restart:
		return size
	case model.Up, model.Down, model.Follow, model.NoChange, model.Hold: // handled below
	}
	next := size.With(d.resource, d.value, max(d.request, size.Requests.Memory))
	if d.maxRequest > 0 && d.resource == model.Memory {
		next.Requests.Memory = min(next.Requests.Memory, max(d.maxRequest, size.Requests.Memory))
	}
	next.Requests.Memory = max(next.Requests.Memory, d.minRequest)
	return next
}

func (d *draft) isScaleDown() bool { return d.decision == model.Down || d.decision == model.Follow }

// mode returns the mode that governs the draft. A scale-down gets the stricter of both modes, because it may need a
// rollback. Everything else, including the return of CPU that the scaler added, follows mode.up.
func (d *draft) mode() model.Mode {
	switch {
	case d.manual:
		return model.Auto
	case !d.isScaleDown() || d.lowersRaisedCPU || d.policy.Up == model.Off || d.policy.Down == model.Auto:
		return d.policy.Up
	case d.policy.Down == model.Off || d.policy.Up == model.Auto:
		return d.policy.Down
	}
	return model.DryRun
}

// requestIsLimit reports whether the memory request cannot be sized separately: it equals the limit, or there is none.
func (d *draft) requestIsLimit() bool { return d.obs.Size.Limits.Memory <= d.obs.Size.Requests.Memory }

// capRequest lowers the upper bound of the memory request.
func (d *draft) capRequest(limit int64) { d.maxRequest = min(cmp.Or(d.maxRequest, limit), limit) }

package plan

import (
	"fmt"

	"github.com/metapilot/metapilot/scaler/model"
)

// BoundsGuard is the name of the guard that enforces bounds.min, bounds.max and replicas.max.
const BoundsGuard = "bounds"

// builtInMinimum is the smallest CPU request, and the smallest memory limit that is above a valid request.
var builtInMinimum = model.Amounts{CPU: model.MinAmounts.CPU, Memory: model.MinAmounts.Memory + memoryUnit}

// guardBounds keeps a change within the policy's bounds.
func guardBounds(d *draft) model.Verdict {
	switch {
	case d.decision != model.Up && !d.isScaleDown(), d.resource == model.MemoryRequest:
		return passed
	case d.resource != model.Replicas:
		return d.clampToBounds()
	case d.decision == model.Up && d.value > d.policy.Replicas.Max: // estimator.Replicas enforces the minimum
		return block(fmt.Sprintf("another API server is needed, but replicas.max is %d; raise it to allow more",
			d.policy.Replicas.Max))
	}
	return passed
}

// clampToBounds limits the draft to bounds.min and bounds.max, and blocks it if no change is left. It never reverses a
// change. The maximum wins over the minimum, but applies only to scale-ups: a larger size shrinks in normal steps.
func (d *draft) clampToBounds() model.Verdict {
	from, wanted, bound := d.obs.Size.Amount(d.resource), d.value, ""
	low, high := d.policy.Min.Of(d.resource), d.policy.Max.Of(d.resource)
	if high > 0 {
		low = min(low, high)
	}
	if d.isScaleDown() {
		low = max(low, builtInMinimum.Of(d.resource))
	}
	if d.value < low {
		d.value, bound = low, "min"
	}
	if d.decision == model.Up && high > 0 && d.value > high {
		d.value, bound = high, "max"
	}
	if d.decision == model.Up {
		d.value = max(d.value, from)
	} else {
		d.value = min(d.value, from)
	}
	if d.value == wanted {
		return passed
	}
	rule := fmt.Sprintf("bounds.%s.%s", bound, d.resource)
	if bound == "min" && d.policy.Min.Of(d.resource) < low {
		rule = "the built-in minimum"
	}
	return model.Verdict{Held: d.value == from, Says: fmt.Sprintf("the proposed %s is %s, but %s keeps it at %s",
		d.resource, model.FormatAmount(d.resource, wanted), rule, model.FormatAmount(d.resource, d.value))}
}

// guardStep limits the size of one change. The rest follows after its effect has been observed.
func guardStep(d *draft) model.Verdict {
	if d.resource == model.Replicas || d.resource == model.MemoryRequest && !d.isScaleDown() {
		return passed
	}
	from, wanted := d.obs.Size.Amount(d.resource), d.value
	if from == 0 { // No request is set yet, so there is no step to limit.
		return passed
	}
	switch d.decision {
	case model.Up:
		d.value = min(d.value, roundUp(d.resource, from*d.maxStep/100))
	case model.Down, model.Follow:
		// A step is at least one unit of rounding, or a small request could never fall.
		d.value = max(d.value, roundUp(d.resource, from-max(from*d.maxStep/100, unitOf(d.resource))))
	case model.Restart, model.Revert, model.NoChange, model.Hold: // These have no maximum step.
	}
	if d.value == wanted {
		return passed
	}
	return model.Verdict{Says: fmt.Sprintf("%s change limited from %s to %s by the maximum step of %d%%",
		d.resource, model.FormatAmount(d.resource, wanted), model.FormatAmount(d.resource, d.value), d.maxStep)}
}

const toleranceGuard = "tolerance"

// guardTolerance drops a change that is too small to be worth applying, unless it is urgent.
func guardTolerance(d *draft) model.Verdict {
	from := d.obs.Size.Amount(d.resource)
	exempt := d.urgent || d.isRoutineRequestIncrease() || // the estimator has already applied the tolerance
		d.lowersRaisedCPU && d.value == roundUp(model.CPU, d.obs.Initial.Requests.CPU)
	largeEnough := d.resource == model.Replicas || max(d.value-from, from-d.value)*100 >= from*d.policy.Tolerance
	if exempt || largeEnough || d.decision == model.Restart {
		return passed
	}
	return block(fmt.Sprintf("the %s change is smaller than %d%% (tolerancePercent)", d.resource, d.policy.Tolerance))
}

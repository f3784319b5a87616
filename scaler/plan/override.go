package plan

import (
	"fmt"

	"github.com/metapilot/metapilot/scaler/model"
)

// override drafts a scale-up to the minimum that spec.overrides sets for a resource, or returns nil if it is met.
func override(o *model.Observed, r model.Resource) *draft {
	floor := o.Override.Of(r)
	if floor <= o.Size.Amount(r) {
		return nil
	}
	return &draft{
		decision: model.Up, resource: r, value: floor, urgent: true, manual: true,
		source: model.SourceOverride, reason: "manual override: " + o.Override.Reason,
	}
}

// overrideFloors proposes the amounts in spec.overrides as lower bounds for scale-downs.
func overrideFloors(o *model.Observed) (all []model.Proposal) {
	for _, r := range [...]model.Resource{model.Memory, model.CPU} {
		if floor := o.Override.Of(r); floor > 0 {
			all = append(all, model.Proposal{
				Estimator: "override", Resource: r, Value: floor, Floor: true, Source: model.SourceOverride,
				Says: fmt.Sprintf("a manual override (spec.overrides) sets a minimum of %s: %s",
					model.FormatAmount(r, floor), o.Override.Reason),
			})
		}
	}
	return all
}

// overridden reports whether the present size is the result of an override. Reverting such a size must pass the same
// guards that the override passed, or a pause would leave pods with a size that they cannot get.
func overridden(o *model.Observed) bool {
	if o.LastChange().Source == model.SourceOverride && o.LastChange().To.Pod() == o.Size.Pod() {
		return true
	}
	equalsOverride := func(r model.Resource) bool { return o.Override.Of(r) > 0 && o.Override.Of(r) == o.Size.Amount(r) }
	return equalsOverride(model.Memory) || equalsOverride(model.CPU)
}

// unlessManual wraps a guard that restricts only automatic changes, so that manual overrides pass it.
func unlessManual(check func(*draft) model.Verdict) func(*draft) model.Verdict {
	return func(d *draft) model.Verdict {
		if d.manual {
			return passed
		}
		return check(d)
	}
}

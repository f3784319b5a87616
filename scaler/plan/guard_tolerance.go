package plan

import (
	"fmt"

	"github.com/metapilot/metapilot/scaler/model"
)

const tolerance = "tolerance"

// guardTolerance: a small change is not worth it, unless something dies without. A pod more or less is no small one.
func guardTolerance(d *draft) model.Verdict {
	from := d.o.Size.Amount(d.resource)
	exempt := d.urgent || d.raisesRequest() || // its estimator applies the tolerance
		d.givesBack && d.value == round(model.CPU, d.o.Initial.Requests.CPU)
	if exempt || d.decision == model.Restart || d.resource == model.Replicas || max(d.value-from, from-d.value)*100 >= from*d.p.Tolerance {
		return passed
	}
	return hold(fmt.Sprintf("the %s change is smaller than %d%% (tolerancePercent)", d.resource, d.p.Tolerance))
}

package plan

import (
	"fmt"

	"github.com/metapilot/metapilot/scaler/model"
)

// guardStep trims a step that is too large: what is still missing comes with the next one, when the effect of this one was seen. Pods come and go one by one.
func guardStep(d *draft) model.Verdict {
	if d.resource == model.Replicas || d.resource == model.MemoryRequest && !d.lowers() {
		return passed
	}
	from, wanted := d.o.Size.Amount(d.resource), d.value
	if from == 0 { // a first request
		return passed
	}
	switch d.decision {
	case model.Up:
		d.value = min(d.value, round(d.resource, from*d.step/100))
	case model.Down, model.Follow:
		// A step is at least one unit of rounding, or a small request could never fall.
		d.value = max(d.value, round(d.resource, from-max(from*d.step/100, grain(d.resource))))
	case model.Restart, model.Revert, model.Stay, model.Hold:
	}
	if d.value == wanted {
		return passed
	}
	return model.Verdict{Says: fmt.Sprintf("%s change limited from %s to %s by the maximum step of %d%%",
		d.resource, model.Short(d.resource, wanted), model.Short(d.resource, d.value), d.step)}
}

package plan

import (
	"fmt"

	"github.com/metapilot/metapilot/scaler/model"
)

// Bounds is the guard of what a policy leaves.
const Bounds = "bounds"

// smallest is what nothing is made smaller than, whatever anybody recommends: the least request, and a limit that is above it.
var smallest = model.Amounts{CPU: model.MinAmounts.CPU, Memory: model.MinAmounts.Memory + memoryGrain}

// guardBounds brings the size between the policy's bounds; max is the stronger one, and only for growth: what is above it already shrinks by steps as
// all does. It never turns a step into one of the other direction, and holds what it leaves nothing of.
func guardBounds(d *draft) model.Verdict {
	switch {
	case d.decision != model.Up && !d.lowers(), d.resource == model.MemoryRequest:
		return passed
	case d.resource == model.Replicas:
		return d.countable()
	}
	return d.bound()
}

func (d *draft) bound() model.Verdict {
	from, wanted, which := d.o.Size.Amount(d.resource), d.value, ""
	least, most := d.p.Min.Of(d.resource), d.p.Max.Of(d.resource)
	if most > 0 {
		least = min(least, most)
	}
	if d.lowers() {
		least = max(least, smallest.Of(d.resource))
	}
	if d.value < least {
		d.value, which = least, "min"
	}
	if d.decision == model.Up && most > 0 && d.value > most {
		d.value, which = most, "max"
	}
	if d.decision == model.Up {
		d.value = max(d.value, from)
	} else {
		d.value = min(d.value, from)
	}
	if d.value == wanted {
		return passed
	}
	rule := fmt.Sprintf("bounds.%s.%s", which, d.resource)
	if which == "min" && d.p.Min.Of(d.resource) < least {
		rule = "the built-in minimum"
	}
	return model.Verdict{Held: d.value == from, Says: fmt.Sprintf("the proposed %s is %s, but %s keeps it at %s",
		d.resource, model.Short(d.resource, wanted), rule, model.Short(d.resource, d.value))}
}

// countable: no policy's number of API servers is passed. What asks for fewer knows how many there have to be (estimator.Replicas).
func (d *draft) countable() model.Verdict {
	if most := d.p.Replicas.Max; d.decision == model.Up && d.value > most {
		return hold(fmt.Sprintf("another API server is needed, but replicas.max is %d; raise it to allow more", most))
	}
	return passed
}

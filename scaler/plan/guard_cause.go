package plan

import (
	"fmt"

	"github.com/metapilot/metapilot/scaler/model"
)

// guardCause blocks more CPU or another API server if the diagnosis is that it would not help. For CPU, the most
// confident cause with a known effect decides; a replica is blocked by any cause. Memory is never blocked, because a
// wrong diagnosis would end in an OOM kill.
func guardCause(d *draft) model.Verdict {
	if d.isUrgentOrPrecaution() || d.decision != model.Up || d.resource == model.Memory || d.isRoutineRequestIncrease() || d.belowMinReplicas() {
		return passed
	}
	increase := "more CPU"
	if d.resource == model.Replicas {
		increase = "another API server"
	}
	for i := range d.causes {
		switch c := &d.causes[i]; c.Of(d.resource) { // the expected effect of more of this resource
		case model.CannotHelp:
			return block(fmt.Sprintf("%s would not help (%s): %s. Remedy: %s", increase, c.Type, c.Says, c.Helps))
		case model.Helps, model.Delays: // More of the resource would help, at least for a while.
			if d.resource == model.CPU {
				return passed
			}
		}
	}
	return passed
}

package plan

import (
	"fmt"

	"github.com/metapilot/metapilot/scaler/model"
)

// guardCause: CPU that cannot help is not given, nor another API server. Of several causes the surest that says anything about CPU counts; another API server
// comes only if none speaks against it, for where a disk is slow it makes that worse. Memory is never
// held, for too little of it kills, and what is urgent neither; nor are as many API servers as replicas.min asks for.
func guardCause(d *draft) model.Verdict {
	if d.prompt() || d.decision != model.Up || d.resource == model.Memory || d.raisesRequest() || d.owed() {
		return passed
	}
	more := "more CPU"
	if d.resource == model.Replicas {
		more = "another API server"
	}
	for i := range d.causes {
		switch c := &d.causes[i]; c.Of(d.resource) {
		case model.CannotHelp:
			return hold(fmt.Sprintf("%s would not help (%s): %s. Remedy: %s", more, c.Type, c.Says, c.Helps))
		case model.Helps, model.Delays:
			if d.resource == model.CPU {
				return passed
			}
		}
	}
	return passed
}

package plan

import (
	"fmt"

	"github.com/metapilot/metapilot/scaler/model"
)

// guardHealth: what is chosen and not forced waits until every pod is well, and a quorum is never touched while a member is missing. A kill is
// not chosen: its member is down already, and growing in place disturbs nobody. Nor does memory in place wait, for a second member that is killed takes the quorum
// with it; its request stays, so that the missing one is no harder to place. Another API server waits for those that are there: one that does not come
// up is no reason for one more.
func guardHealth(d *draft) model.Verdict {
	if d.prompt() || d.decision == model.Up && !d.o.Quorum && d.resource != model.Replicas {
		return passed
	}
	why := d.unwell()
	switch {
	case why == "":
		return passed
	case !d.spares():
		return hold(why)
	}
	d.most = d.o.Size.Requests.Memory
	return model.Verdict{Says: fmt.Sprintf("%s: only the limit is raised, and the request stays at %s",
		why, model.Short(model.Memory, d.most))}
}

// unwell is which pod is not there or not ready; empty if all are.
func (d *draft) unwell() string {
	for i := range d.o.Pods {
		if pod := &d.o.Pods[i]; !pod.Ready || pod.Terminating {
			return fmt.Sprintf("waiting for %s to be ready", pod.Name)
		}
	}
	if n := len(d.o.Pods); n < d.o.Replicas {
		return fmt.Sprintf("only %d of %d pods exist", n, d.o.Replicas)
	}
	return ""
}

package plan

import (
	"fmt"

	"github.com/metapilot/metapilot/scaler/model"
)

// guardOwner blocks changes to a target that is being deleted, or whose size another field manager writes.
func guardOwner(d *draft) model.Verdict {
	switch {
	case d.o.Stuck != "":
		return block(d.o.Stuck)
	case d.o.Foreign != "" && !d.o.Yields.IsZero():
		return d.yield()
	case d.o.Foreign != "":
		return block(d.o.Foreign + " manages this component's spec.sizing, which disables its autoscaling, " +
			"including OOM recovery; remove the field from the manifest and from the TenantCluster " +
			"(kubectl patch --type=json, op remove), and use metapilot override to set a size manually")
	}
	return passed
}

// guardHPA leaves a request alone that a HorizontalPodAutoscaler measures utilization against: the two would answer
// the same load twice, and undo each other. A memory rescue passes, because more pods do not prevent an OOM kill.
func guardHPA(d *draft) model.Verdict {
	hpa := d.o.HPA.Of(d.resource)
	if hpa == "" || d.urgent {
		return passed
	}
	why := fmt.Sprintf("HorizontalPodAutoscaler %s scales on the utilization of the %s request", hpa, d.resource)
	if d.decision == model.Up && d.resource == model.Memory && !d.requestIsLimit() {
		d.maxRequest = d.o.Size.Requests.Memory
		return model.Verdict{Says: why + ", so only the limit is raised"}
	}
	return block(why + ", so the request is not changed; give the HPA an AverageValue target to use both autoscalers")
}

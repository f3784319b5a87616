package plan

import (
	"fmt"

	"github.com/metapilot/metapilot/scaler/model"
)

// guardOwner blocks changes if the target is being deleted, or another field manager (such as GitOps) sets its size.
func guardOwner(d *draft) model.Verdict {
	switch immutableReason, otherManager, backoffUntil := d.obs.Stuck, d.obs.Foreign, d.obs.Yields; {
	case immutableReason != "":
		return block(immutableReason)
	case otherManager != "" && !backoffUntil.IsZero(): // The size was overwritten; back off for a limited time.
		return d.deferToOtherWriter()
	case otherManager != "": // The other manager owns spec.sizing, until a user removes the field.
		return block(otherManager + " manages this component's spec.sizing, which disables its autoscaling, " +
			"including OOM recovery; remove the field from the manifest and from the TenantCluster " +
			"(kubectl patch --type=json, op remove), and use metapilot override to set a size manually")
	}
	return passed
}

// guardHPA blocks changes to a request if a HorizontalPodAutoscaler scales on its utilization. Both autoscalers would
// react to the same load and undo each other's changes. A memory limit may still grow without its request, and urgent
// changes pass, because more pods do not prevent an OOM kill.
func guardHPA(d *draft) model.Verdict {
	hpa := d.obs.HPA.Of(d.resource)
	if hpa == "" || d.urgent {
		return passed
	}
	why := fmt.Sprintf("HorizontalPodAutoscaler %s scales on the utilization of the %s request", hpa, d.resource)
	if d.decision == model.Up && d.resource == model.Memory && !d.requestIsLimit() {
		d.maxRequest = d.obs.Size.Requests.Memory
		return model.Verdict{Says: why + ", so only the limit is raised"}
	}
	return block(why + ", so the request is not changed; give the HPA an AverageValue target to use both autoscalers")
}

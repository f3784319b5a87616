package plan

import (
	"fmt"

	"github.com/metapilot/metapilot/scaler/model"
)

// guardHPA leaves a request alone that a HorizontalPodAutoscaler measures utilization against: the two would answer
// the same load twice, and undo each other. A memory rescue passes, because more pods do not prevent an OOM kill.
func guardHPA(d *draft) model.Verdict {
	hpa := d.o.HPA.Of(d.resource)
	if hpa == "" || d.urgent {
		return passed
	}
	why := fmt.Sprintf("HorizontalPodAutoscaler %s scales on the utilization of the %s request", hpa, d.resource)
	if d.decision == model.Up && d.resource == model.Memory && !d.tight() {
		d.most = d.o.Size.Requests.Memory
		return model.Verdict{Says: why + ", so only the limit is raised"}
	}
	return hold(why + ", so the request is not changed; give the HPA an AverageValue target to use both autoscalers")
}

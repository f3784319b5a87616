package plan

import (
	"cmp"
	"fmt"

	"github.com/metapilot/metapilot/scaler/estimator"
	"github.com/metapilot/metapilot/scaler/model"
)

// guardHealth waits until all pods exist and are ready. Urgent changes are exempt, and so are vertical scale-ups of a
// component that is not quorum-based.
//
// The memory limit of quorum members may still grow in place, because a second OOM kill would cost the quorum. Their
// request is left unchanged then, so that the missing member is no harder to schedule.
func guardHealth(d *draft) model.Verdict {
	if d.isUrgentOrPrecaution() || d.decision == model.Up && !d.obs.Quorum && d.resource != model.Replicas {
		return passed
	}
	why := d.unhealthyReason()
	switch {
	case why == "": // All pods are healthy.
		return passed
	case !d.canRaiseMemoryLimitInPlace():
		return block(why)
	}
	d.maxRequest = d.obs.Size.Requests.Memory
	return model.Verdict{Says: fmt.Sprintf("%s: only the limit is raised, and the request stays at %s",
		why, model.FormatAmount(model.Memory, d.maxRequest))}
}

// unhealthyReason describes a missing or unready pod, or returns "".
func (d *draft) unhealthyReason() string {
	for i := range d.obs.Pods {
		if pod := &d.obs.Pods[i]; !pod.Ready || pod.Terminating {
			return fmt.Sprintf("waiting for %s to be ready", pod.Name)
		}
	}
	if n := len(d.obs.Pods); n < d.obs.Replicas {
		return fmt.Sprintf("only %d of %d pods exist", n, d.obs.Replicas)
	}
	return ""
}

// guardProbe blocks scale-downs unless the tenant's API probe succeeds, because usage is low while a tenant is down.
func guardProbe(d *draft) model.Verdict {
	if why := d.obs.Probe.Problem(); why != "" && d.isScaleDown() && d.policy.Probe {
		return block(why)
	}
	return passed
}

// guardMissingData blocks restarts if usage metrics are missing, and scale-downs if usage or history is incomplete.
func guardMissingData(d *draft) model.Verdict {
	o, metricsError, why := d.obs, d.obs.Metrics, ""
	switch {
	case d.decision == model.Restart && metricsError != "":
		why = "usage metrics are unavailable: " + metricsError
	case d.isScaleDown() && d.resource == model.Replicas:
		why = cmp.Or(estimator.MissingUsage(o), estimator.MissingSeatMetrics(o),
			o.Profile.HistoryProblem(model.CPU, o.Now, d.policy.History))
	case d.isScaleDown():
		why = cmp.Or(estimator.MissingUsage(o), o.Profile.HistoryProblem(d.resource, o.Now, d.policy.History))
	}
	return model.Verdict{Held: why != "", Says: why} // blocked if there is a reason
}

package plan

import (
	"cmp"
	"fmt"

	"github.com/metapilot/metapilot/scaler/estimator"
	"github.com/metapilot/metapilot/scaler/model"
)

// guardHealth waits until all pods exist and are ready. Urgent changes are exempt, and so are vertical scale-ups of a
// component without a quorum.
//
// A quorum's memory limit may still grow in place, because a second OOM kill would cost the quorum. The request then
// stays, so that the missing member is no harder to schedule.
func guardHealth(d *draft) model.Verdict {
	if d.immediate() || d.decision == model.Up && !d.o.Quorum && d.resource != model.Replicas {
		return passed
	}
	why := d.unhealthyReason()
	switch {
	case why == "":
		return passed
	case !d.protectsRunningPods():
		return block(why)
	}
	d.maxRequest = d.o.Size.Requests.Memory
	return model.Verdict{Says: fmt.Sprintf("%s: only the limit is raised, and the request stays at %s",
		why, model.Short(model.Memory, d.maxRequest))}
}

// unhealthyReason describes a missing or unready pod, or returns "".
func (d *draft) unhealthyReason() string {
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

// guardProbe blocks scale-downs unless the tenant's API probe succeeds. A tenant that is down only looks oversized.
func guardProbe(d *draft) model.Verdict {
	if why := d.o.Probe.Problem(); why != "" && d.isScaleDown() && d.p.Probe {
		return block(why)
	}
	return passed
}

// guardMissingData blocks restarts without usage metrics, and scale-downs without complete usage and a reliable
// profile.
func guardMissingData(d *draft) model.Verdict {
	o, why := d.o, ""
	switch {
	case d.decision == model.Restart && o.Metrics != "":
		why = "usage metrics are unavailable: " + o.Metrics
	case d.isScaleDown() && d.resource == model.Replicas:
		why = cmp.Or(estimator.MissingUsage(o), estimator.MissingSeatMetrics(o),
			o.Profile.HistoryProblem(model.CPU, o.Now, d.p.History))
	case d.isScaleDown():
		why = cmp.Or(estimator.MissingUsage(o), o.Profile.HistoryProblem(d.resource, o.Now, d.p.History))
	}
	return model.Verdict{Held: why != "", Says: why}
}

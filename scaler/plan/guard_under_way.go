package plan

import (
	"fmt"
	"slices"

	"github.com/metapilot/metapilot/scaler/model"
)

const underWay = "under-way"

// guardUnderWay waits until the previous resize or restart has reached all pods.
func guardUnderWay(d *draft) (v model.Verdict) {
	switch {
	case d.immediate():
		return passed
	case d.o.Restarting:
		return block("waiting for the rolling restart to finish")
	}
	for i := range d.o.Pods {
		pod := &d.o.Pods[i]
		switch why := pendingResize(pod, d.o.Size.Pod()); {
		case why == "", d.independentOf(pod):
		case pod.Placed || pod.Pending == "" || !d.protectsRunningPods():
			return block(why)
		case !d.requestIsLimit():
			d.maxRequest = d.o.Size.Requests.Memory
			v.Says = fmt.Sprintf("only the limit is raised, and the request stays at %s because %s is unschedulable",
				model.Short(model.Memory, d.maxRequest), pod.Name)
		}
	}
	return v
}

// independentOf reports whether the draft grows memory in place while the pod only waits for its CPU. If the kubelet
// has deferred that resize, it would defer this one too: see revertDeferred.
func (d *draft) independentOf(pod *model.Pod) bool {
	return d.decision == model.Up && d.resource == model.Memory && !d.o.Replaced && pod.Placed && pod.Pending == "" &&
		pod.Actual.Limits.Memory == d.o.Size.Limits.Memory && pod.Actual.Requests.Memory == d.o.Size.Requests.Memory
}

// pendingResize returns why a pod does not have the desired size yet, or "".
func pendingResize(pod *model.Pod, desired model.Size) string {
	switch {
	case !pod.Placed && pod.Pending != "":
		return fmt.Sprintf("%s is unschedulable: %s", pod.Name, pod.Says)
	case pod.Pending != "":
		return fmt.Sprintf("the resize of %s is %s: %s", pod.Name, pod.Pending, pod.Says)
	case pod.Terminating, pod.Size == desired && pod.Actual == desired:
		return ""
	}
	return "waiting for the last resize to be applied to " + pod.Name
}

// protectsRunningPods reports whether the draft raises the memory limit of running pods in place, and so should not
// wait for an unhealthy pod. If the request grows too, an unschedulable pod would cause a revert, unless it is a new
// replica.
func (d *draft) protectsRunningPods() bool {
	runs := func(pod model.Pod) bool { return pod.Running && !pod.Terminating }
	return d.decision == model.Up && d.resource == model.Memory && !d.o.Replaced &&
		(!d.requestIsLimit() || replicaStarting(d.o)) && slices.ContainsFunc(d.o.Pods, runs)
}

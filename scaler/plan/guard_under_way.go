package plan

import (
	"fmt"
	"slices"

	"github.com/metapilot/metapilot/scaler/model"
)

const inProgressGuard = "under-way"

// guardChangeInProgress waits until the previous resize or restart has reached all pods.
func guardChangeInProgress(d *draft) (v model.Verdict) {
	switch {
	case d.isUrgentOrPrecaution():
		return passed
	case d.obs.Restarting:
		return block("waiting for the rolling restart to finish")
	}
	for i := range d.obs.Pods {
		pod := &d.obs.Pods[i]
		switch why := pendingResize(pod, d.obs.Size.Pod()); {
		case why == "", d.canOvertakeCPUResize(pod): // This pod is no reason to wait.
		case pod.Placed || pod.Pending == "" || !d.canRaiseMemoryLimitInPlace(): // Only an unschedulable pod may be ignored.
			return block(why)
		case !d.requestIsLimit():
			d.maxRequest = d.obs.Size.Requests.Memory
			v.Says = fmt.Sprintf("only the limit is raised, and the request stays at %s because %s is unschedulable",
				model.FormatAmount(model.Memory, d.maxRequest), pod.Name)
		}
	}
	return v
}

// canOvertakeCPUResize reports whether the draft raises memory in place while only the pod's CPU resize is outstanding.
// A deferred resize does not qualify, because the kubelet would defer this one too; see revertDeferred.
func (d *draft) canOvertakeCPUResize(pod *model.Pod) bool {
	return d.decision == model.Up && d.resource == model.Memory && !d.obs.Replaced && pod.Placed && pod.Pending == "" &&
		pod.Actual.Limits.Memory == d.obs.Size.Limits.Memory && pod.Actual.Requests.Memory == d.obs.Size.Requests.Memory
}

// pendingResize returns why a pod does not have the desired size yet, or "". pod.Says is Kubernetes' own message.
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

// canRaiseMemoryLimitInPlace reports whether the draft raises the memory limit of running pods in place, and so need not wait
// for an unhealthy pod. If the request has to grow with the limit, an unschedulable pod would get the change reverted,
// so that case qualifies only while a new replica is starting.
func (d *draft) canRaiseMemoryLimitInPlace() bool {
	isRunning := func(pod model.Pod) bool { return pod.Running && !pod.Terminating }
	return d.decision == model.Up && d.resource == model.Memory && !d.obs.Replaced &&
		(!d.requestIsLimit() || replicaStarting(d.obs)) && slices.ContainsFunc(d.obs.Pods, isRunning)
}

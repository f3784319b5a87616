package plan

import (
	"fmt"
	"slices"

	"github.com/metapilot/metapilot/scaler/model"
)

// underWay is the guard that waits for the last change.
const underWay = "under-way"

// guardUnderWay: the effect of the last change has to be seen before the next one. A kill at the decided limit has seen it.
func guardUnderWay(d *draft) (v model.Verdict) {
	switch {
	case d.prompt():
		return passed
	case d.o.Restarting:
		return hold("waiting for the rolling restart to finish")
	}
	for i := range d.o.Pods {
		pod := &d.o.Pods[i]
		switch why := awaits(pod, d.o.Size.Pod()); {
		case why == "", d.independentOf(pod):
		case pod.Placed || pod.Pending == "" || !d.spares():
			return hold(why)
		case !d.tight():
			d.most = d.o.Size.Requests.Memory
			v.Says = fmt.Sprintf("only the limit is raised, and the request stays at %s because %s is unschedulable",
				model.Short(model.Memory, d.most), pod.Name)
		}
	}
	return v
}

// independentOf reports whether the draft grows memory in place while the pod only waits for its CPU. If the kubelet
// has deferred that resize, it would defer this one too: see crowdedOut.
func (d *draft) independentOf(pod *model.Pod) bool {
	return d.decision == model.Up && d.resource == model.Memory && !d.o.Replaced && pod.Placed && pod.Pending == "" &&
		pod.Actual.Limits.Memory == d.o.Size.Limits.Memory && pod.Actual.Requests.Memory == d.o.Size.Requests.Memory
}

// awaits says what a pod waits for until it has its size; empty if it has.
func awaits(pod *model.Pod, each model.Size) string {
	switch {
	case !pod.Placed && pod.Pending != "":
		return fmt.Sprintf("%s is unschedulable: %s", pod.Name, pod.Says)
	case pod.Pending != "":
		return fmt.Sprintf("the resize of %s is %s: %s", pod.Name, pod.Pending, pod.Says)
	case pod.Terminating, pod.Size == each && pod.Actual == each:
		return ""
	}
	return "waiting for the last resize to be applied to " + pod.Name
}

// spares: it is memory for pods that run, in place, and waiting for one that no node takes would end in a kill. Where requests are limits and grow with them,
// that pod would be put down to them, unless it is known to be another server that has not come yet.
func (d *draft) spares() bool {
	runs := func(pod model.Pod) bool { return pod.Running && !pod.Terminating }
	return d.decision == model.Up && d.resource == model.Memory && !d.o.Replaced && (!d.tight() || arriving(d.o)) && slices.ContainsFunc(d.o.Pods, runs)
}

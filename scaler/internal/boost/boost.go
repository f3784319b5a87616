// Package boost decides when a component needs more CPU than its usual request.
//
// A CPU request is a weight: it matters only while the node has too little CPU for all of its pods. Usage above the
// request is therefore harmless on an idle node, and calls for a boost only together with evidence of contention.
package boost

import (
	"fmt"
	"time"

	"github.com/metapilot/metapilot/scaler/model"
)

// SourceRelease marks the end of a boost that release 0.2 stored as a size.
const SourceRelease = "boost"

// SourceStartup marks the boost of a starting container.
const SourceStartup = "startup"

// Possible reports whether a component's pods can be boosted in place. Under a CPU limit, a larger request alone would
// not help.
func Possible(o *model.Observed) bool {
	return o.Size.Requests.CPU > 0 && o.Size.Limits.CPU == 0 && (!o.Replaced || o.Resizable)
}

// Packable reports whether a component's CPU request may leave its peaks to a packed node. Usage above the request is
// then normal. A CPU limit or a threshold of the user's would turn it into harm or a boost.
func Packable(o *model.Observed, p *model.Policy) bool {
	return p.Profile && !o.Replaced && o.Size.Limits.CPU == 0 && p.CPU.Above == 0 &&
		o.Profile.CPU.Mean > 0 && o.Profile.HistoryProblem(model.CPU, o.Now, p.History) == ""
}

const (
	// busyNodePercent of a node's allocatable CPU leaves too little for a burst of one of its pods.
	busyNodePercent = 80
	// waitPercent is the share of time that a container's tasks may wait for a CPU before it counts as starved.
	waitPercent = 10
	// Usage in percent of the request that calls for a boost: a starved container may not even get its whole request.
	starvedPercent, contendedPercent = 80, 100
)

// Trigger returns when a pod's usage calls for a boost, and the evidence of contention. It is disabled for a pod that
// gets all the CPU that it wants.
func Trigger(o *model.Observed, p *model.Policy, pod *model.Pod) (trigger model.Utilization, evidence string) {
	trigger = UsageTrigger(o, p)
	if p.CPU.Above > 0 || o.Size.Limits.CPU > 0 {
		return trigger, ""
	}
	if evidence := starvationSymptom(o, p, pod); evidence != "" {
		trigger.Above = starvedPercent
		return trigger, evidence
	}
	if o.Packed && Packable(o, p) { // the node is meant to be busy at its peak
		evidence = saturated(pod)
		trigger.Enabled = trigger.Enabled && evidence != ""
		return trigger, evidence
	}
	if pod.NodeCPU.Used == 0 || pod.NodeCPU.Allocatable == 0 {
		return trigger, "its node's CPU usage is unknown"
	}
	evidence = busyNode(pod)
	trigger.Enabled = trigger.Enabled && evidence != ""
	return trigger, evidence
}

// UsageTrigger is the threshold for a pod that shows no symptom.
func UsageTrigger(o *model.Observed, p *model.Policy) model.Utilization {
	trigger := p.CPU
	switch {
	case trigger.Above > 0:
	case o.Size.Limits.CPU > 0: // usage cannot exceed a request that equals the limit
		trigger.Above = starvedPercent
	default:
		trigger.Above = contendedPercent
	}
	return trigger
}

func starvationSymptom(o *model.Observed, p *model.Policy, pod *model.Pod) string {
	servesRequests := o.Quorum || o.Component == "kube-apiserver"
	switch {
	case pod.CPUWait >= waitPercent:
		return waiting(pod)
	case pod.Running && !pod.Ready && !pod.Terminating:
		return "it is not ready"
	case !p.Probe || !servesRequests:
	case o.Probe.Failing:
		return "the tenant's API probe is failing"
	case o.Probe.Slow:
		return "the tenant's API latency is high"
	}
	return ""
}

func waiting(pod *model.Pod) string {
	return fmt.Sprintf("it waits for CPU %d%% of the time", pod.CPUWait)
}

func busyNode(pod *model.Pod) string {
	node := pod.NodeCPU
	if node.Allocatable == 0 || node.Used*100 < node.Allocatable*busyNodePercent {
		return ""
	}
	return fmt.Sprintf("node %s uses %d%% of its CPU", pod.Node, node.Used*100/node.Allocatable)
}

const (
	// warmUp is how long a container counts as starting although it is ready: a controller manager reports that before
	// it has filled its caches.
	warmUp = 15 * time.Second
	// slowStart is how long a start may take on a node whose usage is unknown.
	slowStart = 30 * time.Second
	// maxStartTime is the age from which an unready container is broken rather than slow.
	maxStartTime = 10 * time.Minute
)

// slowStartOf describes why a starting pod needs a boost; empty if it does not.
func slowStartOf(pod *model.Pod, now time.Time) string {
	age := now.Sub(pod.Started)
	switch {
	case age >= maxStartTime || pod.Ready && age >= warmUp:
		return ""
	case pod.CPUWait >= waitPercent:
		return waiting(pod)
	case pod.NodeCPU.Used == 0 && !pod.Ready && age >= slowStart:
		return "it is not ready after " + model.ShortDuration(slowStart)
	}
	return busyNode(pod)
}

const (
	// saturatedPercent of a node's allocatable CPU makes every pod wait for its turn.
	saturatedPercent = 95
	// responsiveRequest is a weight, in millicores, with which a pod gets its turn in time. With a request that only
	// covers its mean, an idle component waits for seconds after each short burst, which is enough to lose a Lease.
	responsiveRequest = 200
)

// saturated describes the pod's node if it has no idle CPU; empty otherwise.
func saturated(pod *model.Pod) string {
	if pod.NodeCPU.Used*100 < pod.NodeCPU.Allocatable*saturatedPercent {
		return ""
	}
	return busyNode(pod)
}

// Precaution proposes a boost for a running pod that starts on a busy node, or has a small request on a saturated one.
// It does not wait for usage samples: they come too late, and a starved container uses little.
func Precaution(o *model.Observed, pod *model.Pod) model.Proposal {
	if why := slowStartOf(pod, o.Now); why != "" {
		request := int64(100)
		switch {
		case o.Component == "kube-apiserver": // its start takes several CPU-seconds, and everything else waits for it
			request = 1000
		case o.Quorum || o.Component == "kube-controller-manager":
			request = 200
		}
		return model.Proposal{
			Value: max(request, o.Initial.Requests.CPU), Temporary: true, Source: SourceStartup,
			Says: pod.Name + " is starting and " + why,
		}
	}
	if why := saturated(pod); why != "" {
		return model.Proposal{
			Value: min(o.Initial.Requests.CPU, responsiveRequest), Temporary: true, Source: "saturation",
			Says: why + ", so " + pod.Name + " would wait too long for its turn",
		}
	}
	return model.Proposal{}
}

// newTenant is about what the pods of a small production tenant request together, in millicores.
const newTenant = 500

// Lendable returns how much of a node's unrequested CPU its boosts may hold together. The scheduler preempts, or gives up
// a preferred spread, before a boost could be taken back. So the node keeps half of that CPU, enough for a new tenant,
// and enough for each of the given requests that would fit without boosts.
func Lendable(free int64, requests []int64) int64 {
	kept := max(free/2, newTenant)
	for _, request := range requests {
		if request <= free {
			kept = max(kept, request)
		}
	}
	return max(free-kept, 0)
}

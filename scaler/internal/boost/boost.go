// Package boost decides when a component needs more CPU than its usual request.
//
// A CPU request is a weight: it matters only while the node has too little CPU for all of its pods. Usage above the
// request is therefore harmless on an idle node, and calls for a boost only together with evidence of contention.
package boost

import (
	"fmt"
	"strconv"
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

// Packable reports whether a component's CPU request may be lower than its peaks on a packed node, where usage above
// the request is normal.
func Packable(o *model.Observed, p *model.Policy) bool {
	return SettingsAllowPacking(p, o.Size, o.Replaced) &&
		o.Profile.CPU.Mean > 0 && o.Profile.HistoryProblem(model.CPU, o.Now, p.History) == ""
}

// SettingsAllowPacking is the part of Packable that needs no usage history. A CPU limit would throttle the peaks, and a
// user's threshold would trigger a boost.
func SettingsAllowPacking(p *model.Policy, size model.Size, replaced bool) bool {
	return p.Profile && !replaced && size.Limits.CPU == 0 && p.CPU.Above == 0
}

const (
	// A node that uses busyNodePercent of its allocatable CPU has too little left for a burst of one of its pods.
	busyNodePercent = 80
	// waitPercent is the share of time that a container's tasks may wait for a CPU before it counts as starved.
	waitPercent = 10
	// Usage thresholds for a boost, in percent of the request. A starved container may not even get its whole request.
	starvedPercent, contendedPercent = 80, 100
)

// Trigger returns the usage threshold above which a pod needs a boost, and a description of the CPU contention. The
// threshold is disabled if the pod's node shows no contention.
func Trigger(o *model.Observed, p *model.Policy, pod *model.Pod) (trigger model.Utilization, evidence string) {
	trigger = UsageTrigger(o, p)
	if p.CPU.Above > 0 || o.Size.Limits.CPU > 0 {
		return trigger, ""
	}
	if evidence := starvationSymptom(o, p, pod); evidence != "" {
		trigger.Above = starvedPercent
		return trigger, evidence
	}
	if o.Packed && Packable(o, p) { // a packed node is expected to be busy at its peak
		evidence = describeSaturatedNode(pod)
		trigger.Enabled = trigger.Enabled && evidence != ""
		return trigger, evidence
	}
	if pod.NodeCPU.Used == 0 || pod.NodeCPU.Allocatable == 0 {
		return trigger, "its node's CPU usage is unknown"
	}
	evidence = describeBusyNode(pod)
	trigger.Enabled = trigger.Enabled && evidence != ""
	return trigger, evidence
}

// UsageTrigger returns the usage threshold for a pod that shows no symptom of CPU starvation.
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

// starvationSymptom describes a sign that the pod lacks CPU, or returns "".
func starvationSymptom(o *model.Observed, p *model.Policy, pod *model.Pod) string {
	servesRequests := o.Quorum || o.Component == "kube-apiserver"
	switch {
	case pod.CPUWait >= waitPercent:
		return describeCPUWait(pod)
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

func describeCPUWait(pod *model.Pod) string {
	return fmt.Sprintf("it waits for CPU %d%% of the time", pod.CPUWait)
}

func describeBusyNode(pod *model.Pod) string {
	node := pod.NodeCPU
	if node.Allocatable == 0 || node.Used*100 < node.Allocatable*busyNodePercent {
		return ""
	}
	return "node " + pod.Node + " uses " + strconv.FormatInt(node.Used*100/node.Allocatable, 10) + "% of its CPU"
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

// slowStartReason describes why a starting pod needs a boost, or returns "".
func slowStartReason(pod *model.Pod, now time.Time) string {
	age := now.Sub(pod.Started)
	switch {
	case age >= maxStartTime || pod.Ready && age >= warmUp:
		return ""
	case pod.CPUWait >= waitPercent:
		return describeCPUWait(pod)
	case pod.NodeCPU.Used == 0 && !pod.Ready && age >= slowStart:
		return "it is not ready after " + model.ShortDuration(slowStart)
	}
	return describeBusyNode(pod)
}

const (
	// On a node that uses saturatedPercent of its allocatable CPU, every pod has to wait for CPU time.
	saturatedPercent = 95
	// responsiveRequest is the CPU request, in millicores, that gets a pod scheduled promptly. If its request only
	// covers the mean, a mostly idle component waits for seconds after each burst, long enough to lose a Lease.
	responsiveRequest = 200
)

// describeSaturatedNode describes the pod's node if it has no idle CPU, and returns "" otherwise.
func describeSaturatedNode(pod *model.Pod) string {
	if pod.NodeCPU.Used*100 < pod.NodeCPU.Allocatable*saturatedPercent {
		return ""
	}
	return describeBusyNode(pod)
}

// Precaution proposes a boost for a running pod that starts on a busy node, or has a small request on a saturated one.
// It does not wait for usage samples: they come too late, and a starved container uses little.
func Precaution(o *model.Observed, pod *model.Pod) model.Proposal {
	if why := slowStartReason(pod, o.Now); why != "" {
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
	if why := describeSaturatedNode(pod); why != "" {
		return model.Proposal{
			Value: min(o.Initial.Requests.CPU, responsiveRequest), Temporary: true, Source: "saturation",
			Says: why + ", so " + pod.Name + " would wait too long for its turn",
		}
	}
	return model.Proposal{}
}

// newTenantCPU is roughly the total CPU request of a small production tenant, in millicores.
const newTenantCPU = 500

// Lendable returns how much of a node's unrequested CPU all boosts together may take. kube-scheduler would preempt pods
// or give up a preferred spread before a boost could be ended. So the node keeps the largest of: half of the free CPU,
// enough for a new tenant, and each of the given requests that would fit without boosts.
func Lendable(free int64, requests []int64) int64 {
	kept := max(free/2, newTenantCPU)
	for _, request := range requests {
		if request <= free {
			kept = max(kept, request)
		}
	}
	return max(free-kept, 0)
}

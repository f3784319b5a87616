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

// Sources of decisions, as they appear in ScalingRecords.
const (
	SourceUsage      = string(model.CPU)
	SourceThrottling = "throttling"
	SourceStartup    = "startup"
	SourceSaturation = "saturation"
	SourceRelease    = "boost"
)

// IsTemporary reports whether CPU that was added for this source is given back when the need is over.
func IsTemporary(source string) bool {
	return source == SourceUsage || source == SourceThrottling || IsPrecaution(source)
}

// IsPrecaution reports whether a boost for this source rests on the state of a pod or its node, and not on its usage.
func IsPrecaution(source string) bool { return source == SourceStartup || source == SourceSaturation }

const (
	// busyNodePercent of a node's allocatable CPU leaves too little for a burst of one of its pods.
	busyNodePercent = 80
	// waitPercent is the share of time that a container's tasks may wait for a CPU before it counts as starved.
	waitPercent = 10
	// Usage in percent of the request that calls for a boost: a starved container may not even get its whole request.
	sufferingPercent, contendedPercent = 80, 100
)

// Trigger returns when a pod's usage calls for a boost, and the evidence of contention. It is disabled for a pod that
// gets all the CPU that it wants.
func Trigger(o *model.Observed, p *model.Policy, pod *model.Pod) (trigger model.Utilization, evidence string) {
	trigger = UsageTrigger(o, p)
	if p.CPU.Above > 0 || o.Size.Limits.CPU > 0 {
		return trigger, ""
	}
	if evidence = suffering(o, p, pod); evidence != "" {
		trigger.Above = sufferingPercent
		return trigger, evidence
	}
	if ReservesMean(o, p) { // the node is meant to be busy at its peak
		evidence = Saturated(pod)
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
		trigger.Above = sufferingPercent
	default:
		trigger.Above = contendedPercent
	}
	return trigger
}

func suffering(o *model.Observed, p *model.Policy, pod *model.Pod) string {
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
	warmUp = time.Minute
	// slowStart is how long a start may take on a node whose usage is unknown.
	slowStart = 30 * time.Second
	// hopeless is the age from which an unready container is broken rather than slow.
	hopeless = 10 * time.Minute
)

// SlowStart describes why a starting pod needs a boost; empty if it does not.
func SlowStart(pod *model.Pod, now time.Time) string {
	age := now.Sub(pod.Started)
	switch {
	case !pod.Running || pod.Terminating || age >= hopeless || pod.Ready && age >= warmUp:
		return ""
	case pod.CPUWait >= waitPercent:
		return waiting(pod)
	case pod.NodeCPU.Used == 0 && !pod.Ready && age >= slowStart:
		return "it is not ready after " + model.ShortDuration(slowStart)
	}
	return busyNode(pod)
}

// StartupRequest is the CPU request for a component that starts on a busy node.
func StartupRequest(o *model.Observed) int64 {
	least := int64(100)
	switch {
	case o.Component == "kube-apiserver": // its start takes several CPU-seconds, and everything else waits for it
		least = 1000
	case o.Quorum || o.Component == "kube-controller-manager":
		least = 200
	}
	return max(least, o.Initial.Requests.CPU)
}

const (
	// saturatedPercent of a node's allocatable CPU makes every pod wait for its turn.
	saturatedPercent = 95
	// responsiveRequest is a weight, in millicores, with which a pod gets its turn in time.
	responsiveRequest = 200
)

// Saturated describes the pod's node if it has no idle CPU; empty otherwise.
func Saturated(pod *model.Pod) string {
	if !pod.Running || pod.Terminating || pod.NodeCPU.Used*100 < pod.NodeCPU.Allocatable*saturatedPercent {
		return ""
	}
	return busyNode(pod)
}

// SaturationRequest is the least CPU request on a saturated node. A request that covers an idle component's mean usage
// leaves it waiting for seconds after each short burst, which is enough to lose a Lease.
func SaturationRequest(o *model.Observed) int64 {
	return min(o.Initial.Requests.CPU, responsiveRequest)
}

// Base returns the CPU request from before the current boost; zero if there is no boost. A request that another
// writer has changed since is no boost any more.
func Base(o *model.Observed) int64 {
	last, request := &o.Carried, o.Size.Requests.CPU
	if last.BoostedFrom >= request || request != last.To.Requests.CPU && request != last.From.Requests.CPU {
		return 0
	}
	return last.BoostedFrom
}

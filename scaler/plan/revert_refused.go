package plan

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/metapilot/metapilot/scaler/model"
)

// rolloutGrace is how long a plain workload's rollout may take to create a pod with the new size. Until then, a
// rejected in-place resize is not reverted.
const rolloutGrace = time.Minute

// rollingOut reports whether a plain workload's controller is replacing the pods, which makes a resize unnecessary.
func rollingOut(o *model.Observed) bool {
	hasNewSize := func(pod model.Pod) bool { return pod.Size == o.Size.Pod() && pod.Pending == "" && !pod.Terminating }
	return o.Replaced && (o.Now.Sub(o.LastChange().At) < rolloutGrace || slices.ContainsFunc(o.Pods, hasNewSize))
}

// revertInfeasible undoes a size that the kubelet or admission rejects for a pod. If requests were changed along with a
// higher memory limit, it first reverts only the requests: on a node with swap, the kubelet rejects every change of the
// memory request, but accepts a new limit.
func revertInfeasible(o *model.Observed) *draft {
	for i := range o.Pods {
		pod := &o.Pods[i]
		if pod.Pending != "Infeasible" || pod.Actual == o.Size.Pod() || !causedByLastChange(o, pod) ||
			pod.Refused && rollingOut(o) {
			continue
		}
		d := urgentRevert(pod.Actual.ComparableTo(o.Size), pod.Name+" cannot be resized on node "+pod.Node+": "+pod.Says)
		if pod.Refused { // by admission, not by the kubelet
			d.source, d.reason = model.SourceAdmission, "admission rejected the new size of "+pod.Name+": "+pod.Says
		}
		if limitOnly, possible := withOnlyLimitRaised(o, pod); possible {
			d.revertTo, d.reason = limitOnly, d.reason+"; retrying with only the memory limit raised"
		}
		return d
	}
	return nil
}

// causedByLastChange reports whether the size that a pod cannot get is the result of the scaler's last change.
func causedByLastChange(o *model.Observed, pod *model.Pod) bool {
	last := o.LastChange()
	if last.To.Pod() != o.Size.Pod() {
		return revertInterrupted(o) || overridden(o)
	}
	switch last.Decision {
	case model.Up:
		return true
	case model.Follow: // a lower request under follow.enabled, which only admission can reject
		return pod.Refused
	case model.Revert: // a retry with only the limit raised; the pod's condition may predate it
		return pod.Actual.Limits.Memory < o.Size.Limits.Memory && (pod.Refused || pod.Size == o.Size.Pod())
	case model.Down, model.Restart, model.NoChange, model.Hold: // not reverted here
	}
	return false
}

// withOnlyLimitRaised returns the pod's actual size with the decided memory limit, and whether that is worth trying.
func withOnlyLimitRaised(o *model.Observed, pod *model.Pod) (model.Size, bool) {
	size := pod.Actual.ComparableTo(o.Size)
	if guaranteed(size) || size.Limits.Memory == 0 || size.Limits.Memory >= o.Size.Limits.Memory {
		return size, false
	}
	size.Limits.Memory = o.Size.Limits.Memory
	return size, size != o.Size && (admissionCheck{obs: o, from: pod.Actual}).violated(size) == nil
}

// revertInadmissible reverts a scale-up if pods are missing and a ResourceQuota or LimitRange no longer admits the new
// size. It checks the constraints itself, because a pod that was never created cannot report the rejection.
func revertInadmissible(o *model.Observed) *draft {
	last := o.LastChange()
	if last.Decision != model.Up || last.To.Pod() != o.Size.Pod() || last.From.Pod() == last.To.Pod() || o.Live() >= o.Replicas {
		return nil
	}
	size := last.From
	size.Replicas = o.Size.Replicas
	check := admissionCheck{obs: o, newPods: true}
	rule := check.violated(o.Size)
	if rule == nil || check.violated(size) != nil {
		return nil
	}
	return &draft{
		decision: model.Revert, revertTo: size, urgent: true, source: model.SourceAdmission,
		reason: fmt.Sprintf("only %d of %d pods exist: %s", o.Live(), o.Replicas, check.explain(rule, o.Size)),
	}
}

// restoreLimit drafts the previous memory limit for a scale-down that the kubelet cannot apply. The kubelet compares
// the new limit with the container's whole usage, including page cache, which does not shrink without memory pressure.
// The lower requests stay, unless that would change the QoS class.
func restoreLimit(o *model.Observed) *draft {
	down := &o.Lowered // the last scale-down
	if down.To.Pod() != o.Size.Pod() || down.From.Limits.Memory <= o.Size.Limits.Memory || rollingOut(o) {
		return nil
	}
	i := slices.IndexFunc(o.Pods, func(pod model.Pod) bool {
		// The wording of validateMemoryResizeAction in the kubelet.
		return pod.Pending == "InProgress" && strings.Contains(pod.Says, "below current usage") && !pod.Terminating
	})
	if i < 0 {
		return nil
	}
	size, requestNote := o.Size, "and the lower request is kept"
	size.Limits.Memory = down.From.Limits.Memory
	if guaranteed(o.Size) {
		size.Requests.Memory, requestNote = size.Limits.Memory, "and so is the request, to keep the Guaranteed QoS class"
	}
	return &draft{
		decision: model.Revert, revertTo: size, urgent: true, source: model.SourcePageCache,
		reason: fmt.Sprintf("the kubelet cannot lower the memory limit of %s below its usage including page cache: "+
			"the limit is restored, %s", o.Pods[i].Name, requestNote),
	}
}

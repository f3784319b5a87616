package plan

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/metapilot/metapilot/scaler/model"
)

// rolloutGrace is how long the rollout of a plain workload has to produce a pod with the new size before a failed
// in-place resize counts.
const rolloutGrace = time.Minute

// rollingOut reports whether a plain workload's controller is replacing the pods, which makes a resize unnecessary.
func rollingOut(o *model.Observed) bool {
	sized := func(pod model.Pod) bool { return pod.Size == o.Size.Pod() && pod.Pending == "" && !pod.Terminating }
	return o.Replaced && (o.Now.Sub(o.Carried.At) < rolloutGrace || slices.ContainsFunc(o.Pods, sized))
}

// infeasible drafts the revert of a size that the kubelet or admission refuses for a pod. If requests were changed
// along with a higher memory limit, only they are reverted at first: with swap, the kubelet refuses every change of
// the memory request, and accepts the limit alone.
func infeasible(o *model.Observed) *draft {
	for i := range o.Pods {
		pod := &o.Pods[i]
		if pod.Pending != "Infeasible" || pod.Actual == o.Size.Pod() || !causedByUs(o, pod) || pod.Refused && rollingOut(o) {
			continue
		}
		d := &draft{
			decision: model.Revert, back: pod.Actual.ComparableTo(o.Size), urgent: true,
			reason: pod.Name + " cannot be resized on node " + pod.Node + ": " + pod.Says,
		}
		if pod.Refused {
			d.source, d.reason = model.SourceAdmission, "admission rejected the new size of "+pod.Name+": "+pod.Says
		}
		if alone, possible := limitAlone(o, pod); possible {
			d.back, d.reason = alone, d.reason+"; retrying with only the memory limit raised"
		}
		return d
	}
	return nil
}

// causedByUs reports whether the size that a pod cannot get is the result of the scaler's last change.
func causedByUs(o *model.Observed, pod *model.Pod) bool {
	last := &o.Carried
	if last.To.Pod() != o.Size.Pod() {
		return unfinished(o) || overridden(o)
	}
	switch last.Decision {
	case model.Up:
		return true
	case model.Follow:
		return pod.Refused
	case model.Revert: // the limit alone; the kubelet's answer may still be about the size before it
		return pod.Actual.Limits.Memory < o.Size.Limits.Memory && (pod.Refused || pod.Size == o.Size.Pod())
	case model.Down, model.Restart, model.Stay, model.Hold:
	}
	return false
}

// limitAlone returns the pod's present size with the decided memory limit, and whether that is worth trying.
func limitAlone(o *model.Observed, pod *model.Pod) (model.Size, bool) {
	size := pod.Actual.ComparableTo(o.Size)
	if guaranteed(size) || size.Limits.Memory == 0 || size.Limits.Memory >= o.Size.Limits.Memory {
		return size, false
	}
	size.Limits.Memory = o.Size.Limits.Memory
	return size, size != o.Size && (fitting{o: o, from: pod.Actual}).violated(size) == nil
}

// inadmissible drafts the revert of growth that a quota or LimitRange no longer admits, while pods are missing.
// No pod exists then that could report the refusal.
func inadmissible(o *model.Observed) *draft {
	last := &o.Carried
	if last.Decision != model.Up || last.To.Pod() != o.Size.Pod() || last.From.Pod() == last.To.Pod() || o.Live() >= o.Replicas {
		return nil
	}
	back := last.From
	back.Replicas = o.Size.Replicas
	f := fitting{o: o, whole: true}
	rule := f.violated(o.Size)
	if rule == nil || f.violated(back) != nil {
		return nil
	}
	return &draft{
		decision: model.Revert, back: back, urgent: true, source: model.SourceAdmission,
		reason: fmt.Sprintf("only %d of %d pods exist: %s", o.Live(), o.Replicas, f.explain(rule, o.Size)),
	}
}

// keepLimit drafts the previous memory limit for a scale-down that the kubelet cannot apply. The kubelet compares the
// new limit with the container's whole usage, including page cache, which does not shrink without memory pressure.
// The lower requests stay, unless that would change the QoS class.
func keepLimit(o *model.Observed) *draft {
	down := &o.Lowered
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
	back, kept := o.Size, "and the lower request is kept"
	back.Limits.Memory = down.From.Limits.Memory
	if guaranteed(o.Size) {
		back.Requests.Memory, kept = back.Limits.Memory, "and so is the request, to keep the Guaranteed QoS class"
	}
	return &draft{
		decision: model.Revert, back: back, urgent: true, source: model.SourcePageCache,
		reason: fmt.Sprintf("the kubelet cannot lower the memory limit of %s below its usage including page cache: "+
			"the limit is restored, %s", o.Pods[i].Name, kept),
	}
}

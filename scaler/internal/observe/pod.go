package observe

import (
	"slices"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"

	"github.com/metapilot/metapilot/internal/sizing/podresize"
	"github.com/metapilot/metapilot/scaler/internal/cache"
	"github.com/metapilot/metapilot/scaler/internal/convert"
	"github.com/metapilot/metapilot/scaler/internal/target"
	"github.com/metapilot/metapilot/scaler/model"
)

const (
	// unschedulableGrace is how long a pod may be unschedulable before its size counts as too large. Its predecessor may
	// still be leaving the node.
	unschedulableGrace = 10 * time.Second
	// resizeInProgress marks a resize that the kubelet keeps failing to apply, such as a memory limit below usage.
	resizeInProgress = "InProgress"
)

func (obs *Observation) addPods() {
	o, c := &obs.Observed, obs.Component
	for _, p := range c.Pods {
		pod := Pod(p, c.Container, c.Size, o.Now)
		pod.Size, pod.Actual = maskUnset(pod.Size, c.Size), maskUnset(pod.Actual, c.Size)
		if !goMemLimitFollowsSize(c, &pod) {
			pod.GoMemLimit = 0
		}
		o.Pods = append(o.Pods, pod)
	}
}

// goMemLimitFollowsSize reports whether a restart would derive GOMEMLIMIT from the memory limit. That is not so for a
// plain workload, which has the user's value, or for the tunnel server at its initial limit, which has its own.
func goMemLimitFollowsSize(c *target.Component, pod *model.Pod) bool {
	if aux, limit := c.Auxiliary, pod.Size.Limits.Memory; aux != nil {
		return aux.NeedsRestart() && (limit != c.Initial.Limits.Memory || pod.GoMemLimit > limit)
	}
	return c.Workload == nil
}

// maskUnset clears the amounts that the template does not set, such as defaults from a LimitRange.
func maskUnset(size, template model.Size) model.Size {
	mask := func(a, template model.Amounts) model.Amounts {
		if template.CPU == 0 {
			a.CPU = 0
		}
		if template.Memory == 0 {
			a.Memory = 0
		}
		return a
	}
	size.Requests, size.Limits = mask(size.Requests, template.Requests), mask(size.Limits, template.Limits)
	return size
}

// Pod converts one container of a pod to a model.Pod. desired is the size that the container should have.
func Pod(p *corev1.Pod, container string, desired model.Size, now time.Time) model.Pod {
	pod := model.Pod{
		Name: p.Name, UID: string(p.UID), Node: p.Spec.NodeName, Placed: p.Spec.NodeName != "",
		Terminating: !p.DeletionTimestamp.IsZero(),
		Throttled:   -1,
		Turned:      p.CreationTimestamp.Time, // without a Ready condition, it has been unready since its creation
	}
	if c := podresize.Container(p, container); c != nil {
		pod.Size, pod.GoMemLimit = convert.SizeFromRequirements(&c.Resources), goMemLimit(c)
		pod.Actual = pod.Size
	}
	if s := podresize.Status(p, container); s != nil {
		if s.State.Running != nil {
			pod.Running, pod.Started = true, s.State.Running.StartedAt.Time
		}
		if s.Resources != nil {
			pod.Actual = convert.SizeFromRequirements(s.Resources)
		}
	}
	addConditions(&pod, p, now)
	boosted := podresize.BoostedFrom(p, container) > 0
	if boosted { // a boost is not part of the size
		pod.Size.Requests.CPU = min(pod.Size.Requests.CPU, desired.Requests.CPU)
		pod.Actual.Requests.CPU = min(pod.Actual.Requests.CPU, desired.Requests.CPU)
	}
	if pod.Pending != "" && (podresize.ResizesOthers(p, container) || boosted && pod.Actual == pod.Size) {
		pod.Pending, pod.Says = "", ""
	}
	if why := podresize.Refused(p, container, convert.SizeToRequirements(desired)); why != "" {
		pod.Pending, pod.Says, pod.Refused = corev1.PodReasonInfeasible, why, !podresize.ExceedsNode(why)
	}
	return pod
}

// addConditions sets whether the pod is ready, and why its size is pending.
func addConditions(pod *model.Pod, p *corev1.Pod, now time.Time) {
	for i := range p.Status.Conditions {
		c := &p.Status.Conditions[i]
		if c.Type == corev1.PodReady {
			pod.Ready, pod.Turned = c.Status == corev1.ConditionTrue, c.LastTransitionTime.Time
			continue
		}
		aboutEarlierSize := c.Reason == corev1.PodReasonInfeasible &&
			c.ObservedGeneration > 0 && c.ObservedGeneration < p.Generation
		reason := pendingReason(c, now)
		if reason != "" && !aboutEarlierSize && (reason != resizeInProgress || pod.Pending == "") {
			pod.Pending, pod.Says = reason, c.Message
		}
	}
}

// pendingReason returns why a condition keeps a pod from getting its size, or "". Of the scheduler's messages, only
// "Insufficient" (plugin NodeResourcesFit) is about size: taints, volumes and zones also block a small pod.
func pendingReason(c *corev1.PodCondition, now time.Time) string {
	switch {
	case c.Type == corev1.PodResizePending && c.Status == corev1.ConditionTrue:
		return c.Reason
	case c.Reason == corev1.PodReasonUnschedulable && strings.Contains(c.Message, "Insufficient ") &&
		now.Sub(c.LastTransitionTime.Time) >= unschedulableGrace:
		return c.Reason
	case c.Type == corev1.PodResizeInProgress && c.Status == corev1.ConditionTrue && c.Reason == corev1.PodReasonError:
		return resizeInProgress
	}
	return ""
}

// goMemLimit returns the container's GOMEMLIMIT in bytes, or 0 if it is not set in the form that Metapilot writes.
func goMemLimit(c *corev1.Container) int64 {
	i := slices.IndexFunc(c.Env, func(e corev1.EnvVar) bool { return e.Name == cache.GoMemLimitEnv })
	if i < 0 {
		return 0
	}
	limit, err := resource.ParseQuantity(strings.TrimSuffix(c.Env[i].Value, "B"))
	if err != nil {
		return 0
	}
	return limit.Value()
}

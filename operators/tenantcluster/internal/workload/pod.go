package workload

import (
	"cmp"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"

	"github.com/metapilot/metapilot/internal/contract/drainapi"
	"github.com/metapilot/metapilot/internal/node/nodefit"
	"github.com/metapilot/metapilot/internal/sizing/podresize"
	"github.com/metapilot/metapilot/operators/internal/agentpod"
	"github.com/metapilot/metapilot/operators/internal/etcdset"
	"github.com/metapilot/metapilot/operators/internal/podspec"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/podstate"
	"github.com/metapilot/metapilot/operators/tenantcluster/plan"
)

// ReadPod summarizes a pod's status, with the given component as its main container.
func ReadPod(p *corev1.Pod, component string) plan.Pod {
	pod := plan.Pod{
		Name: p.Name, Component: component, UID: string(p.UID), Hash: p.Annotations[plan.HashAnnotation],
		Terminating: !p.DeletionTimestamp.IsZero(), Since: p.CreationTimestamp.Time,
		Finished:    nodefit.IsFinished(p),
		EtcdServers: plan.CountEtcdServers(p.Spec),
		Guarded:     p.Annotations[drainapi.GuardAnnotation] != "", Surge: p.Annotations[drainapi.SurgeAnnotation] != "",
		StartsEmpty: slices.ContainsFunc(p.Spec.Containers, func(c corev1.Container) bool {
			return slices.Contains(c.Args, "--initial-cluster-state=new")
		}),
	}
	detail := readConditions(&pod, p)
	own := podresize.Status(p, component)
	status := relevantContainer(p, own)
	if status != nil {
		detail = cmp.Or(readContainer(&pod, status), detail)
	}
	if own != nil {
		pod.Running = own.State.Running != nil
		pod.Started = own.Started != nil && *own.Started
		pod.Completed = own.State.Terminated != nil && own.State.Terminated.ExitCode == 0
	}
	if own == nil || status.Name == own.Name {
		pod.Why = whyNotReady(pod, agentpod.Truncate(detail))
	} else {
		pod.Why = whySidecarNotReady(pod, status, own.Ready, agentpod.Truncate(detail))
	}
	return pod
}

// readConditions copies readiness and scheduling into the pod, and returns a message about what it waits for.
func readConditions(pod *plan.Pod, p *corev1.Pod) string {
	detail := p.Status.Message
	if podstate.OnLostNode(p) {
		detail = "its node " + p.Spec.NodeName + " is not Ready"
	}
	for _, c := range p.Status.Conditions {
		switch {
		case c.Type == corev1.PodReady:
			pod.Ready, pod.Since = c.Status == corev1.ConditionTrue, c.LastTransitionTime.Time
			if c.Reason == "ReadinessGatesNotReady" { // The kubelet's message names the gates.
				detail = c.Message
			}
		case c.Type == corev1.PodScheduled && c.Status == corev1.ConditionFalse:
			pod.Waiting, detail = c.Reason, c.Message
		}
	}
	return detail
}

func whySidecarNotReady(pod plan.Pod, sidecar *corev1.ContainerStatus, componentReady bool, detail string) string {
	pod.Running = sidecar.State.Running != nil
	why := "container " + sidecar.Name + ": " + whyNotReady(pod, detail)
	if componentReady && (pod.Running || pod.Restarts > 0) {
		why += " (see its logs; if it lacks memory, a ClusterScaler or metapilot override raises its limit)"
	}
	return why
}

// relevantContainer is the component's own, unless another one keeps the pod from starting or from being ready.
func relevantContainer(p *corev1.Pod, own *corev1.ContainerStatus) *corev1.ContainerStatus {
	if own != nil && own.RestartCount > 0 && !own.Ready { // Its crashes may be why the sidecars fail.
		return own
	}
	for _, c := range slices.Concat(p.Status.InitContainerStatuses, p.Status.ContainerStatuses) {
		if failsToStart(p, c) {
			return &c
		}
	}
	if own != nil && own.Ready {
		for _, c := range slices.Concat(p.Status.ContainerStatuses, p.Status.InitContainerStatuses) {
			if !c.Ready {
				return &c
			}
		}
	}
	return own
}

// failsToStart is also true for a sidecar between two back-offs, while the other containers wait for it.
func failsToStart(p *corev1.Pod, c corev1.ContainerStatus) bool {
	if w := c.State.Waiting; w != nil {
		return w.Reason != "PodInitializing" && w.Reason != "ContainerCreating"
	}
	return c.RestartCount > 0 && !c.Ready && p.Status.Phase == corev1.PodPending
}

// readContainer copies a container's state into the pod, and returns the kubelet's message about it.
func readContainer(pod *plan.Pod, status *corev1.ContainerStatus) string {
	pod.Restarts = status.RestartCount
	if end := cmp.Or(status.State.Terminated, status.LastTerminationState.Terminated); end != nil {
		pod.LastExit = plan.Exit{Reason: end.Reason, Code: end.ExitCode, StartedAt: end.StartedAt.Time}
		if end.StartedAt.Unix() <= 0 { // the runtime could not start it
			pod.LastExit.StartedAt = end.FinishedAt.Time
		}
		if end.Reason != "OOMKilled" { // the log says nothing about an OOM kill
			pod.LastExit.Message = etcdset.ErrorLine(end.Message)
		}
	}
	if waiting := status.State.Waiting; waiting != nil {
		pod.Waiting = waiting.Reason
		return waiting.Message
	}
	return ""
}

func whyNotReady(pod plan.Pod, detail string) string {
	exited := pod.LastExit.Reason != ""
	switch {
	case exited && pod.Waiting == "CrashLoopBackOff":
		return pod.Waiting + " after " + pod.LastExit.String()
	case pod.Waiting != "" || detail != "":
		return strings.Trim(pod.Waiting+": "+strings.TrimSuffix(detail, "."), ": ")
	case exited && (!pod.Running || !pod.LastExit.StartedAt.Before(pod.Since)):
		return "restarting after " + pod.LastExit.String()
	case pod.Running:
		return "running, but its probes do not pass yet"
	}
	return "starting"
}

// Container returns the zero value if the pod has no container of that name.
func Container(pod *corev1.PodSpec, name string) corev1.Container {
	return *cmp.Or(podspec.FindContainer(pod.Containers, name), &corev1.Container{})
}

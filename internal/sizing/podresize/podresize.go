// Package podresize brings running pods to a given size, in place or by replacing them, and determines at which memory
// limit a container was killed. It encodes the behavior of the resize subresource in Kubernetes 1.36.
package podresize

import (
	"slices"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
)

// Annotation records a pod's last resize as JSON. It is written after the resize: written first, it would trigger a
// kubelet sync that delays the resize by up to a second.
const Annotation = "metapilot.io/resized"

// annotationOf returns the key of a container's resize record: Annotation, plus its name if the pod has several.
func annotationOf(pod *corev1.Pod, container string) string {
	if len(resizableContainers(pod)) <= 1 {
		return Annotation
	}
	return containerKey(Annotation+".", container)
}

// containerKey appends a container's name to an annotation prefix, shortened to keep the name part within 63 bytes.
func containerKey(prefix, container string) string {
	_, name, _ := strings.Cut(prefix, "/")
	return prefix + container[max(0, len(container)+len(name)-63):]
}

const oomKilled, backOff = "OOMKilled", "CrashLoopBackOff"

// Kill is one OOM kill.
type Kill struct {
	Container string // container ID
	At        time.Time
	Limit     int64 // bytes
}

// Kills returns the OOM kills that a container's status still shows, oldest first.
func Kills(pod *corev1.Pod, container string) (kills []Kill) {
	status := Status(pod, container)
	if status == nil {
		return nil
	}
	for _, terminated := range []*corev1.ContainerStateTerminated{status.LastTerminationState.Terminated, status.State.Terminated} {
		if terminated != nil && terminated.Reason == oomKilled {
			kills = append(kills, Kill{terminated.ContainerID, terminated.FinishedAt.Time, LimitAt(pod, container, terminated)})
		}
	}
	return kills
}

// LimitAt returns the memory limit that a container had when it terminated.
//
// A resize counts only after a running container was seen with it. Nothing else is evidence: for a container that does
// not run, the kubelet reports the allocated resources and ends the resize (convertToAPIContainerStatuses,
// computePodResizeAction), a busy node reports an exit seconds late, and a container that starts during a resize may
// run in a pod cgroup with the old limit. In doubt, the lower of the two limits is returned.
func LimitAt(pod *corev1.Pod, container string, terminated *corev1.ContainerStateTerminated) int64 {
	last := lastResize(pod, container)
	switch {
	case last == nil:
		return actualLimit(pod, container)
	case terminated.ContainerID == last.LastExitID:
		return last.LastExitLimit
	case terminated.FinishedAt.Time.Before(last.At.Truncate(time.Second)):
		return last.From
	case !last.inEffectAt(terminated.FinishedAt.Time):
		return lowerLimit(lowerLimit(last.From, last.To), specLimit(pod, container))
	case last.To != specLimit(pod, container):
		return actualLimit(pod, container) // it was resized a moment ago, or by somebody else
	}
	return last.To
}

// lowerLimit treats zero as no limit.
func lowerLimit(a, b int64) int64 {
	if a == 0 || b == 0 {
		return max(a, b)
	}
	return min(a, b)
}

// actualLimit returns the memory limit that the kubelet reports, or else that in the spec.
func actualLimit(pod *corev1.Pod, container string) int64 {
	if status := Status(pod, container); status != nil && status.Resources != nil {
		return status.Resources.Limits.Memory().Value()
	}
	return specLimit(pod, container)
}

func specLimit(pod *corev1.Pod, container string) int64 {
	if c := Container(pod, container); c != nil {
		return c.Resources.Limits.Memory().Value()
	}
	return 0
}

// Container returns the pod's container or native sidecar with a name, or nil.
func Container(pod *corev1.Pod, name string) *corev1.Container {
	for i := range pod.Spec.Containers {
		if pod.Spec.Containers[i].Name == name {
			return &pod.Spec.Containers[i]
		}
	}
	return sidecar(pod, name)
}

// sidecar returns the init container of that name if it runs for the pod's whole life.
func sidecar(pod *corev1.Pod, name string) *corev1.Container {
	for i := range pod.Spec.InitContainers {
		c := &pod.Spec.InitContainers[i]
		if c.Name == name && c.RestartPolicy != nil && *c.RestartPolicy == corev1.ContainerRestartPolicyAlways {
			return c
		}
	}
	return nil
}

// resizableContainers names the pod's containers and native sidecars.
func resizableContainers(pod *corev1.Pod) (names []string) {
	for _, list := range [...][]corev1.Container{pod.Spec.Containers, pod.Spec.InitContainers} {
		for i := range list {
			if Container(pod, list[i].Name) != nil {
				names = append(names, list[i].Name)
			}
		}
	}
	return names
}

// ResizesOthers reports whether the pod's resize conditions are about other containers than this one.
func ResizesOthers(pod *corev1.Pod, container string) bool {
	isResizing := func(name string) bool {
		c, status := Container(pod, name), Status(pod, name)
		return c != nil && status != nil && status.Resources != nil && !equalRequirements(*status.Resources, c.Resources)
	}
	return !isResizing(container) && slices.ContainsFunc(resizableContainers(pod), isResizing)
}

// Status returns the status of a container, or nil if the kubelet has not reported it.
func Status(pod *corev1.Pod, container string) *corev1.ContainerStatus {
	statuses := pod.Status.ContainerStatuses
	if sidecar(pod, container) != nil {
		statuses = pod.Status.InitContainerStatuses
	}
	for i := range statuses {
		if statuses[i].Name == container {
			return &statuses[i]
		}
	}
	return nil
}

// Package podresize knows how a pod that lives gets another size, and at which limit one was killed.
//
// It owns the rules about pods/resize that Kubernetes 1.36 asks for, and the annotation that remembers when a pod was resized. It never decides
// about sizes.
package podresize

import (
	"encoding/json"
	"slices"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
)

// Annotation on a pod tells of its last resize, in JSON. It is written just after the resize: an annotation that is written just before it costs up
// to a second, for the kubelet then looks at the pod for the annotation, and does not look again for the resize before its next look at all pods.
const Annotation = "metapilot.io/resized"

// annotationOf is Annotation in a pod with one container. In other pods each container has its own.
func annotationOf(pod *corev1.Pod, container string) string {
	if len(resizableContainers(pod)) <= 1 {
		return Annotation
	}
	return containerKey(Annotation+".", container)
}

// containerKey keeps an annotation's name within 63 characters, which a container's name alone may have.
func containerKey(prefix, container string) string {
	_, name, _ := strings.Cut(prefix, "/")
	return prefix + container[max(0, len(container)+len(name)-63):]
}

const oomKilled, backOff = "OOMKilled", "CrashLoopBackOff"

// Kill is one container killed for want of memory.
type Kill struct {
	Container string // its id
	At        time.Time
	Limit     int64 // bytes
}

// Kills are those that the pod's status still tells of, oldest first.
func Kills(pod *corev1.Pod, container string) (kills []Kill) {
	status := Status(pod, container)
	if status == nil {
		return nil
	}
	for _, end := range []*corev1.ContainerStateTerminated{status.LastTerminationState.Terminated, status.State.Terminated} {
		if end != nil && end.Reason == oomKilled {
			kills = append(kills, Kill{end.ContainerID, end.FinishedAt.Time, LimitAt(pod, container, end)})
		}
	}
	return kills
}

// LimitAt is the memory limit that a container had when it ended.
//
// A resize counts only once a running container was seen with it. Nothing else is evidence: for a container that does
// not run, the kubelet reports the allocated resources and ends the resize (convertToAPIContainerStatuses,
// computePodResizeAction), a busy node reports an exit seconds late, and a container that starts during a resize may
// run in a pod cgroup with the old limit. In doubt, the lower of the two limits is returned.
func LimitAt(pod *corev1.Pod, container string, end *corev1.ContainerStateTerminated) int64 {
	last := remembered(pod, container)
	switch {
	case last == nil:
		return actual(pod, container)
	case end.ContainerID == last.Ended:
		return last.EndedAt
	case end.FinishedAt.Time.Before(last.At.Truncate(time.Second)):
		return last.From
	case !last.appliesTo(end):
		return lowerLimit(last.From, last.To)
	case last.To != limit(pod, container):
		return actual(pod, container) // it was resized a moment ago, or by somebody else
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

// actual is the memory limit that the kubelet tells of, or else the one that the pod asks for.
func actual(pod *corev1.Pod, container string) int64 {
	if status := Status(pod, container); status != nil && status.Resources != nil {
		return status.Resources.Limits.Memory().Value()
	}
	return limit(pod, container)
}

func limit(pod *corev1.Pod, container string) int64 {
	if c := Container(pod, container); c != nil {
		return c.Resources.Limits.Memory().Value()
	}
	return 0
}

// Container is the pod's container or native sidecar of the name; nil if it has none.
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
	behind := func(name string) bool {
		c, status := Container(pod, name), Status(pod, name)
		return c != nil && status != nil && status.Resources != nil && !same(*status.Resources, c.Resources)
	}
	return !behind(container) && slices.ContainsFunc(resizableContainers(pod), behind)
}

// Finished reports whether the pod has ended for good, for example by eviction. It serves nothing and holds no quota.
func Finished(pod *corev1.Pod) bool {
	return pod.Status.Phase == corev1.PodSucceeded || pod.Status.Phase == corev1.PodFailed
}

// Status of the pod's container; nil before the kubelet has told.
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

// note of the last resize.
type note struct {
	At      time.Time `json:"at"`
	From    int64     `json:"from"`              // bytes of the memory limit before
	To      int64     `json:"to"`                // and after
	Asked   int64     `json:"asked,omitempty"`   // generation of the pod from which on it has the new size
	Ended   string    `json:"ended,omitempty"`   // id of the container that had ended last by then
	EndedAt int64     `json:"endedAt,omitempty"` // bytes of the memory limit that it had
	Settled bool      `json:"settled,omitempty"` // the kubelet has said of a running container that it has the new size

	// Running and Started are the ID and the start time of that container. Notes of earlier releases lack them.
	Running string    `json:"running,omitempty"`
	Started time.Time `json:"started,omitzero"`
}

// appliesTo reports whether a container that has ended is the one that was seen with the new size, or a later one.
func (n *note) appliesTo(end *corev1.ContainerStateTerminated) bool {
	return n.Settled && (end.ContainerID == n.Running || end.FinishedAt.After(n.Started))
}

// settle records that the running container has the new size.
func (n *note) settle(status *corev1.ContainerStatus) {
	n.Settled = true
	if status != nil && status.State.Running != nil {
		n.Running, n.Started = status.ContainerID, status.State.Running.StartedAt.UTC()
	}
}

// remembered is the container's note; nil if it has none, or one that nobody can read. Earlier releases wrote one note
// for the whole pod, which belongs to the container that has its limit.
func remembered(pod *corev1.Pod, container string) *note {
	if raw, found := pod.Annotations[annotationOf(pod, container)]; found {
		return parseNote(raw)
	}
	if n := parseNote(pod.Annotations[Annotation]); n != nil && (n.To == 0 || n.To == limit(pod, container)) {
		return n
	}
	return nil
}

func parseNote(raw string) *note {
	var n note
	if raw == "" || json.Unmarshal([]byte(raw), &n) != nil || n.At.IsZero() {
		return nil
	}
	return &n
}

func (n note) String() string {
	raw, err := json.Marshal(n)
	if err != nil {
		panic(err) // the type is ours
	}
	return string(raw)
}

// remember is the note for a resize to a memory limit now. One that had not settled, or of which no note came, has left the limit from before it in
// doubt.
func remember(pod *corev1.Pod, container string, to int64, now time.Time) note {
	n := note{At: now.UTC(), From: limit(pod, container), To: to}
	switch last := remembered(pod, container); {
	case last == nil:
	case !last.Settled:
		n.From = last.From
	case last.To > 0:
		n.From = last.To
	}
	if status := Status(pod, container); status != nil {
		for _, end := range []*corev1.ContainerStateTerminated{status.LastTerminationState.Terminated, status.State.Terminated} {
			if end != nil {
				n.Ended, n.EndedAt = end.ContainerID, LimitAt(pod, container, end)
			}
		}
	}
	return n
}

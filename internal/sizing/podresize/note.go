package podresize

import (
	"encoding/json"
	"time"

	corev1 "k8s.io/api/core/v1"
)

// resizeNote is the value of Annotation.
type resizeNote struct {
	At            time.Time `json:"at"`
	From          int64     `json:"from"`              // memory limit before the resize
	To            int64     `json:"to"`                // memory limit after it
	Generation    int64     `json:"asked,omitempty"`   // first pod generation with the new size
	LastExitID    string    `json:"ended,omitempty"`   // the last container that exited before the resize
	LastExitLimit int64     `json:"endedAt,omitempty"` // its memory limit
	Settled       bool      `json:"settled,omitempty"` // a running container was reported with the new size

	// Running and Started are the ID and the start time of that container. Notes of earlier releases lack them.
	Running string    `json:"running,omitempty"`
	Started time.Time `json:"started,omitzero"`
}

// appliesTo reports whether a container that has ended is the one that was seen with the new size, or a later one.
func (n *resizeNote) appliesTo(end *corev1.ContainerStateTerminated) bool {
	return n.Settled && (end.ContainerID == n.Running || end.FinishedAt.After(n.Started))
}

// settle records that the running container has the new size.
func (n *resizeNote) settle(status *corev1.ContainerStatus) {
	n.Settled = true
	if status != nil && status.State.Running != nil {
		n.Running, n.Started = status.ContainerID, status.State.Running.StartedAt.UTC()
	}
}

// lastResize returns the container's note, or nil if it is missing or invalid. Earlier releases wrote one note for the
// whole pod, which belongs to the container that has its limit.
func lastResize(pod *corev1.Pod, container string) *resizeNote {
	if raw, found := pod.Annotations[annotationOf(pod, container)]; found {
		return parseNote(raw)
	}
	if n := parseNote(pod.Annotations[Annotation]); n != nil && (n.To == 0 || n.To == specLimit(pod, container)) {
		return n
	}
	return nil
}

func parseNote(raw string) *resizeNote {
	var n resizeNote
	if raw == "" || json.Unmarshal([]byte(raw), &n) != nil || n.At.IsZero() {
		return nil
	}
	return &n
}

func (n resizeNote) String() string {
	raw, err := json.Marshal(n)
	if err != nil {
		panic(err) // all fields can be marshaled
	}
	return string(raw)
}

// newResizeNote describes a resize to a memory limit. From is the last limit that is known to have been in effect.
func newResizeNote(pod *corev1.Pod, container string, to int64, now time.Time) resizeNote {
	n := resizeNote{At: now.UTC(), From: specLimit(pod, container), To: to}
	switch last := lastResize(pod, container); {
	case last == nil:
	case !last.Settled:
		n.From = last.From
	case last.To > 0:
		n.From = last.To
	}
	if status := Status(pod, container); status != nil {
		for _, end := range []*corev1.ContainerStateTerminated{status.LastTerminationState.Terminated, status.State.Terminated} {
			if end != nil {
				n.LastExitID, n.LastExitLimit = end.ContainerID, LimitAt(pod, container, end)
			}
		}
	}
	return n
}

package podresize

import (
	"encoding/json"
	"time"

	corev1 "k8s.io/api/core/v1"
)

// resizeRecord is a pod annotation about a container's last resize. It tells at which memory limit an OOM kill happened.
type resizeRecord struct {
	At            time.Time `json:"at"`
	From          int64     `json:"from"`              // memory limit before the resize
	To            int64     `json:"to"`                // memory limit after it
	Generation    int64     `json:"asked,omitempty"`   // first pod generation with the new size
	LastExitID    string    `json:"ended,omitempty"`   // the last container that exited before the resize
	LastExitLimit int64     `json:"endedAt,omitempty"` // its memory limit
	Settled       bool      `json:"settled,omitempty"` // a running container was reported with the new size

	// SettledAt is when that report was seen. Earlier releases stored the container's start time here, or nothing.
	SettledAt time.Time `json:"started,omitzero"`
}

// inEffectAt reports whether a container that ran until t had the new size. One that was reported as running may have
// been dead already: containerd accepts a resize for an exited process, and reports the exit afterwards.
func (r *resizeRecord) inEffectAt(t time.Time) bool {
	return r.Settled && t.After(r.SettledAt.Add(time.Second)) // A killed process needs time to exit.
}

// lastResize returns the container's record, or nil if it is missing or invalid. Earlier releases wrote one record for
// the whole pod, which belongs to the container whose memory limit it names.
func lastResize(pod *corev1.Pod, container string) *resizeRecord {
	if raw, found := pod.Annotations[annotationOf(pod, container)]; found {
		return parseResizeRecord(raw)
	}
	if r := parseResizeRecord(pod.Annotations[Annotation]); r != nil && (r.To == 0 || r.To == specLimit(pod, container)) {
		return r
	}
	return nil
}

func parseResizeRecord(raw string) *resizeRecord {
	var r resizeRecord
	if raw == "" || json.Unmarshal([]byte(raw), &r) != nil || r.At.IsZero() {
		return nil
	}
	return &r
}

func (r resizeRecord) String() string {
	raw, err := json.Marshal(r)
	if err != nil {
		panic(err) // all fields can be marshaled
	}
	return string(raw)
}

// newResizeRecord describes a resize to a memory limit. From is the last limit that is known to have been in effect.
func newResizeRecord(pod *corev1.Pod, container string, to int64, now time.Time) resizeRecord {
	r := resizeRecord{At: now.UTC(), From: actualLimit(pod, container), To: to}
	switch last := lastResize(pod, container); {
	case last == nil:
	case !last.inEffectAt(now):
		r.From = lowerLimit(last.From, last.To)
	case last.To > 0:
		r.From = last.To
	}
	r.From = lowerLimit(r.From, specLimit(pod, container)) // Another controller or a user may have lowered the limit since.
	if status := Status(pod, container); status != nil {
		for _, end := range []*corev1.ContainerStateTerminated{status.LastTerminationState.Terminated, status.State.Terminated} {
			if end != nil {
				r.LastExitID, r.LastExitLimit = end.ContainerID, LimitAt(pod, container, end)
			}
		}
	}
	return r
}

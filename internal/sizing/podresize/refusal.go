package podresize

import (
	"context"
	"encoding/json"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"
)

// RetryRefusedAfter is how long a refused size is not requested again. Quotas and policies can change.
const RetryRefusedAfter = 30 * time.Second

const (
	// refusalPrefix plus a container's name is the annotation that holds the container's last refusal, as JSON.
	refusalPrefix = "metapilot.io/resize-refused."
	// refusedAnnotation ("<size key>;<message>") is the form of earlier releases, for a size that exceeds the node.
	refusedAnnotation = "metapilot.io/resize-refused"
)

type refusalKind string

const (
	resizeRefused      refusalKind = "Resize"
	replacementRefused refusalKind = "Replacement"
	// notResizable stops further attempts in place, but is no reason to give up the size.
	notResizable refusalKind = "NotResizable"
)

// Refusal records that admission rejected or changed a container's size. It is stored in an annotation of the pod.
type Refusal struct {
	Kind    refusalKind `json:"kind"`
	Size    string      `json:"size"` // sizeKey of the completed size
	Message string      `json:"message"`
	At      time.Time   `json:"at"`
}

func newRefusal(kind refusalKind, size corev1.ResourceRequirements, message string, now time.Time) *Refusal {
	return &Refusal{Kind: kind, Size: sizeKey(size), Message: message, At: now.UTC()}
}

// blocks reports whether the refusal rules out a step. A pod that may not be resized may still be replaced.
func (r *Refusal) blocks(step Step) bool {
	if r.Kind == replacementRefused {
		return step == Recreate
	}
	return step == InPlace || step == Recreate && ExceedsNode(r.Message)
}

func (r *Refusal) reason() string {
	switch {
	case r.Kind == notResizable:
		return r.Message + "; the new size applies when the pod is replaced"
	case ExceedsNode(r.Message):
		return "the new size does not fit on the node: " + r.Message
	}
	return "admission rejected the new size: " + r.Message
}

// reported returns the message for callers, or "" if r is nil or only rules out an in-place resize.
func (r *Refusal) reported() string {
	if r == nil || r.Kind == notResizable {
		return ""
	}
	return r.Message
}

// retryIn is the time until the next attempt; zero or less when it is due.
func (r *Refusal) retryIn(now time.Time) time.Duration {
	return r.At.Add(RetryRefusedAfter).Sub(now)
}

// Refused returns the recorded reason why admission rejected this size for the container or its replacement, or "".
func Refused(pod *corev1.Pod, container string, size corev1.ResourceRequirements) string {
	if len(pod.Annotations) == 0 {
		return ""
	}
	return refusalOf(pod, container, size).reported()
}

// RefuseReplacement records on the pod that admission would refuse a replacement of the size. It writes nothing while
// a recent refusal of that size is there.
func RefuseReplacement(
	ctx context.Context, c client.Client, pod *corev1.Pod, r Replacement, message string, now time.Time,
) error {
	last := refusalOf(pod, r.Container, r.Size)
	if last != nil && last.blocks(Recreate) && last.retryIn(now) > 0 {
		return nil
	}
	size := Complete(r.Size, pod, r.Container)
	return client.IgnoreNotFound(recordRefusal(ctx, c, pod, r.Container, newRefusal(replacementRefused, size, message, now)))
}

// refusalOf returns the recorded refusal of this size; nil if there is none.
func refusalOf(pod *corev1.Pod, container string, size corev1.ResourceRequirements) *Refusal {
	r := recordedRefusal(pod, container)
	if key, message, found := strings.Cut(pod.Annotations[refusedAnnotation], ";"); r == nil && found {
		r = &Refusal{Kind: resizeRefused, Size: key, Message: message}
	}
	if r == nil || r.Size != sizeKey(Complete(size, pod, container)) {
		return nil
	}
	return r
}

// recordedRefusal returns the container's last refusal, of whatever size.
func recordedRefusal(pod *corev1.Pod, container string) *Refusal {
	raw, found := pod.Annotations[refusalKey(container)]
	var r Refusal
	if !found || json.Unmarshal([]byte(raw), &r) != nil {
		return nil
	}
	return &r
}

// recordRefusal writes the container's refusal, or removes it if r is nil.
func recordRefusal(ctx context.Context, c client.Client, pod *corev1.Pod, container string, r *Refusal) error {
	if r == nil {
		if recordedRefusal(pod, container) == nil {
			return nil
		}
		return annotate(ctx, c, pod, refusalKey(container), nil)
	}
	raw, err := json.Marshal(r)
	if err != nil {
		return err
	}
	return annotate(ctx, c, pod, refusalKey(container), string(raw))
}

func refusalKey(container string) string { return containerKey(refusalPrefix, container) }

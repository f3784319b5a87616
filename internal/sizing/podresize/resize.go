package podresize

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/apimachinery/pkg/util/wait"
	"k8s.io/client-go/util/retry"
	"sigs.k8s.io/controller-runtime/pkg/client"
)

// Resize resizes a container in place, records that in Annotation, and returns the pod's new generation. Amounts that
// size leaves unset stay unchanged. If admission refuses or overrides the size, that is recorded on the pod (see
// Refused) and returned as a refusal, not as an error.
func Resize(
	ctx context.Context, c client.Client, pod *corev1.Pod, container string, size corev1.ResourceRequirements, now time.Time,
) (int64, *Refusal, error) {
	size = Complete(size, pod, container)
	target, err := patchResize(ctx, c, pod, container, size)
	if message := refusalMessage(err); message != "" {
		r := newRefusal(resizeKind(message), size, message, now)
		return 0, r, recordRefusal(ctx, c, pod, container, r)
	} else if err != nil {
		return 0, nil, fmt.Errorf("resizing pod %s/%s: %w", pod.Namespace, pod.Name, err)
	}
	generation, granted := target.Generation, size
	if admitted := Container(target, container); admitted != nil {
		granted = *admitted.Resources.DeepCopy()
	}
	// If admission turned the resize into a no-op, writing a record would only trigger another attempt.
	if generation == 0 || generation != pod.Generation {
		record := newResizeRecord(pod, container, granted.Limits.Memory().Value(), now)
		record.Generation = generation
		err = writeResizeRecord(ctx, c, pod, annotationOf(pod, container), record)
	}
	r := overridden(specLimit(pod, container), size, granted, now)
	return generation, r, errors.Join(err, recordRefusal(ctx, c, pod, container, r))
}

// overridden returns a refusal if mutating admission changed a resize; nil if it did not. A resize that still changed
// the memory limit as requested is not reported, so that a working rescue is not rolled back.
func overridden(limitBefore int64, size, granted corev1.ResourceRequirements, now time.Time) *Refusal {
	if Matches(granted, size) {
		return nil
	}
	kind := resizeRefused
	if to := granted.Limits.Memory().Value(); to == size.Limits.Memory().Value() && to != limitBefore {
		kind = notResizable
	}
	return newRefusal(kind, size, "a mutating admission webhook or policy changes the size to "+Describe(granted), now)
}

// writeResizeRecord retries and ignores cancellation, because the record cannot be reconstructed later.
func writeResizeRecord(ctx context.Context, c client.Client, pod *corev1.Pod, key string, record resizeRecord) error {
	bounded, cancel := context.WithTimeout(context.WithoutCancel(ctx), 10*time.Second)
	defer cancel()
	var err error
	waitErr := wait.ExponentialBackoffWithContext(bounded, retry.DefaultBackoff, func(ctx context.Context) (bool, error) {
		err = annotate(ctx, c, pod, key, record.String())
		return client.IgnoreNotFound(err) == nil, nil
	})
	return cmp.Or(err, waitErr) // retry.OnError would report a timeout as success
}

// MarkSettled records that a running container has the new size, so that later kills count against the new limit.
func MarkSettled(ctx context.Context, c client.Client, pod *corev1.Pod, container string, now time.Time) error {
	last := lastResize(pod, container)
	if last == nil {
		return nil
	}
	last.Settled, last.SettledAt = true, now.UTC()
	return annotate(ctx, c, pod, annotationOf(pod, container), last.String())
}

// annotate sets an annotation, or removes it if value is nil. The UID keeps it from patching a replacement pod.
func annotate(ctx context.Context, c client.Client, pod *corev1.Pod, key string, value any) error {
	raw, err := json.Marshal(map[string]any{
		"metadata": map[string]any{"uid": pod.UID, "annotations": map[string]any{key: value}},
	})
	if err != nil {
		return err
	}
	if err := c.Patch(ctx, reference(pod), client.RawPatch(types.MergePatchType, raw)); err != nil {
		return fmt.Errorf("annotating pod %s/%s: %w", pod.Namespace, pod.Name, err)
	}
	return nil
}

func patchResize(
	ctx context.Context, c client.Client, pod *corev1.Pod, container string, size corev1.ResourceRequirements,
) (*corev1.Pod, error) {
	list := "containers"
	if sidecar(pod, container) != nil {
		list = "initContainers"
	}
	raw, err := json.Marshal(map[string]any{
		"metadata": map[string]any{"uid": pod.UID},
		"spec":     map[string]any{list: []any{map[string]any{"name": container, "resources": size}}},
	})
	if err != nil {
		return nil, err
	}
	resized := reference(pod)
	return resized, c.SubResource("resize").Patch(ctx, resized, client.RawPatch(types.StrategicMergePatchType, raw))
}

// reference returns an object to patch, so that the response does not overwrite a cached pod.
func reference(pod *corev1.Pod) *corev1.Pod {
	return &corev1.Pod{Namespace: pod.Namespace, Name: pod.Name}
}

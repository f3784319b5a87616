package podresize

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/apimachinery/pkg/util/wait"
	"k8s.io/client-go/util/retry"
	"sigs.k8s.io/controller-runtime/pkg/client"
)

// Resize gives a container another size in place, notes it, and returns the pod's generation from which on it has it. What is not named in the size stays.
// A size that admission refuses or overrides is recorded on the pod (see Refused) and is no error.
func Resize(ctx context.Context, c client.Client, pod *corev1.Pod, container string, size corev1.ResourceRequirements, now time.Time) (int64, error) {
	generation, _, err := resize(ctx, c, pod, container, size, now)
	return generation, err
}

// resize also returns the refusal that it recorded, if any.
func resize(
	ctx context.Context, c client.Client, pod *corev1.Pod, container string, size corev1.ResourceRequirements, now time.Time,
) (int64, *refusal, error) {
	size = Complete(size, pod, container)
	target := &corev1.Pod{ObjectMeta: metav1.ObjectMeta{Namespace: pod.Namespace, Name: pod.Name}}
	err := patch(resizePatch(pod, container, size), func(raw []byte) error {
		return c.SubResource("resize").Patch(ctx, target, client.RawPatch(types.StrategicMergePatchType, raw))
	})
	if message := refusalMessage(err); message != "" {
		r := newRefusal(resizeKind(message), size, message, now)
		return 0, r, record(ctx, c, pod, container, r)
	} else if err != nil {
		return 0, nil, fmt.Errorf("resizing pod %s/%s: %w", pod.Namespace, pod.Name, err)
	}
	generation, granted := target.Generation, size
	if admitted := Container(target, container); admitted != nil {
		granted = *admitted.Resources.DeepCopy()
	}
	// If the API server has made of it what there was, to note it would be a change to try again for.
	if generation == 0 || generation != pod.Generation {
		n := remember(pod, container, granted.Limits.Memory().Value(), now)
		n.Asked = generation
		err = keep(ctx, c, pod, target, annotationOf(pod, container), n)
	}
	r := overridden(limit(pod, container), size, granted, now)
	return generation, r, errors.Join(err, record(ctx, c, pod, container, r))
}

func resizePatch(pod *corev1.Pod, container string, size corev1.ResourceRequirements) map[string]any {
	list := "containers"
	if sidecar(pod, container) != nil {
		list = "initContainers"
	}
	return map[string]any{
		"metadata": map[string]any{"uid": pod.UID},
		"spec":     map[string]any{list: []any{map[string]any{"name": container, "resources": size}}},
	}
}

// overridden returns a refusal if mutating admission changed a resize; nil if it did not. A resize that still changed
// the memory limit as requested is not reported, so that a working rescue is not rolled back.
func overridden(limitBefore int64, size, granted corev1.ResourceRequirements, now time.Time) *refusal {
	if Matches(granted, size) {
		return nil
	}
	kind := resizeRefused
	if to := granted.Limits.Memory().Value(); to == size.Limits.Memory().Value() && to != limitBefore {
		kind = notResizable
	}
	return newRefusal(kind, size, "a mutating admission webhook or policy changes the size to "+Describe(granted), now)
}

// keep writes the note of a resize that was made, also when the caller is being ended: nobody could make up for it.
func keep(ctx context.Context, c client.Client, pod, target *corev1.Pod, key string, n note) error {
	bounded, cancel := context.WithTimeout(context.WithoutCancel(ctx), 10*time.Second)
	defer cancel()
	var err error
	end := wait.ExponentialBackoffWithContext(bounded, retry.DefaultBackoff, func(ctx context.Context) (bool, error) {
		err = annotate(ctx, c, pod, target, key, n.String())
		return client.IgnoreNotFound(err) == nil, nil
	})
	return cmp.Or(err, end) // retry.OnError takes the end of a context for success
}

// Remembered notes that a running container has the size: whatever is killed from now on is killed at the new limit.
func Remembered(ctx context.Context, c client.Client, pod *corev1.Pod, container string) error {
	last := remembered(pod, container)
	if last == nil {
		return nil
	}
	last.settle(Status(pod, container))
	target := &corev1.Pod{ObjectMeta: metav1.ObjectMeta{Namespace: pod.Namespace, Name: pod.Name}}
	return annotate(ctx, c, pod, target, annotationOf(pod, container), last.String())
}

// annotate writes an annotation of the pod that was seen, not of one that has come in its place.
func annotate(ctx context.Context, c client.Client, pod, target *corev1.Pod, key string, value any) error {
	note := map[string]any{"metadata": map[string]any{"uid": pod.UID, "annotations": map[string]any{key: value}}}
	if err := patch(note, func(raw []byte) error {
		return c.Patch(ctx, target, client.RawPatch(types.MergePatchType, raw))
	}); err != nil {
		return fmt.Errorf("annotating pod %s/%s: %w", pod.Namespace, pod.Name, err)
	}
	return nil
}

func patch(content map[string]any, send func([]byte) error) error {
	raw, err := json.Marshal(content)
	if err != nil {
		return err
	}
	return send(raw)
}

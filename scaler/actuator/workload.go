package actuator

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/utils/clock"
	"k8s.io/utils/ptr"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/controller/disruption"
	"github.com/metapilot/metapilot/internal/sizing/podresize"
)

// Workload writes the size of a plain Deployment or StatefulSet.
type Workload struct {
	Client client.Client
	Clock  clock.PassiveClock
	// Rescue allows Resize to shorten the grace period of a pod that hangs at its old memory limit.
	Rescue bool
	// BoostedFrom is the template's CPU request while Resize gives the pods a larger one. A boost replaces no pod.
	BoostedFrom *resource.Quantity
	// PodsOnly is set if new pods get their size at admission, because another operator owns the template.
	PodsOnly bool
	// Disrupted, if set, is shared by the containers of a workload, so that only one of them has a pod deleted.
	Disrupted *bool
}

// Apply writes the size into the pod template and returns the new generation. The workload's controller then replaces
// the pods by its own strategy; Resize updates the pods that are running in the meantime.
//
// It uses a strategic merge patch. Server-side apply would make the scaler an owner of the container's list item, and
// users could then no longer rename or remove the container with their own apply.
func (a Workload) Apply(ctx context.Context, workload client.Object, container string, size v1alpha1.Resources) (int64, error) {
	written, err := a.patch(ctx, workload, container, size)
	if apierrors.IsForbidden(err) && refusal(err) == "" {
		err = fmt.Errorf("%w; bind the ClusterRole metapilot:cluster-scaler-workloads to the cluster-scaler in this namespace", err)
	}
	if err != nil {
		return 0, fmt.Errorf("writing the size of %s %s: %w", podresize.Kind(workload), client.ObjectKeyFromObject(workload), err)
	}
	return written.GetGeneration(), nil
}

// patch sets a container's resources in the template, and returns the workload as the API server stores it.
func (a Workload) patch(
	ctx context.Context, workload client.Object, container string, size v1alpha1.Resources, options ...client.PatchOption,
) (client.Object, error) {
	list := "containers"
	if slices.ContainsFunc(Template(workload).Spec.InitContainers, func(c corev1.Container) bool { return c.Name == container }) {
		list = "initContainers"
	}
	raw, err := json.Marshal(map[string]any{
		"metadata": map[string]any{"uid": workload.GetUID()},
		"spec": map[string]any{"template": map[string]any{"spec": map[string]any{
			list: []any{map[string]any{"name": container, "resources": Requirements(size)}},
		}}},
	})
	if err != nil {
		return nil, err
	}
	written := reference(workload)
	options = append(options, client.FieldOwner(Owner))
	return written, a.Client.Patch(ctx, written, client.RawPatch(types.StrategicMergePatchType, raw), options...)
}

// Resize gives existing pods the size that new pods have been getting since the given time. It resizes them in place if
// possible. Otherwise it deletes one pod at a time, if the others can spare it and its replacement would be admitted.
// recheck is when to call it again, or zero to wait for a pod event.
func (a Workload) Resize(
	ctx context.Context, workload client.Object, container string, pods []*corev1.Pod, size v1alpha1.Resources, since time.Time,
) (recheck time.Duration, errs error) {
	next := podresize.Replacement{
		Owner: workload, Container: container, Size: Requirements(size), Since: since,
		KeepGracePeriod: !a.Rescue, SizedByAdmission: a.PodsOnly,
	}
	if a.BoostedFrom != nil {
		next.Size.Requests[corev1.ResourceCPU] = *a.BoostedFrom
	}
	now := a.Clock.Now()
	var members []disruption.Member
	for _, pod := range pods {
		progress, err := podresize.Advance(ctx, a.Client, pod, container, Requirements(size), now)
		errs = errors.Join(errs, client.IgnoreNotFound(err), podresize.Expedite(ctx, a.Client, pod, next, now))
		recheck = podresize.Sooner(recheck, progress.RequeueAfter)
		outdated := progress.Step == podresize.Recreate && replacementHelps(pod, next, now)
		members = append(members, member(workload, pod, container, outdated))
	}
	if l := workload.GetLabels(); l[v1alpha1.EtcdClusterLabel] != "" && l["app.kubernetes.io/name"] == "etcd" {
		return recheck, errs // The master-operator restarts the members of an EtcdCluster.
	}
	for range Replicas(workload) - len(members) {
		members = append(members, disruption.Member{Ending: true}) // a missing pod counts as being replaced
	}
	restart, disrupted := disruption.Next(members).Restart, cmp.Or(a.Disrupted, new(false))
	if i := slices.IndexFunc(pods, func(pod *corev1.Pod) bool { return pod.Name == restart }); i >= 0 && !*disrupted {
		deleted, err := podresize.Replace(ctx, a.Client, pods[i], next, now)
		*disrupted, errs = deleted, errors.Join(errs, err)
	}
	return recheck, errs
}

// replacementHelps reports whether a pod lacks resources that its replacement would have.
func replacementHelps(pod *corev1.Pod, next podresize.Replacement, now time.Time) bool {
	return !next.Covers(pod) && podresize.Assess(pod, next.Container, next.Size, now).Step != podresize.Done
}

// Template returns the pod template of a Deployment or StatefulSet.
func Template(workload client.Object) *corev1.PodTemplateSpec { return podresize.Template(workload) }

// reference returns an empty object of the workload's kind and name.
func reference(workload client.Object) client.Object {
	meta := metav1.ObjectMeta{Namespace: workload.GetNamespace(), Name: workload.GetName()}
	if _, ok := workload.(*appsv1.StatefulSet); ok {
		return &appsv1.StatefulSet{ObjectMeta: meta}
	}
	return &appsv1.Deployment{ObjectMeta: meta}
}

// Replicas returns the desired number of pods of a Deployment or StatefulSet.
func Replicas(workload client.Object) int {
	var n *int32
	switch w := workload.(type) {
	case *appsv1.StatefulSet:
		n = w.Spec.Replicas
	case *appsv1.Deployment:
		n = w.Spec.Replicas
	}
	return int(ptr.Deref(n, 1))
}

// member describes a pod for a rollout. An unready member of a StatefulSet that still runs may be voting in a quorum, so
// it is replaced only while all others are ready.
func member(workload client.Object, pod *corev1.Pod, container string, outdated bool) disruption.Member {
	m := disruption.Member{Name: pod.Name, Outdated: outdated, Ending: pod.DeletionTimestamp != nil}
	for _, c := range pod.Status.Conditions {
		if c.Type == corev1.PodReady {
			m.Healthy, m.Broken = c.Status == corev1.ConditionTrue, c.Status == corev1.ConditionFalse
		}
	}
	_, stateful := workload.(*appsv1.StatefulSet)
	if status := podresize.Status(pod, container); stateful && status != nil && status.State.Running != nil {
		m.Broken = false
	}
	return m
}

package profile

import (
	"slices"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/labels"
	"sigs.k8s.io/controller-runtime/pkg/cache"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/controller/shard"
)

// CacheOptions caches only the workloads that match the selector, and only the fields that the recommender reads.
func CacheOptions(selector labels.Selector) cache.Options {
	kept := cache.ByObject{Label: selector, Transform: trimWorkload}
	return cache.Options{
		DefaultTransform: cache.TransformStripManagedFields(),
		ByObject: map[client.Object]cache.ByObject{
			&v1alpha1.WorkloadProfile{}: {Transform: trimProfile},
			&corev1.Pod{}:               {Transform: trimPod}, &appsv1.Deployment{}: kept, &appsv1.StatefulSet{}: kept, &appsv1.DaemonSet{}: kept,
		},
	}
}

// ShardRules returns the rules that drop the cached objects of other shards' tenants. The default shard keeps their
// workloads, because it would otherwise claim a user's profile or VerticalPodAutoscaler that targets one of them.
func ShardRules() []shard.CacheRule {
	rules := []shard.CacheRule{{Kind: &corev1.Pod{}}, {Kind: &v1alpha1.WorkloadProfile{}}}
	for _, k := range Kinds {
		rules = append(rules, shard.CacheRule{Kind: k.empty(), ExceptDefault: true})
	}
	return rules
}

// trimProfile drops the explanatory status fields, about 500 MB for 40,000 profiles. Status writes recompute them.
func trimProfile(o any) (any, error) {
	p, ok := o.(*v1alpha1.WorkloadProfile)
	if !ok {
		return o, nil // a tombstone
	}
	p.ManagedFields = nil
	for i := range p.Status.Containers {
		for _, r := range []*v1alpha1.ResourceProfile{&p.Status.Containers[i].CPU, &p.Status.Containers[i].Memory} {
			r.Usage, r.Recent, r.Algorithms, r.Reason = nil, nil, nil, ""
		}
	}
	return p, nil
}

// trimWorkload keeps a workload's metadata and selector.
func trimWorkload(o any) (any, error) {
	switch w := o.(type) {
	case *appsv1.Deployment:
		w.Spec, w.Status, w.ManagedFields = appsv1.DeploymentSpec{Selector: w.Spec.Selector}, appsv1.DeploymentStatus{}, nil
	case *appsv1.StatefulSet:
		w.Spec, w.Status, w.ManagedFields = appsv1.StatefulSetSpec{Selector: w.Spec.Selector}, appsv1.StatefulSetStatus{}, nil
	case *appsv1.DaemonSet:
		w.Spec, w.Status, w.ManagedFields = appsv1.DaemonSetSpec{Selector: w.Spec.Selector}, appsv1.DaemonSetStatus{}, nil
	}
	return o, nil
}

// trimPod keeps the fields about resources and terminations, and lists native sidecars as regular containers.
func trimPod(o any) (any, error) {
	pod, ok := o.(*corev1.Pod)
	if !ok {
		return o, nil // a tombstone
	}
	s := &pod.Status
	kept := &corev1.Pod{
		TypeMeta: pod.TypeMeta,
		Name:     pod.Name, Namespace: pod.Namespace, UID: pod.UID, ResourceVersion: pod.ResourceVersion, Labels: pod.Labels,
		Annotations: pod.Annotations, OwnerReferences: pod.OwnerReferences,
		CreationTimestamp: pod.CreationTimestamp, DeletionTimestamp: pod.DeletionTimestamp,
		Status: corev1.PodStatus{
			Phase: s.Phase, Reason: s.Reason, Message: s.Message, Conditions: s.Conditions, StartTime: s.StartTime,
			ContainerStatuses: s.ContainerStatuses,
		},
	}
	for _, c := range slices.Concat(sidecars(pod), pod.Spec.Containers) {
		kept.Spec.Containers = append(kept.Spec.Containers, corev1.Container{Name: c.Name, Resources: c.Resources, LivenessProbe: c.LivenessProbe})
	}
	for _, s := range pod.Status.InitContainerStatuses {
		if slices.ContainsFunc(sidecars(pod), func(c corev1.Container) bool { return c.Name == s.Name }) {
			kept.Status.ContainerStatuses = append(slices.Clone(kept.Status.ContainerStatuses), s)
		}
	}
	return kept, nil
}

// sidecars returns the pod's native sidecars: the init containers that keep running.
func sidecars(pod *corev1.Pod) []corev1.Container {
	return slices.DeleteFunc(slices.Clone(pod.Spec.InitContainers), func(c corev1.Container) bool {
		return c.RestartPolicy == nil || *c.RestartPolicy != corev1.ContainerRestartPolicyAlways
	})
}

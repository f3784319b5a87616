package scaler

import (
	"bytes"
	"context"
	"slices"
	"strings"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	autoscalingv2 "k8s.io/api/autoscaling/v2"
	corev1 "k8s.io/api/core/v1"
	apimeta "k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/selection"
	toolscache "k8s.io/client-go/tools/cache"
	"sigs.k8s.io/controller-runtime/pkg/cache"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/scaler/internal/admission"
	"github.com/metapilot/metapilot/scaler/internal/hpa"
)

// Cached returns the cache options of the cluster-scaler. Objects are trimmed to the fields that decisions read, and
// the workloads of tenants are not cached at all.
func Cached() cache.Options {
	return cache.Options{
		NewInformer:      newInformer,
		DefaultTransform: trim,
		ByObject: map[client.Object]cache.ByObject{
			&appsv1.Deployment{}:  {Label: plain()},
			&appsv1.StatefulSet{}: {Label: plain()},
		},
	}
}

// trim is the cache transform of all kinds. It is idempotent, as client-go requires.
func trim(obj any) (any, error) {
	switch o := obj.(type) {
	case *corev1.Pod:
		return slim(o), nil
	case *corev1.Node:
		return host(o)
	case *appsv1.Deployment, *appsv1.StatefulSet:
		return managers(o)
	case *v1alpha1.TenantCluster:
		return tenant(o), nil
	case *corev1.ResourceQuota, *corev1.LimitRange:
		return admission.Trim(o)
	case *autoscalingv2.HorizontalPodAutoscaler:
		return hpa.Trim(o)
	case *v1alpha1.WorkloadProfile:
		brief(o)
	case *v1alpha1.ScalingRecord:
		gist(o)
	}
	return cache.TransformStripManagedFields()(obj)
}

// newInformer returns a standard informer that also trims each page of a list as it arrives. client-go transforms a
// list only once it is complete, so without streaming lists all untrimmed objects would be in memory at startup.
func newInformer(
	source toolscache.ListerWatcher, kind runtime.Object, resync time.Duration, indexers toolscache.Indexers,
) toolscache.SharedIndexInformer {
	if original, ok := source.(*toolscache.ListWatch); ok && original.ListWithContextFunc != nil {
		trimming := *original
		trimming.ListWithContextFunc = func(ctx context.Context, options metav1.ListOptions) (runtime.Object, error) {
			page, err := original.ListWithContextFunc(ctx, options)
			if err != nil {
				return nil, err
			}
			return page, trimPage(page)
		}
		source = &trimming
	}
	return toolscache.NewSharedIndexInformer(source, kind, resync, indexers)
}

// trimPage replaces the items of a list with their trimmed versions.
func trimPage(page runtime.Object) error {
	items, err := apimeta.ExtractList(page)
	if err != nil {
		return err
	}
	for i := range items {
		trimmed, err := trim(items[i])
		if err != nil {
			return err
		}
		items[i] = trimmed.(runtime.Object)
	}
	return apimeta.SetList(page, items)
}

// plain workloads belong to no TenantCluster.
func plain() labels.Selector {
	without, err := labels.NewRequirement(v1alpha1.FleetLabel, selection.DoesNotExist, nil)
	if err != nil {
		panic(err) // the label is a constant
	}
	return labels.NewSelector().Add(*without)
}

// host keeps of a node what it has room for and how its kubelet is reached. Most of a node is the names of its images.
func host(o any) (any, error) {
	node, ok := o.(*corev1.Node)
	if !ok {
		return o, nil // a tombstone
	}
	s := &node.Status
	return &corev1.Node{
		TypeMeta: node.TypeMeta, ObjectMeta: metav1.ObjectMeta{Name: node.Name, UID: node.UID, ResourceVersion: node.ResourceVersion},
		Spec:   corev1.NodeSpec{Unschedulable: node.Spec.Unschedulable},
		Status: corev1.NodeStatus{Allocatable: s.Allocatable, Conditions: s.Conditions, Addresses: s.Addresses, DaemonEndpoints: s.DaemonEndpoints},
	}, nil
}

// tenant keeps who writes spec.sizing, which its managed fields tell.
func tenant(tc *v1alpha1.TenantCluster) *v1alpha1.TenantCluster {
	tc.ManagedFields = slices.Clip(slices.DeleteFunc(tc.ManagedFields, func(entry metav1.ManagedFieldsEntry) bool {
		return entry.FieldsV1 == nil || !bytes.Contains(entry.FieldsV1.GetRawBytes(), []byte(`"f:sizing"`))
	}))
	return tc
}

// gist takes from a record what no later decision rests on: people read it from the API server.
func gist(r *v1alpha1.ScalingRecord) {
	r.Labels, r.OwnerReferences = nil, nil
	r.Spec.Evidence, r.Spec.Proposals, r.Spec.Saving = nil, nil, nil
	r.Spec.Guards = append([]v1alpha1.GuardVerdict(nil), slices.DeleteFunc(r.Spec.Guards, func(g v1alpha1.GuardVerdict) bool { return !g.Held })...)
}

// slim takes from a pod what no decision rests on.
func slim(pod *corev1.Pod) *corev1.Pod {
	kept := &corev1.Pod{
		TypeMeta: pod.TypeMeta,
		ObjectMeta: metav1.ObjectMeta{
			Name: pod.Name, Namespace: pod.Namespace, UID: pod.UID, ResourceVersion: pod.ResourceVersion, Generation: pod.Generation, Labels: pod.Labels,
			Annotations: notes(pod.Annotations), CreationTimestamp: pod.CreationTimestamp, DeletionTimestamp: pod.DeletionTimestamp,
			DeletionGracePeriodSeconds: pod.DeletionGracePeriodSeconds,
		},
		Spec: corev1.PodSpec{
			NodeName: pod.Spec.NodeName, Containers: make([]corev1.Container, 0, len(pod.Spec.Containers)), Overhead: pod.Spec.Overhead, Resources: pod.Spec.Resources,
			PriorityClassName: pod.Spec.PriorityClassName, ActiveDeadlineSeconds: pod.Spec.ActiveDeadlineSeconds, // scopes of quotas
		},
		Status: corev1.PodStatus{
			Phase: pod.Status.Phase, ObservedGeneration: pod.Status.ObservedGeneration, Conditions: podConditions(pod.Status.Conditions),
			ContainerStatuses: statuses(pod.Status.ContainerStatuses), PodIP: pod.Status.PodIP,
		},
	}
	for _, c := range pod.Spec.Containers {
		kept.Spec.Containers = append(kept.Spec.Containers, corev1.Container{Name: c.Name, Resources: c.Resources, Env: limitOf(c.Env)})
	}
	if admission.CrossNamespace(pod.Spec.Affinity) {
		kept.Spec.Affinity = pod.Spec.Affinity
	}
	if slices.ContainsFunc(pod.Spec.InitContainers, func(c corev1.Container) bool { return admission.IsSidecar(&c) }) {
		kept.Status.InitContainerStatuses = statuses(pod.Status.InitContainerStatuses)
	}
	for _, c := range pod.Spec.InitContainers {
		if len(c.Resources.Requests) > 0 || admission.IsSidecar(&c) { // which take room on the node, or may be scaled
			kept.Spec.InitContainers = append(kept.Spec.InitContainers, corev1.Container{Name: c.Name, Resources: c.Resources, RestartPolicy: c.RestartPolicy})
		}
	}
	return kept
}

// notes on a pod about restarts and resizes.
func notes(all map[string]string) map[string]string {
	kept := map[string]string{}
	for key, value := range all {
		if key == v1alpha1.RestartedAnnotation || strings.HasPrefix(key, "metapilot.io/resize") { // internal/podresize
			kept[key] = value
		}
	}
	return kept
}

// limitOf is what a container's Go runtime was told.
func limitOf(env []corev1.EnvVar) []corev1.EnvVar {
	for _, e := range env {
		if e.Name == goMemory {
			return []corev1.EnvVar{{Name: goMemory, Value: e.Value}}
		}
	}
	return nil
}

// conditions of a pod, without those that say that it is as it should be and are never asked for.
func podConditions(all []corev1.PodCondition) (kept []corev1.PodCondition) {
	for _, c := range all {
		switch c.Type {
		case corev1.PodInitialized, corev1.ContainersReady, corev1.PodReadyToStartContainers:
			continue
		case corev1.PodScheduled:
			if c.Status == corev1.ConditionTrue {
				continue
			}
		default:
		}
		kept = append(kept, c)
	}
	return slices.Clip(kept)
}

// statuses of containers, without what images they are of and how they are mounted.
func statuses(all []corev1.ContainerStatus) []corev1.ContainerStatus {
	kept := make([]corev1.ContainerStatus, len(all))
	for i := range all {
		s := &all[i]
		kept[i] = corev1.ContainerStatus{
			Name: s.Name, State: s.State, LastTerminationState: s.LastTerminationState, Ready: s.Ready, RestartCount: s.RestartCount,
			ContainerID: s.ContainerID, Started: s.Started, Resources: s.Resources,
		}
	}
	return kept
}

// brief takes from a profile what no decision rests on, which is most of it.
func brief(p *v1alpha1.WorkloadProfile) {
	p.Status.Sources = nil
	p.Status.Conditions = append([]metav1.Condition(nil), slices.DeleteFunc(p.Status.Conditions, well)...)
	for i := range p.Status.Containers {
		c := &p.Status.Containers[i]
		c.OOMFloor, c.BadSamples, c.Recommended = nil, nil, v1alpha1.Size{}
		for _, r := range [...]*v1alpha1.ResourceProfile{&c.CPU, &c.Memory} {
			r.Usage = slices.Clone(slices.DeleteFunc(r.Usage, func(u v1alpha1.UsageWindow) bool { return u.Window != week }))
			r.GrowthPerHour, r.Algorithms = nil, nil
		}
	}
}

// managers keeps of a workload's managed fields who writes resources of containers, and when they last wrote anything.
func managers(o any) (any, error) {
	workload, ok := o.(client.Object)
	if !ok {
		return o, nil // a tombstone
	}
	var kept []metav1.ManagedFieldsEntry
	for _, entry := range workload.GetManagedFields() {
		if entry.Subresource == "" && entry.FieldsV1 != nil && bytes.Contains(entry.FieldsV1.GetRawBytes(), []byte(`"f:resources"`)) {
			entry.FieldsV1 = nil
			kept = append(kept, entry)
		}
	}
	workload.SetManagedFields(kept)
	return workload, nil
}

package cache

import (
	"bytes"
	"maps"

	appsv1 "k8s.io/api/apps/v1"
	autoscalingv2 "k8s.io/api/autoscaling/v2"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	ctrlcache "sigs.k8s.io/controller-runtime/pkg/cache"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/sizing/podresize"
	"github.com/metapilot/metapilot/scaler/internal/convert"
	"github.com/metapilot/metapilot/scaler/internal/hpa"
)

// Trim is the cache transform for all kinds. It is idempotent, as client-go requires.
func Trim(obj any) (any, error) {
	switch o := obj.(type) {
	case *corev1.Pod:
		return trimPod(o), nil
	case *corev1.Node:
		return trimNode(o), nil
	case *appsv1.Deployment, *appsv1.StatefulSet:
		trimWorkload(o.(client.Object))
		return o, nil
	case *v1alpha1.TenantCluster:
		trimTenant(o)
		return o, nil
	case *corev1.ResourceQuota:
		o.Labels, o.Annotations, o.Status.Used = nil, nil, nil
	case *corev1.LimitRange:
		o.Labels, o.Annotations = nil, nil
	case *autoscalingv2.HorizontalPodAutoscaler:
		return hpa.Trim(o), nil
	case *corev1.Namespace:
		maps.DeleteFunc(o.Annotations, func(key, _ string) bool { return !podresize.IsStoredSize(key) })
	case *v1alpha1.WorkloadProfile:
		trimProfile(o)
	case *v1alpha1.ScalingRecord:
		trimRecord(o)
	}
	return ctrlcache.TransformStripManagedFields()(obj)
}

// filter returns the matching items in a new slice, so that the original array can be freed.
func filter[T any](items []T, keep func(T) bool) (kept []T) {
	for _, item := range items {
		if keep(item) {
			kept = append(kept, item)
		}
	}
	return kept
}

// trimNode keeps a node's capacity, conditions, packing annotations and kubelet address, but not its large image list.
func trimNode(node *corev1.Node) *corev1.Node {
	meta := metav1.ObjectMeta{Name: node.Name, UID: node.UID, ResourceVersion: node.ResourceVersion}
	for _, key := range [...]string{v1alpha1.PackedAnnotation, v1alpha1.PackedUntilAnnotation} {
		if value, found := node.Annotations[key]; found {
			metav1.SetMetaDataAnnotation(&meta, key, value)
		}
	}
	return &corev1.Node{
		TypeMeta:   node.TypeMeta,
		ObjectMeta: meta,
		Spec:       corev1.NodeSpec{Unschedulable: node.Spec.Unschedulable},
		Status: corev1.NodeStatus{
			Allocatable:     node.Status.Allocatable,
			Conditions:      node.Status.Conditions,
			Addresses:       node.Status.Addresses,
			DaemonEndpoints: node.Status.DaemonEndpoints,
		},
	}
}

// trimWorkload keeps only the field managers that write container resources, without their field sets.
func trimWorkload(workload client.Object) {
	kept := filter(workload.GetManagedFields(), func(entry metav1.ManagedFieldsEntry) bool {
		alreadyTrimmed := entry.FieldsV1 == nil
		return entry.Subresource == "" && (alreadyTrimmed || ownsField(entry, "resources"))
	})
	for i := range kept {
		kept[i].FieldsV1 = nil
	}
	workload.SetManagedFields(kept)
}

// trimTenant keeps only the field managers that write spec.sizing.
func trimTenant(tc *v1alpha1.TenantCluster) {
	tc.ManagedFields = filter(tc.ManagedFields, func(entry metav1.ManagedFieldsEntry) bool {
		return ownsField(entry, "sizing")
	})
}

func ownsField(entry metav1.ManagedFieldsEntry, name string) bool {
	return entry.FieldsV1 != nil && bytes.Contains(entry.FieldsV1.GetRawBytes(), []byte(`"f:`+name+`"`))
}

// trimRecord drops the explanation of a decision. Users read that from the API server.
func trimRecord(r *v1alpha1.ScalingRecord) {
	r.Labels, r.OwnerReferences = nil, nil
	r.Spec.Evidence, r.Spec.Proposals, r.Spec.Saving = nil, nil, nil
	r.Spec.Guards = filter(r.Spec.Guards, func(g v1alpha1.GuardVerdict) bool { return g.Held })
}

// trimProfile keeps what convert.ProfileFromAPI reads.
func trimProfile(p *v1alpha1.WorkloadProfile) {
	p.Status.Sources = nil
	p.Status.Conditions = filter(p.Status.Conditions, convert.FreezesProfile)
	for i := range p.Status.Containers {
		c := &p.Status.Containers[i]
		c.OOMFloor, c.BadSamples, c.Recommended = nil, nil, v1alpha1.Size{}
		for _, r := range [...]*v1alpha1.ResourceProfile{&c.CPU, &c.Memory} {
			r.Usage = filter(r.Usage, func(u v1alpha1.UsageWindow) bool { return u.Window == convert.PeakWindow })
			r.GrowthPerHour, r.Algorithms = nil, nil
		}
	}
}

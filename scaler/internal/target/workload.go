package target

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/sizing/podresize"
	"github.com/metapilot/metapilot/scaler/actuator"
	"github.com/metapilot/metapilot/scaler/internal/convert"
	"github.com/metapilot/metapilot/scaler/model"
)

// findWorkloads resolves plain workloads. One that is missing is a fault, and the others are still managed.
func (r *Resolver) findWorkloads(ctx context.Context, cs *v1alpha1.ClusterScaler, now time.Time) (*Target, error) {
	t, ns := &Target{Namespace: cs.Namespace}, &corev1.Namespace{}
	if err := r.cache.Get(ctx, client.ObjectKey{Name: cs.Namespace}, ns, client.UnsafeDisableDeepCopy); err != nil {
		return nil, err
	}
	var names []string
	for _, ref := range cs.Spec.WorkloadComponents() {
		if slices.Contains(names, ref.Name) {
			t.Fault = Fault{ReasonDuplicateComponent, fmt.Sprintf("%s %s is not scaled, because another component is "+
				"also named %s; use each role only once in a control plane", ref.Kind, ref.Workload, ref.Name)}
			continue
		}
		names = append(names, ref.Name)
		c, err := r.findWorkload(ctx, cs.Namespace, ref)
		switch {
		case apierrors.IsNotFound(err):
			t.Fault, err = r.explainMissing(ctx, cs.Namespace, ref)
			if err != nil {
				return nil, err
			}
		case err != nil:
			return nil, err
		case c.Container == "":
			t.Fault = Fault{ReasonContainerNotFound, fmt.Sprintf(
				"%s %s has no container %q; set the container in spec.workloads to one of its containers or "+
					"native sidecars",
				ref.Kind, ref.Workload, ref.Container)}
		default:
			if err := r.addOwnership(&c, ref, ns); err != nil {
				return nil, err
			}
			t.Components = append(t.Components, c)
			t.CacheStale = r.writes.CacheIsStale(c.Workload) || r.writes.isStale(c.UID, versionOf(ns)) || t.CacheStale
		}
	}
	t.Fault = cmp.Or(unknownComponent(cs, names, now), t.Fault)
	return t, nil
}

// explainMissing returns the fault for a workload that is not in the cache. Either it does not exist, or it belongs to a
// tenant, which the labels of its pods reveal.
func (r *Resolver) explainMissing(ctx context.Context, namespace string, ref v1alpha1.WorkloadComponent) (Fault, error) {
	var pods corev1.PodList
	ofComponent := client.MatchingLabels{v1alpha1.ComponentLabel: ref.Workload}
	if err := r.cache.List(ctx, &pods, client.InNamespace(namespace), ofComponent, client.UnsafeDisableDeepCopy); err != nil {
		return Fault{}, err
	}
	for i := range pods.Items {
		if l := pods.Items[i].Labels; l[v1alpha1.FleetLabel] != "" {
			return Fault{ReasonTargetOfTenant, fmt.Sprintf(
				"%s %s belongs to TenantCluster %s in namespace %s; remove it from spec.workloads and create a "+
					"ClusterScaler in that namespace with spec.tenantCluster",
				ref.Kind, ref.Workload, l[v1alpha1.TenantLabel], l[v1alpha1.FleetLabel])}, nil
		}
	}
	return Fault{ReasonTargetNotFound, fmt.Sprintf(
		"%s %s not found in namespace %s; create it or remove it from spec.workloads",
		ref.Kind, ref.Workload, namespace)}, nil
}

// findWorkload returns a component without a container if the workload lacks the referenced one. The workload and its
// pods are deep copies, because the actuator patches them.
func (r *Resolver) findWorkload(ctx context.Context, namespace string, ref v1alpha1.WorkloadComponent) (Component, error) {
	workload, podSelector, err := r.getWorkload(ctx, client.ObjectKey{Namespace: namespace, Name: ref.Workload}, ref.Kind)
	if err != nil {
		return Component{}, err
	}
	container := findContainer(&actuator.Template(workload).Spec, ref.Container)
	if container == nil {
		return Component{}, nil
	}
	selector, err := metav1.LabelSelectorAsSelector(podSelector)
	if err != nil {
		return Component{}, err
	}
	var pods corev1.PodList
	err = r.cache.List(ctx, &pods, client.InNamespace(namespace), client.MatchingLabelsSelector{Selector: selector})
	if err != nil {
		return Component{}, err
	}
	size := convert.SizeFromRequirements(&container.Resources)
	return Component{
		Name: ref.Name, WorkloadName: ref.Workload, Namespace: namespace, Kind: ref.Kind, Container: container.Name,
		UID:          workload.GetUID() + "/" + types.UID(container.Name),
		Created:      workload.GetCreationTimestamp().Time,
		Quorum:       ref.Kind == kindStatefulSet && isEtcd(ref.Name, container.Name),
		Size:         withDefaultRequests(size),
		Replicas:     actuator.Replicas(workload),
		Pods:         livePods(pods.Items, selector),
		Selector:     selector,
		Workload:     workload,
		TemplateSize: size,
		Resizable: !slices.Contains(container.ResizePolicy,
			corev1.ContainerResizePolicy{ResourceName: corev1.ResourceCPU, RestartPolicy: corev1.RestartContainer}),
	}, nil
}

func (r *Resolver) getWorkload(
	ctx context.Context, key client.ObjectKey, kind string,
) (client.Object, *metav1.LabelSelector, error) {
	if kind == kindStatefulSet {
		set := &appsv1.StatefulSet{}
		err := r.cache.Get(ctx, key, set)
		return set, set.Spec.Selector, err
	}
	deployment := &appsv1.Deployment{}
	err := r.cache.Get(ctx, key, deployment)
	return deployment, deployment.Spec.Selector, err
}

// findContainer returns the container or native sidecar with a name, or the first container if the name is empty.
func findContainer(spec *corev1.PodSpec, name string) *corev1.Container {
	if name == "" && len(spec.Containers) > 0 {
		return &spec.Containers[0]
	}
	return podresize.Container(&corev1.Pod{Spec: *spec}, name)
}

// withDefaultRequests sets missing requests to the limits, as the API server does for pods
// (k8s.io/kubernetes/pkg/apis/core/v1/defaults.go).
func withDefaultRequests(size model.Size) model.Size {
	size.Requests.CPU = cmp.Or(size.Requests.CPU, size.Limits.CPU)
	size.Requests.Memory = cmp.Or(size.Requests.Memory, size.Limits.Memory)
	return size
}

// Package otheroperator imitates how four operators of hosted control planes lay out, label and reconcile their workloads.
package otheroperator

import (
	"context"
	"errors"
	"maps"
	"strings"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/apimachinery/pkg/runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/controller/controllerutil"

	"github.com/metapilot/metapilot/internal/sizing/podresize"
)

// Operator runs one control plane.
type Operator struct {
	Name      string     // also that of its file in docs/examples
	Workloads []Workload // the first container of the first one is the API server
	Limits    bool       // its containers have memory limits

	sharesNamespace  bool
	noOwnerReference bool
	write            func(ctx context.Context, c client.Client, desired client.Object) error
}

// Workload is one Deployment or StatefulSet of a control plane.
type Workload struct {
	Kind, Name string
	Labels     labels.Set
	Containers []string
}

const (
	deployment, statefulSet                 = "Deployment", "StatefulSet"
	apiServer, controllerManager, scheduler = "kube-apiserver", "kube-controller-manager", "kube-scheduler"
	etcd                                    = "etcd"
	controlPlane                            = "demo"
)

// The operators.
var (
	Kamaji = Operator{Name: "kamaji", Limits: true, sharesNamespace: true, write: revert, Workloads: []Workload{{
		deployment, controlPlane, labels.Set{"kamaji.clastix.io/name": controlPlane, "kamaji.clastix.io/component": "deployment"},
		[]string{apiServer, controllerManager, scheduler},
	}}}
	K0smotron = Operator{Name: "k0smotron", Limits: true, sharesNamespace: true, write: forceApply, Workloads: []Workload{
		{statefulSet, "kmc-demo", labels.Set{"app": "k0smotron", "cluster": controlPlane, "component": "cluster"}, []string{"controller"}},
		{statefulSet, "kmc-demo-etcd", labels.Set{"app": "k0smotron", "cluster": controlPlane, "component": etcd}, []string{etcd}},
	}}
	HyperShift = Operator{Name: "hypershift", write: keepSizes, Workloads: []Workload{
		hyperShiftWorkload(deployment, apiServer), hyperShiftWorkload(deployment, controllerManager), hyperShiftWorkload(deployment, scheduler), hyperShiftWorkload(statefulSet, etcd),
	}}
	Gardener = Operator{Name: "gardener", noOwnerReference: true, write: dropLimits, Workloads: []Workload{
		gardenerWorkload(deployment, apiServer, apiServer), gardenerWorkload(deployment, controllerManager, controllerManager),
		gardenerWorkload(deployment, scheduler, scheduler), gardenerWorkload(statefulSet, "etcd-main", etcd), gardenerWorkload(statefulSet, "etcd-events", etcd),
	}}
	All = []Operator{Kamaji, K0smotron, HyperShift, Gardener}
)

func hyperShiftWorkload(kind, name string) Workload {
	return Workload{kind, name, labels.Set{"hypershift.openshift.io/control-plane-component": name}, []string{name}}
}

func gardenerWorkload(kind, name, container string) Workload {
	_, role, _ := strings.Cut(name, "-")
	return Workload{kind, name, labels.Set{"gardener.cloud/role": "controlplane", "role": role}, []string{container}}
}

// ControlPlane returns the name of the operator's control plane in a namespace.
func (o Operator) ControlPlane(namespace string) string {
	if o.sharesNamespace {
		return controlPlane
	}
	return namespace
}

// Render returns the workloads, with a ConfigMap in place of the operator's custom resource. Every container is a copy of
// the given one.
func (o Operator) Render(owner *corev1.ConfigMap, container corev1.Container) (all []client.Object) {
	if !o.Limits {
		container.Resources.Limits = nil
	}
	for _, w := range o.Workloads {
		meta := metav1.ObjectMeta{Namespace: owner.Namespace, Name: w.Name}
		if !o.noOwnerReference {
			meta.OwnerReferences = []metav1.OwnerReference{*metav1.NewControllerRef(owner, corev1.SchemeGroupVersion.WithKind("ConfigMap"))}
		}
		pod := corev1.PodTemplateSpec{Labels: maps.Clone(w.Labels)}
		pod.Spec.TerminationGracePeriodSeconds = new(int64(1))
		for _, name := range w.Containers {
			container.Name = name
			pod.Spec.Containers = append(pod.Spec.Containers, *container.DeepCopy())
		}
		kind, selector := metav1.TypeMeta{APIVersion: "apps/v1", Kind: w.Kind}, metav1.SetAsLabelSelector(w.Labels)
		if w.Kind == statefulSet {
			all = append(all, &appsv1.StatefulSet{TypeMeta: kind, ObjectMeta: meta, Spec: appsv1.StatefulSetSpec{Selector: selector, Template: pod}})
		} else {
			all = append(all, &appsv1.Deployment{TypeMeta: kind, ObjectMeta: meta, Spec: appsv1.DeploymentSpec{Selector: selector, Template: pod}})
		}
	}
	return all
}

// Reconcile writes the result of Render once, and does not modify it.
func (o Operator) Reconcile(ctx context.Context, c client.Client, workloads []client.Object) (err error) {
	for _, desired := range workloads {
		err = errors.Join(err, o.write(ctx, client.WithFieldOwner(c, o.Name), desired))
	}
	return err
}

func forceApply(ctx context.Context, c client.Client, desired client.Object) error {
	content, err := runtime.DefaultUnstructuredConverter.ToUnstructured(desired)
	if err != nil {
		return err
	}
	return c.Apply(ctx, client.ApplyConfigurationFromUnstructured(&unstructured.Unstructured{Object: content}), client.ForceOwnership)
}

func revert(ctx context.Context, c client.Client, desired client.Object) error {
	return update(ctx, c, desired, func(live *corev1.Container) {
		live.Resources = *podresize.TemplateContainer(desired, live.Name).Resources.DeepCopy()
	})
}

func keepSizes(ctx context.Context, c client.Client, desired client.Object) error {
	return update(ctx, c, desired, func(*corev1.Container) {})
}

func dropLimits(ctx context.Context, c client.Client, desired client.Object) error {
	return update(ctx, c, desired, func(live *corev1.Container) { live.Resources.Limits = nil })
}

func update(ctx context.Context, c client.Client, desired client.Object, change func(*corev1.Container)) error {
	live := desired.DeepCopyObject().(client.Object)
	_, err := controllerutil.CreateOrPatch(ctx, c, live, func() error {
		containers := podresize.Template(live).Spec.Containers
		for i := range containers {
			change(&containers[i])
		}
		return nil
	})
	return err
}

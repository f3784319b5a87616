package target

import (
	"cmp"
	"context"
	"slices"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/sets"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/sizing/podresize"
	"github.com/metapilot/metapilot/scaler/internal/convert"
	"github.com/metapilot/metapilot/scaler/model"
)

// podsOnly reports whether a workload's template belongs to another operator.
func podsOnly(workload client.Object, ref v1alpha1.WorkloadComponent) bool {
	owner := metav1.GetControllerOfNoCopy(workload)
	return ref.PodsOnly || owner != nil && !strings.HasPrefix(owner.APIVersion, v1alpha1.GroupVersion.Group+"/")
}

// addOwnership sets DryRunReason, Stored and Size for a workload whose pod template belongs to another operator, or
// whose container a VerticalPodAutoscaler resizes.
func (r *Resolver) addOwnership(c *Component, ref v1alpha1.WorkloadComponent, ns *corev1.Namespace) (err error) {
	c.DryRunReason, err = r.dryRunReason(c.Workload, c.Container, ref)
	if err != nil {
		return err
	}
	declared := c.Size
	if podsOnly(c.Workload, ref) {
		c.Stored, c.Initial = &podresize.StoredSizes{Workload: c.Workload, Annotations: ns.Annotations}, declared
	}
	switch running := c.runningSize(); {
	case c.DryRunReason != "":
		c.Size = overlay(declared, running)
	case c.Stored != nil:
		// Pods may have more than the template: from a LimitRange, or from an earlier autoscaler.
		size := model.Size{Requests: declared.Requests.Max(running.Requests), Limits: declared.Limits.Max(running.Limits)}
		stored, _ := c.Stored.Of(c.Container)
		c.Size = overlay(size, convert.SizeFromRequirements(&stored))
	}
	return nil
}

// runningSize returns the size in the newest pod, without a boost; zero if there is no pod.
func (c *Component) runningSize() (size model.Size) {
	var newest time.Time
	for _, pod := range c.Pods {
		container := podresize.Container(pod, c.Container)
		if container != nil && pod.DeletionTimestamp.IsZero() && pod.CreationTimestamp.After(newest) {
			newest, size = pod.CreationTimestamp.Time, convert.SizeFromRequirements(&container.Resources)
			size.Requests.CPU = cmp.Or(podresize.BoostedFrom(pod, c.Container), size.Requests.CPU)
		}
	}
	return size
}

// dryRunReason returns why the scaler must not resize a container, or "" if it may.
func (r *Resolver) dryRunReason(workload client.Object, container string, ref v1alpha1.WorkloadComponent) (string, error) {
	restarts := func(p corev1.ContainerResizePolicy) bool { return p.RestartPolicy == corev1.RestartContainer }
	switch name, err := r.vpas.Active(workload, container); {
	case name != "":
		return "VerticalPodAutoscaler " + name + " resizes this container; set its updateMode to Off to apply changes", nil
	case err != nil || !podsOnly(workload, ref):
		return "", err
	case slices.ContainsFunc(podresize.TemplateContainer(workload, container).ResizePolicy, restarts):
		return "the container's resizePolicy would restart it in all pods at once; set it to NotRequired to apply changes", nil
	case podresize.Template(workload).Spec.Resources != nil:
		return "the pod template sets pod-level resources; set them on its containers to apply changes", nil
	}
	return "", nil
}

// StoredKeys returns the keys of the namespace's size annotations that a component of a ClusterScaler still uses.
func (r *Resolver) StoredKeys(ctx context.Context, ns *corev1.Namespace) (sets.Set[string], error) {
	all := sets.New[string]()
	for _, cs := range r.index.ForWorkloads(ns.Name) {
		for _, ref := range cs.Spec.WorkloadComponents() {
			workload, _, err := r.getWorkload(ctx, client.ObjectKey{Namespace: ns.Name, Name: ref.Workload}, ref.Kind)
			if client.IgnoreNotFound(err) != nil {
				return nil, err
			}
			container := findContainer(&podresize.Template(workload).Spec, ref.Container)
			if container == nil || !podsOnly(workload, ref) {
				continue
			}
			if why, err := r.dryRunReason(workload, container.Name, ref); err != nil {
				return nil, err
			} else if why == "" {
				_, keys := (&podresize.StoredSizes{Workload: workload, Annotations: ns.Annotations}).Of(container.Name)
				all.Insert(keys...)
			}
		}
	}
	return all, nil
}

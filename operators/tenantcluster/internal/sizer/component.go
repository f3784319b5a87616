package sizer

import (
	"context"
	"fmt"
	"maps"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/sizing/podresize"
	"github.com/metapilot/metapilot/operators/internal/apply"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/related"
	"github.com/metapilot/metapilot/operators/tenantcluster/plan"
)

// sizedComponent is one component of a tenant during one reconcile of the Sizer.
type sizedComponent struct {
	name      string
	container string
	replicas  int
	preset    plan.Size       // the last resort if admission refuses all other sizes
	decided   plan.Size       // the size that spec.sizing asks for
	stored    plan.StoredSize // the size that new pods get
	boosts    []v1alpha1.Boost
	owner     client.Object // nil before the workload exists
	pods      []corev1.Pod  // shared with the cache; without finished pods
	// etcdCluster is set for etcd, if the tenant has one.
	etcdCluster *v1alpha1.EtcdCluster
	// ownTemplate is set for etcd gateways and backup agents. Their controllers put the stored size into the template.
	ownTemplate bool

	progress     map[string]podresize.Progress // by pod
	requeueAfter time.Duration
}

func (c *sizedComponent) requeue(after time.Duration) {
	c.requeueAfter = podresize.Sooner(c.requeueAfter, after)
}

// active counts the pods that are not terminating.
func (c *sizedComponent) active() (n int) {
	for i := range c.pods {
		if c.pods[i].DeletionTimestamp.IsZero() {
			n++
		}
	}
	return n
}

// replacement describes the pods that the component's workload creates now.
func (c *sizedComponent) replacement() podresize.Replacement {
	return podresize.Replacement{
		Owner: c.owner, Container: c.container, Size: c.stored.Size.Requirements(), Since: c.stored.Since, SizedByAdmission: true,
	}
}

func (s *Sizer) load(ctx context.Context, tc *v1alpha1.TenantCluster, ns *corev1.Namespace) ([]*sizedComponent, error) {
	pods, err := componentPods(ctx, s.Client, ns.Name)
	if err != nil {
		return nil, err
	}
	var all []*sizedComponent
	for _, name := range plan.ComponentsOf(tc) {
		c := &sizedComponent{
			name: name, container: name, replicas: int(plan.PodCount(tc, name)), pods: pods[name],
			preset: plan.PresetSize(name), decided: plan.EffectiveSize(tc, name),
		}
		if c.owner, err = workloadOf(ctx, s.Client, ns.Name, name); err != nil {
			return nil, err
		}
		if set, isEtcd := c.owner.(*appsv1.StatefulSet); isEtcd {
			c.replicas = int(*set.Spec.Replicas) // It follows the membership, not the spec.
			resource, _ := v1alpha1.EtcdComponent(name)
			if c.etcdCluster, err = related.EtcdCluster(ctx, s.Client, tc, resource); err != nil {
				return nil, err
			}
		}
		all = append(all, c)
	}
	others, err := s.loadAuxiliary(ctx, tc)
	if err != nil {
		return nil, err
	}
	all = append(all, others...)
	stored := plan.ReadStoredSizes(ns.Annotations)
	for _, c := range all {
		if d, isDeployment := c.owner.(*appsv1.Deployment); isDeployment && *d.Spec.Replicas == 0 {
			c.replicas = 0 // A hibernated component lacks no pod.
		}
		var found bool
		c.stored, found = stored[c.name]
		if !found {
			if c.stored, err = s.initialSize(ctx, ns.Name, c); err != nil {
				return nil, err
			}
		}
		c.progress = map[string]podresize.Progress{}
	}
	addSiblingSizes(all)
	return all, s.loadBoosts(ctx, tc, all)
}

func (s *Sizer) loadAuxiliary(ctx context.Context, tc *v1alpha1.TenantCluster) (all []*sizedComponent, err error) {
	components, err := auxiliaryComponents(ctx, s.Client, s.agentIndex, tc)
	if err != nil {
		return nil, err
	}
	for i := range components {
		a := &components[i]
		c := &sizedComponent{
			name: a.Name, container: a.Container, replicas: int(a.replicas), ownTemplate: !a.SizedByAdmission(),
			preset: sizeOf(a.initial), decided: sizeOf(a.decided),
		}
		var reader client.Reader = s.Client
		if a.Backup != "" && s.Agents != nil {
			reader = s.Agents
		}
		if c.pods, err = a.pods(ctx, reader, tc.Name); err != nil {
			return nil, err
		}
		if c.owner, err = workloadOf(ctx, s.Client, a.namespace, a.Deployment); err != nil {
			return nil, err
		}
		if podresize.TemplateContainer(c.owner, c.container) == nil { // A sidecar that was just enabled has no template yet.
			c.owner = nil
		}
		all = append(all, c)
	}
	return all, nil
}

// addSiblingSizes puts into each component's copy of its workload the sizes that the pod's other containers get, so
// that dry runs and quota checks see the whole pod.
func addSiblingSizes(all []*sizedComponent) {
	for _, c := range all {
		for _, sibling := range all {
			if container := podresize.TemplateContainer(c.owner, sibling.container); container != nil && sibling.container != c.container {
				container.Resources = sibling.stored.Size.Requirements()
			}
		}
	}
}

// initialSize returns the size for a component that has none in the namespace's annotations: the size in the sizing
// ConfigMap, which an earlier release may have written, or else the decided size.
func (s *Sizer) initialSize(ctx context.Context, namespace string, c *sizedComponent) (plan.StoredSize, error) {
	var old corev1.ConfigMap
	err := s.Client.Get(ctx, client.ObjectKey{Namespace: namespace, Name: plan.SizingConfigMap}, &old)
	size, found := plan.SizeFromConfigMap(old.Data, c.name)
	if !found || s.StoreOnly {
		size = c.decided
	}
	return plan.StoredSize{Size: size, Since: s.Clock.Now()}, client.IgnoreNotFound(err)
}

// store writes the sizes for new pods to the namespace, and then to the ConfigMap.
func (s *Sizer) store(ctx context.Context, tc *v1alpha1.TenantCluster, ns *corev1.Namespace, components []*sizedComponent) error {
	sizes := plan.StoredSizes{}
	for _, c := range components {
		sizes[c.name] = c.stored
	}
	annotations, err := sizes.Annotate(ns.Annotations)
	if err != nil {
		return err
	}
	if !maps.Equal(annotations, ns.Annotations) {
		patch := client.MergeFromWithOptions(ns.DeepCopy(), client.MergeFromWithOptimisticLock{})
		ns.Annotations = annotations
		if err := s.Client.Patch(ctx, ns, patch, client.FieldOwner(fieldManager+"/sizer")); err != nil {
			return fmt.Errorf("storing sizes in namespace %s: %w", ns.Name, err)
		}
	}
	_, err = apply.Applier{Client: s.Client, Owner: fieldManager}.Apply(ctx, sizes.ConfigMap(tc))
	return err
}

// componentPods lists a tenant's unfinished pods by component. They are shared with the cache and must not be changed.
func componentPods(ctx context.Context, c client.Reader, namespace string) (map[string][]corev1.Pod, error) {
	var list corev1.PodList
	err := c.List(ctx, &list, client.InNamespace(namespace), client.HasLabels{v1alpha1.ComponentLabel}, client.UnsafeDisableDeepCopy)
	pods := map[string][]corev1.Pod{}
	for i := range list.Items {
		pod := &list.Items[i]
		if component := pod.Labels[v1alpha1.ComponentLabel]; !podresize.Finished(pod) && plan.IsComponent(component) {
			pods[component] = append(pods[component], *pod)
		}
	}
	return pods, err
}

// workloadOf returns a component's StatefulSet or Deployment; nil if there is none.
func workloadOf(ctx context.Context, c client.Reader, namespace, component string) (client.Object, error) {
	var workload client.Object = &appsv1.Deployment{}
	if plan.IsEtcd(component) {
		workload = &appsv1.StatefulSet{}
	}
	err := c.Get(ctx, client.ObjectKey{Namespace: namespace, Name: component}, workload)
	if apierrors.IsNotFound(err) {
		return nil, nil
	}
	return workload, err
}

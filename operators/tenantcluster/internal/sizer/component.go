package sizer

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/node/nodefit"
	"github.com/metapilot/metapilot/internal/sizing/podresize"
	"github.com/metapilot/metapilot/operators/internal/agentrun"
	"github.com/metapilot/metapilot/operators/internal/apply"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/tenant"
	"github.com/metapilot/metapilot/operators/tenantcluster/plan"
)

// sizedComponent is one container in all pods of a workload.
type sizedComponent struct {
	name      string
	container string
	workload  client.ObjectKey
	selector  map[string]string // of its pods
	replicas  int
	preset    plan.Size // the last resort if admission refuses all other sizes
	desired   plan.Size // the size that spec.sizing asks for
	// auxiliary is true for all but etcd and the Kubernetes components.
	auxiliary, backupAgent bool
	// sizedByTemplate is set for etcd gateways and backup agents, whose controllers put the stored size in the template.
	sizedByTemplate bool

	stored plan.StoredSize // the size that new pods get
	boosts []v1alpha1.Boost
	owner  client.Object // the Deployment or StatefulSet; nil before it exists
	pods   []*corev1.Pod // shared with the cache; without finished pods

	progress     map[string]podresize.Progress // by pod
	requeueAfter time.Duration
}

// componentsOf lists all that a tenant has to size, with the desired sizes but without pods or workloads.
func componentsOf(
	ctx context.Context, c client.Reader, index AgentIndex, tc *v1alpha1.TenantCluster,
) (all []*sizedComponent, _ error) {
	for _, name := range plan.ComponentsOf(tc) {
		all = append(all, &sizedComponent{
			name: name, container: name, replicas: int(plan.PodCount(tc, name)),
			preset: plan.PresetSize(name), desired: plan.EffectiveSize(tc, name),
			workload: client.ObjectKey{Namespace: plan.Namespace(tc), Name: name}, selector: tenant.Selector(name),
		})
	}
	others, err := auxiliaryComponents(ctx, c, index, tc)
	return append(all, others...), err
}

func (c *sizedComponent) readPods(ctx context.Context, reader client.Reader) error {
	var list corev1.PodList
	err := reader.List(ctx, &list,
		client.InNamespace(c.workload.Namespace), client.MatchingLabels(c.selector), client.UnsafeDisableDeepCopy)
	for i := range list.Items {
		if pod := &list.Items[i]; !nodefit.IsFinished(pod) {
			c.pods = append(c.pods, pod)
		}
	}
	return err
}

// readWorkload reads the StatefulSet or Deployment, if it exists.
func (c *sizedComponent) readWorkload(ctx context.Context, reader client.Reader) error {
	if plan.IsEtcd(c.name) {
		set, err := agentrun.Find[appsv1.StatefulSet](ctx, reader, c.workload)
		if set != nil {
			c.owner, c.replicas = set, int(*set.Spec.Replicas) // It follows the membership, not the spec.
		}
		return err
	}
	d, err := agentrun.Find[appsv1.Deployment](ctx, reader, c.workload)
	if d == nil || c.auxiliary && podresize.TemplateContainer(d, c.container) == nil { // A new sidecar is not in it yet.
		return err
	}
	c.owner = d
	if *d.Spec.Replicas == 0 {
		c.replicas = 0 // A hibernated component lacks no pod.
	}
	return nil
}

func (c *sizedComponent) requeue(after time.Duration) {
	c.requeueAfter = podresize.Sooner(c.requeueAfter, after)
}

// activePods counts the pods that are not terminating.
func (c *sizedComponent) activePods() (n int) {
	for _, pod := range c.pods {
		if pod.DeletionTimestamp.IsZero() {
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
	all, err := componentsOf(ctx, s.Client, s.agentIndex, tc)
	if err != nil {
		return nil, err
	}
	stored := plan.ReadStoredSizes(ns.Annotations)
	for _, c := range all {
		var pods client.Reader = s.Client
		if c.backupAgent && s.Agents != nil {
			pods = s.Agents
		}
		if err := errors.Join(c.readPods(ctx, pods), c.readWorkload(ctx, s.Client)); err != nil {
			return nil, err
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
// ConfigMap, which an earlier release may have written, or else the desired size.
func (s *Sizer) initialSize(ctx context.Context, namespace string, c *sizedComponent) (plan.StoredSize, error) {
	var old corev1.ConfigMap
	err := s.Client.Get(ctx, client.ObjectKey{Namespace: namespace, Name: plan.SizingConfigMap}, &old)
	size, found := plan.SizeFromConfigMap(old.Data, c.name)
	if !found || s.StoreOnly {
		size = c.desired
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
		if err := s.Client.Patch(ctx, ns, patch, client.FieldOwner(agentrun.FieldManager+"/sizer")); err != nil {
			return fmt.Errorf("storing sizes in namespace %s: %w", ns.Name, err)
		}
	}
	_, err = apply.Applier{Client: s.Client, Owner: agentrun.FieldManager}.Apply(ctx, sizes.ConfigMap(tc))
	return err
}

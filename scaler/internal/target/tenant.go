package target

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/labels"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/contract/auxiliary"
	"github.com/metapilot/metapilot/internal/credentials/tenanttrust"
	"github.com/metapilot/metapilot/internal/etcd/etcdnames"
	"github.com/metapilot/metapilot/internal/node/nodefit"
	"github.com/metapilot/metapilot/internal/sizing/podresize"
	"github.com/metapilot/metapilot/scaler/actuator"
	"github.com/metapilot/metapilot/scaler/internal/cache"
	"github.com/metapilot/metapilot/scaler/internal/convert"
	"github.com/metapilot/metapilot/scaler/model"
)

func (r *Resolver) findTenant(ctx context.Context, cs *v1alpha1.ClusterScaler, now time.Time) (*Target, error) {
	key := client.ObjectKey{Namespace: cs.Namespace, Name: TenantOf(cs)}
	t := &Target{TenantKey: key, Tenant: &v1alpha1.TenantCluster{}}
	err := r.cache.Get(ctx, key, t.Tenant, client.UnsafeDisableDeepCopy)
	switch {
	case apierrors.IsNotFound(err):
		t.Fault = Fault{ReasonTargetNotFound, fmt.Sprintf(
			"TenantCluster %s not found in namespace %s; create it or set spec.tenantCluster",
			key.Name, key.Namespace)}
		return t, nil
	case err != nil:
		return nil, err
	}
	if r.writes.CacheIsStale(t.Tenant) {
		return &Target{CacheStale: true}, nil
	}
	t.Fault = unknownComponent(cs, possibleComponents(cs, t.Tenant), now)
	if !t.Tenant.DeletionTimestamp.IsZero() {
		t.Immutable = "the TenantCluster is being deleted"
	}
	t.Hibernated = t.Tenant.Asleep()
	if !t.Hibernated {
		t.Components, err = r.tenantComponents(ctx, t.Tenant)
	}
	if errors.Is(err, tenanttrust.ErrForeignNamespace) {
		t.Fault = Fault{ReasonTargetNotFound, "status.namespace of the TenantCluster is invalid: " + err.Error()}
		return t, nil
	}
	if len(t.Components) > 0 { // tenantComponents has verified it
		t.Namespace = t.Tenant.Status.Namespace
	}
	r.dropTakenTargets(t)
	stale := func(c Component) bool { return c.Workload != nil && r.writes.CacheIsStale(c.Workload) }
	t.CacheStale = slices.ContainsFunc(t.Components, stale)
	return t, err
}

// possibleComponents includes every dedicated etcd until the master-operator has reported which ones the tenant has.
// It also includes the auxiliary components that the ClusterScaler names: a suspended backup has no agent.
func possibleComponents(cs *v1alpha1.ClusterScaler, tc *v1alpha1.TenantCluster) []string {
	all := ComponentsOf(tc)
	addAuxiliary := func(name string) {
		if _, found := auxiliary.Parse(name); found && !slices.Contains(all, name) {
			all = append(all, name)
		}
	}
	for i := range cs.Spec.Components {
		addAuxiliary(cs.Spec.Components[i].Name)
	}
	for i := range cs.Spec.Overrides {
		addAuxiliary(cs.Spec.Overrides[i].Name)
	}
	for _, resource := range v1alpha1.DedicatedResources() {
		if len(tc.Status.Sizes) == 0 {
			all = append(all, resource.Component())
		}
	}
	return all
}

// tenantComponents returns the components whose size the master-operator has reported.
func (r *Resolver) tenantComponents(ctx context.Context, tc *v1alpha1.TenantCluster) ([]Component, error) {
	namespace := tc.Status.Namespace
	pods, err := tenanttrust.Pods(ctx, r.cache, tc, client.UnsafeDisableDeepCopy)
	if err != nil || len(pods.Items) == 0 && !tenanttrust.NamespaceFollowsUID(tc) {
		return nil, err
	}
	components := make([]Component, 0, len(Components))
	for _, name := range ComponentsOf(tc) {
		i := slices.IndexFunc(tc.Status.Sizes, func(s v1alpha1.ComponentSize) bool { return s.Name == name })
		if i < 0 {
			continue
		}
		reported := &tc.Status.Sizes[i]
		selector := labels.SelectorFromValidatedSet(labels.Set{v1alpha1.ComponentLabel: name})
		c := Component{
			Name: name, WorkloadName: name, Namespace: namespace, Kind: WorkloadKind(name), Container: name,
			UID: tc.UID, Created: tc.CreationTimestamp.Time, Quorum: etcdnames.IsEtcd(name),
			// The status may lag behind spec.sizing, so the spec takes precedence.
			Size:           overlay(convert.SizeFromAPI(reported.Size), convert.ResourcesFromAPI(actuator.Resources(tc, name))),
			Initial:        convert.SizeFromAPI(reported.Initial),
			Replicas:       int(reported.Replicas),
			Pods:           livePods(pods.Items, selector),
			Selector:       selector,
			ForeignManager: actuator.OtherManager(tc, name),
			RestartedAt:    actuator.RestartedAt(tc, name),
		}
		if err := r.followMigration(ctx, &c, tc); err != nil {
			return nil, err
		}
		if aux, found := auxiliary.Parse(name); found {
			if err := r.locateAuxiliary(ctx, &c, aux, tc, pods.Items); err != nil {
				return nil, err
			}
		}
		components = append(components, c)
	}
	return components, nil
}

// followMigration replaces an etcd component with the standalone EtcdCluster to which it was migrated, which is scaled
// like a plain workload. An imported cluster has no StatefulSet, so the component stays as it is.
func (r *Resolver) followMigration(ctx context.Context, c *Component, tc *v1alpha1.TenantCluster) error {
	name := tc.MigrationTargetOf(c.Name)
	if name == "" {
		return nil
	}
	ref := v1alpha1.WorkloadComponent{Name: c.Name, Kind: kindStatefulSet, Workload: name, Container: Etcd}
	target, err := r.findWorkload(ctx, tc.Namespace, ref)
	if err == nil && target.Container != "" && target.Workload.GetLabels()[v1alpha1.EtcdClusterLabel] == name {
		*c = target
	}
	return client.IgnoreNotFound(err)
}

// dropTakenTargets leaves a migration's target to a ClusterScaler that names its StatefulSet, because both would react to
// the same OOM kill.
func (r *Resolver) dropTakenTargets(t *Target) {
	t.Components = slices.DeleteFunc(t.Components, func(c Component) bool {
		if c.Workload == nil { // Only a target has one.
			return false
		}
		isTarget := func(w v1alpha1.WorkloadRef) bool { return w.Kind == c.Kind && w.Name == c.WorkloadName }
		for _, other := range r.index.ForWorkloads(c.Namespace) {
			if other.DeletionTimestamp.IsZero() && slices.ContainsFunc(other.Spec.Workloads, isTarget) {
				t.Fault = cmp.Or(t.Fault, Fault{ReasonTargetTaken, fmt.Sprintf("ClusterScaler %s already manages StatefulSet %s, "+
					"to which the component %s was migrated; remove it from that ClusterScaler", other.Name, c.WorkloadName, c.Name)})
				return true
			}
		}
		return false
	})
}

// locateAuxiliary sets the workload, size and pods of a gateway, tunnel server or backup agent. pods are the tenant's.
func (r *Resolver) locateAuxiliary(
	ctx context.Context, c *Component, aux auxiliary.Component, tc *v1alpha1.TenantCluster, pods []corev1.Pod,
) error {
	c.Auxiliary, c.WorkloadName, c.Container = &aux, aux.Deployment, aux.Container
	c.Namespace = aux.Namespace(tc.Namespace, tc.Status.Namespace)
	c.Selector = labels.SelectorFromValidatedSet(aux.Selector(tc.Name))
	c.Size = convert.SizeFromRequirements(new(aux.Size(tc, convert.SizeToRequirements(c.Initial))))
	if aux.Backup != "" {
		var agents corev1.PodList
		err := r.cache.List(ctx, &agents, client.InNamespace(c.Namespace), cache.AgentsOf(aux.Backup), client.UnsafeDisableDeepCopy)
		if err != nil {
			return err
		}
		pods = agents.Items
	}
	c.Pods = slices.DeleteFunc(livePods(pods, c.Selector), func(pod *corev1.Pod) bool {
		return podresize.Container(pod, c.Container) == nil // it predates the sidecar
	})
	return nil
}

// overlay replaces the amounts of base with those that are set in top.
func overlay(base, top model.Size) model.Size {
	amounts := func(base, top model.Amounts) model.Amounts {
		return model.Amounts{CPU: cmp.Or(max(top.CPU, 0), base.CPU), Memory: cmp.Or(max(top.Memory, 0), base.Memory)}
	}
	base.Requests, base.Limits = amounts(base.Requests, top.Requests), amounts(base.Limits, top.Limits)
	return base
}

// livePods returns the pods that match a selector and have not terminated, sorted by name.
func livePods(pods []corev1.Pod, selector labels.Selector) (live []*corev1.Pod) {
	for i := range pods {
		if pod := &pods[i]; selector.Matches(labels.Set(pod.Labels)) && !nodefit.IsFinished(pod) {
			live = append(live, pod)
		}
	}
	slices.SortFunc(live, func(a, b *corev1.Pod) int { return cmp.Compare(a.Name, b.Name) })
	return live
}

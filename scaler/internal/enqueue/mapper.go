package enqueue

import (
	"context"
	"reflect"
	"slices"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/utils/clock"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/event"
	"sigs.k8s.io/controller-runtime/pkg/handler"
	"sigs.k8s.io/controller-runtime/pkg/predicate"
	"sigs.k8s.io/controller-runtime/pkg/reconcile"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/contract/auxiliary"
	"github.com/metapilot/metapilot/internal/sizing/podresize"
	"github.com/metapilot/metapilot/scaler/internal/cache"
	"github.com/metapilot/metapilot/scaler/internal/convert"
	"github.com/metapilot/metapilot/scaler/internal/target"
	"github.com/metapilot/metapilot/scaler/model"
	"github.com/metapilot/metapilot/scaler/policy"
)

// Mapper maps watched objects to the ClusterScalers that depend on them. Its For methods are handler.MapFuncs.
type Mapper struct {
	cache client.Reader
	index target.Index
	clock clock.PassiveClock
}

// NewMapper returns a Mapper.
func NewMapper(cache client.Reader, index target.Index, clock clock.PassiveClock) *Mapper {
	return &Mapper{cache: cache, index: index, clock: clock}
}

// ForTenant maps a TenantCluster.
func (m *Mapper) ForTenant(_ context.Context, o client.Object) []reconcile.Request {
	return requestsFor(m.index.ForTenant(client.ObjectKeyFromObject(o)))
}

// ForWorkload maps an object to all ClusterScalers of plain workloads in its namespace.
func (m *Mapper) ForWorkload(_ context.Context, o client.Object) []reconcile.Request {
	return requestsFor(m.index.ForWorkloads(o.GetNamespace()))
}

// ForNamed is like ForWorkload for an object whose name contains its workload's: the workload, its pods or its profile.
// It skips the discovered ClusterScalers of other workloads, because one namespace may have hundreds. The workload of a
// migration's target also belongs to the ClusterScaler of the tenant that it serves.
func (m *Mapper) ForNamed(ctx context.Context, o client.Object) []reconcile.Request {
	const keptLength = 58 // the API server truncates generateName to this length
	named := func(w v1alpha1.WorkloadRef) bool {
		return strings.Contains(o.GetName(), w.Name[:min(len(w.Name), keptLength)])
	}
	requests := requestsFor(slices.DeleteFunc(m.index.ForWorkloads(o.GetNamespace()), func(cs *v1alpha1.ClusterScaler) bool {
		return cs.Annotations[v1alpha1.DiscoveredByAnnotation] != "" && !slices.ContainsFunc(cs.Spec.Workloads, named)
	}))
	cluster := o.GetLabels()[v1alpha1.EtcdClusterLabel]
	if profile, isProfile := o.(*v1alpha1.WorkloadProfile); isProfile {
		cluster = profile.Spec.TargetRef.Name
	}
	return append(requests, m.forMigrationTarget(ctx, o.GetNamespace(), cluster)...)
}

// forMigrationTarget maps an EtcdCluster, whose StatefulSet has the same name, to the ClusterScalers of the tenant that it serves.
func (m *Mapper) forMigrationTarget(ctx context.Context, namespace, cluster string) (requests []reconcile.Request) {
	if cluster == "" {
		return nil
	}
	var tenants v1alpha1.TenantClusterList
	if err := m.cache.List(ctx, &tenants, client.InNamespace(namespace), cache.TenantsServedBy(cluster), client.UnsafeDisableDeepCopy); err != nil {
		ctrl.LoggerFrom(ctx).Error(err, "Failed to list TenantClusters from the cache")
	}
	for i := range tenants.Items {
		requests = append(requests, m.ForTenant(ctx, &tenants.Items[i])...)
	}
	return requests
}

// ForLabels maps a pod or WorkloadProfile by its tenant labels. Without them it belongs to a plain workload, or
// is a backup agent.
func (m *Mapper) ForLabels(ctx context.Context, o client.Object) []reconcile.Request {
	tenant := types.NamespacedName{Namespace: o.GetLabels()[v1alpha1.FleetLabel], Name: o.GetLabels()[v1alpha1.TenantLabel]}
	if tenant.Name != "" {
		return requestsFor(m.index.ForTenant(tenant))
	}
	requests := m.ForNamed(ctx, o)
	for _, name := range auxiliary.TenantsOf(o.GetLabels()) {
		requests = append(requests, requestsFor(m.index.ForTenant(types.NamespacedName{Namespace: o.GetNamespace(), Name: name}))...)
	}
	return requests
}

// ForNamespace maps an object to the ClusterScalers of the plain workloads and of the tenant in its namespace.
func (m *Mapper) ForNamespace(ctx context.Context, o client.Object) []reconcile.Request {
	requests := m.ForWorkload(ctx, o)
	var pods corev1.PodList
	ofTenant := client.HasLabels{v1alpha1.TenantLabel}
	err := m.cache.List(ctx, &pods, client.InNamespace(o.GetNamespace()), ofTenant, client.Limit(1))
	if err != nil {
		ctrl.LoggerFrom(ctx).Error(err, "Failed to list pods from the cache")
	}
	for i := range pods.Items {
		requests = append(requests, m.ForLabels(ctx, &pods.Items[i])...)
	}
	return requests
}

// ForCompetitor maps a ClusterScaler to the others with the same target, one of which may now become active.
func (m *Mapper) ForCompetitor(ctx context.Context, o client.Object) []reconcile.Request {
	cs := o.(*v1alpha1.ClusterScaler)
	requests := requestsFor(m.index.WithSameTarget(cs))
	for _, workload := range cs.Spec.Workloads {
		requests = append(requests, m.forMigrationTarget(ctx, cs.Namespace, workload.Name)...)
	}
	return requests
}

// Pods returns the event handler for pods.
func (m *Mapper) Pods() handler.EventHandler {
	return oomKillsFirst{handler.EnqueueRequestsFromMapFunc(m.ForLabels), m.clock}
}

// oomKillsFirst speeds up a failover. A new leader's initial list has low priority and takes minutes in a large fleet,
// so a pod with a recent OOM kill and no higher limit yet is treated as a new event.
type oomKillsFirst struct {
	handler.EventHandler
	clock clock.PassiveClock
}

func (h oomKillsFirst) Create(ctx context.Context, e event.CreateEvent, queue requestQueue) {
	pod := e.Object.(*corev1.Pod)
	for _, c := range slices.Concat(pod.Spec.Containers, pod.Spec.InitContainers) {
		for _, kill := range podresize.Kills(pod, c.Name) {
			if h.clock.Since(kill.At) < RecentWindow && kill.Limit >= c.Resources.Limits.Memory().Value() {
				e.IsInInitialList = false
			}
		}
	}
	h.EventHandler.Create(ctx, e, queue)
}

// Policies returns the event handler for ScalingPolicies. One policy can select the whole fleet, so it enqueues in
// batches and with low priority.
func (m *Mapper) Policies() handler.EventHandler {
	addSelected := func(queue requestQueue, policies ...client.Object) {
		selected := slices.DeleteFunc(m.index.All(), func(cs *v1alpha1.ClusterScaler) bool {
			selects := func(p client.Object) bool { return policy.Selects(p.(*v1alpha1.ScalingPolicy), cs) }
			return !slices.ContainsFunc(policies, selects)
		})
		addInBatches(queue, requestsFor(selected))
	}
	return handler.Funcs{
		CreateFunc: func(_ context.Context, e event.CreateEvent, q requestQueue) { addSelected(q, e.Object) },
		UpdateFunc: func(_ context.Context, e event.UpdateEvent, q requestQueue) { addSelected(q, e.ObjectOld, e.ObjectNew) },
		DeleteFunc: func(_ context.Context, e event.DeleteEvent, q requestQueue) { addSelected(q, e.Object) },
	}
}

// ProfileChanged passes the updates of a WorkloadProfile that can change a decision. Most only add a sample.
var ProfileChanged = predicate.Funcs{UpdateFunc: func(e event.UpdateEvent) bool {
	before, after := e.ObjectOld.(*v1alpha1.WorkloadProfile), e.ObjectNew.(*v1alpha1.WorkloadProfile)
	return !reflect.DeepEqual(recommendations(before), recommendations(after))
}}

// recommendations returns the profile data that decisions read, without the fields that can wait for the next check.
func recommendations(p *v1alpha1.WorkloadProfile) (all []model.Profile) {
	for i := range p.Status.Containers {
		profile := convert.ProfileFromAPI(p, p.Status.Containers[i].Name)
		profile.LastSample, profile.CPU.Recent, profile.Memory.Recent, profile.CPU.Mean = time.Time{}, nil, nil, 0
		profile.CPU.StdDev, profile.CPU.Asleep, profile.Memory.Asleep = 0, 0, 0
		all = append(all, profile)
	}
	return all
}

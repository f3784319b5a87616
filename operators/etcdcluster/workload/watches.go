package workload

import (
	fluxmeta "github.com/fluxcd/pkg/apis/meta"
	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	policyv1 "k8s.io/api/policy/v1"
	apimeta "k8s.io/apimachinery/pkg/api/meta"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/builder"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/predicate"
	"sigs.k8s.io/controller-runtime/pkg/reconcile"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/contract/drainapi"
	"github.com/metapilot/metapilot/internal/controller/prober"
	"github.com/metapilot/metapilot/operators/internal/etcdcache"
	"github.com/metapilot/metapilot/operators/internal/etcdset"
	"github.com/metapilot/metapilot/operators/internal/tenantgate"
	"github.com/metapilot/metapilot/operators/internal/watches"
)

func workloadKinds() []client.Object {
	return []client.Object{&corev1.Pod{}, &corev1.ConfigMap{}, &corev1.Service{}, &appsv1.StatefulSet{}, &policyv1.PodDisruptionBudget{}}
}

// SetupWithManager registers the controller for standalone clusters.
func (r *Reconciler) SetupWithManager(m ctrl.Manager) error {
	b := controllerFor(m, "etcdworkload", func(spec v1alpha1.EtcdClusterSpec) bool { return spec.Managed != nil })
	for _, kind := range append(workloadKinds(), &corev1.Secret{}) {
		b = b.WatchesRawSource(r.Cache.Source(kind, etcdcache.EnqueueCluster()))
	}
	return r.complete(b, r)
}

// SetupForTenants registers the controller for the etcds of tenants. Their objects are in the manager's cache, so it
// needs neither Cache nor Config.
func (r *Reconciler) SetupForTenants(m ctrl.Manager) error {
	b := controllerFor(m, "tenant-etcdworkload", func(spec v1alpha1.EtcdClusterSpec) bool { return spec.Tenant != nil }).
		Watches(&v1alpha1.TenantCluster{}, etcdcache.EnqueueClustersOfTenant(), watches.OnChange(tenantInputs))
	for _, kind := range workloadKinds() {
		b = b.Watches(kind, etcdcache.EnqueueTenantCluster())
	}
	return r.complete(b, reconcile.Func(r.reconcileTenant))
}

func controllerFor(m ctrl.Manager, name string, selects func(v1alpha1.EtcdClusterSpec) bool) *builder.Builder {
	selected := predicate.NewPredicateFuncs(func(o client.Object) bool { return selects(o.(*v1alpha1.EtcdCluster).Spec) })
	return ctrl.NewControllerManagedBy(m).Named(name).
		For(&v1alpha1.EtcdCluster{}, builder.WithPredicates(selected, watches.Changes(clusterInputs)))
}

func (r *Reconciler) complete(b *builder.Builder, reconciler reconcile.Reconciler) error {
	return prober.Complete(b, reconciler, prober.Options{Workers: r.Workers, Gate: tenantgate.ForClusters(r.Client), Forget: r.writes.Forget})
}

// clusterInputs returns the fields whose change triggers a reconcile. It omits the frequent updates about members.
func clusterInputs(ec *v1alpha1.EtcdCluster) any {
	s := ec.Status
	return []any{
		ec.UID, ec.Generation, ec.Annotations[fluxmeta.ReconcileRequestAnnotation], drainapi.Requests(ec),
		s.Replicas, s.Lock, s.Hibernated, s.Identity != nil, s.Bootstrapped, s.Disruption, s.RollingOut, etcdset.Voters(s),
		apimeta.FindStatusCondition(s.Conditions, v1alpha1.WorkloadReadyCondition) != nil, s.TemplateHistoryDigest,
	}
}

// tenantInputs returns the fields that decide how the stored Spec is read. Other changes rewrite its ConfigMap.
func tenantInputs(tc *v1alpha1.TenantCluster) any {
	inputs := []any{tc.Status.Namespace, isPaused(tc), etcdset.StopsEtcd(tc), tc.Spec.Etcd, tc.Spec.Placement, tc.Spec.Identity}
	for _, dedicated := range tc.Status.DedicatedEtcds {
		inputs = append(inputs, dedicated.Resource, dedicated.Removing)
	}
	return inputs
}

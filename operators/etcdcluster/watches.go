package etcdcluster

import (
	"cmp"
	"context"
	"fmt"

	corev1 "k8s.io/api/core/v1"
	apimeta "k8s.io/apimachinery/pkg/api/meta"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/handler"
	"sigs.k8s.io/controller-runtime/pkg/reconcile"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/controller/prober"
	"github.com/metapilot/metapilot/operators/internal/etcdcache"
	"github.com/metapilot/metapilot/operators/internal/etcdset"
	"github.com/metapilot/metapilot/operators/internal/tenantgate"
	"github.com/metapilot/metapilot/operators/internal/watches"
)

// clusterIndex indexes backups, inspections and restores by their cluster, and tenants by those that they were migrated to.
const clusterIndex = "etcdcluster.clusterRef"

// SetupWithManager registers the controller.
func (r *Reconciler) SetupWithManager(m ctrl.Manager) error {
	b := ctrl.NewControllerManagedBy(m).Named("etcdcluster").
		For(&v1alpha1.EtcdCluster{}, watches.OnChange(clusterInputs)).
		Watches(&v1alpha1.TenantCluster{}, etcdcache.EnqueueClustersOfTenant(), watches.OnChange(tenantInputs))
	for _, kind := range []client.Object{&corev1.Pod{}, &corev1.PersistentVolumeClaim{}} {
		b = b.Watches(kind, etcdcache.EnqueueTenantCluster()).WatchesRawSource(r.Cache.Source(kind, etcdcache.EnqueueCluster()))
	}
	for _, kind := range []client.Object{&v1alpha1.EtcdBackup{}, &v1alpha1.EtcdInspection{}} {
		index := func(o client.Object) []string { return []string{featureOf(o).cluster} }
		if err := m.GetFieldIndexer().IndexField(context.Background(), kind, clusterIndex, index); err != nil {
			return fmt.Errorf("indexing %T: %w", kind, err)
		}
		b = b.Watches(kind, handler.EnqueueRequestsFromMapFunc(clusterOfFeature),
			watches.OnChange(func(o client.Object) any { return []string{featureOf(o).cluster, featureOf(o).state} }))
	}
	if err := m.GetFieldIndexer().IndexField(context.Background(), &v1alpha1.EtcdRestore{}, clusterIndex, restoredCluster); err != nil {
		return fmt.Errorf("indexing EtcdRestores: %w", err)
	}
	b = b.Watches(&v1alpha1.EtcdRestore{}, handler.EnqueueRequestsFromMapFunc(clusterOfRestore),
		watches.OnChange(func(r *v1alpha1.EtcdRestore) any { return []any{r.Status.Phase, restoreCondition(r)} }))
	if err := m.GetFieldIndexer().IndexField(context.Background(), &v1alpha1.TenantCluster{}, clusterIndex, etcdcache.TargetsOf); err != nil {
		return fmt.Errorf("indexing TenantClusters: %w", err)
	}
	return prober.Complete(b, r, prober.Options{
		Workers: cmp.Or(r.Workers, defaultWorkers), Gate: tenantgate.ForClusters(r.Client), Forget: r.forget,
	})
}

// clusterInputs returns the fields whose change triggers a reconcile. Most of the status is left out, to avoid a loop.
func clusterInputs(ec *v1alpha1.EtcdCluster) any {
	workload := apimeta.FindStatusCondition(ec.Status.Conditions, v1alpha1.WorkloadReadyCondition)
	return []any{ec.UID, ec.Generation, ec.Annotations, ec.Status.Lock, workload}
}

func tenantInputs(tc *v1alpha1.TenantCluster) any {
	s := &tc.Status
	inputs := []any{tc.Spec.Etcd, s.Namespace, s.Etcd.MembersInUse, s.Etcd.RollingOut, etcdset.StopsEtcd(tc), etcdcache.TargetsOf(tc)}
	for _, dedicated := range s.DedicatedEtcds {
		inputs = append(inputs, dedicated.DedicatedEtcd, dedicated.MembersInUse, dedicated.RollingOut, dedicated.Removing)
	}
	return inputs
}

func clusterOfFeature(_ context.Context, o client.Object) []reconcile.Request {
	return []reconcile.Request{watches.Request(o.GetNamespace(), featureOf(o).cluster)}
}

// clusterOfRestore also covers a restore that has just ended, because it is called for the old object too.
func clusterOfRestore(_ context.Context, o client.Object) (requests []reconcile.Request) {
	for _, name := range restoredCluster(o) {
		requests = append(requests, watches.Request(o.GetNamespace(), name))
	}
	return requests
}

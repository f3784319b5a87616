package tenantcluster

import (
	"errors"
	"net"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	networkingv1 "k8s.io/api/networking/v1"
	policyv1 "k8s.io/api/policy/v1"
	"k8s.io/apimachinery/pkg/labels"
	utilruntime "k8s.io/apimachinery/pkg/util/runtime"
	"k8s.io/utils/clock"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/cache"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/handler"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/controller/prober"
	"github.com/metapilot/metapilot/internal/controller/shard"
	etcdworkload "github.com/metapilot/metapilot/operators/etcdcluster/workload"
	"github.com/metapilot/metapilot/operators/internal/watches"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/clusterapi"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/idle"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/namespaces"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/related"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/safeguard"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/sizer"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/tenant"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/upgradestate"
)

// SetupWithManager registers the controller, and the one that runs the pods of its EtcdClusters.
func (r *Reconciler) SetupWithManager(m ctrl.Manager) (err error) {
	r.agentIndex, err = sizer.NewAgentIndex(m, "tenantcluster")
	if err != nil {
		return err
	}
	idleness := &idle.Reconciler{Client: r.Client, Direct: r.Direct, Clock: r.Clock}
	etcds := &etcdworkload.Reconciler{Client: r.Client, Direct: r.Direct, Recorder: r.Recorder, Clock: r.Clock, Workers: r.Workers, Dialer: r.Dialer}
	if err := errors.Join(namespaces.Index(m), idleness.SetupWithManager(m), etcds.SetupForTenants(m)); err != nil {
		return err
	}
	r.namespacesIndexed = true
	byEtcdName := handler.EnqueueRequestsFromMapFunc(related.TenantsOfEtcdCluster)
	b := ctrl.NewControllerManagedBy(m).Named("tenantcluster").
		For(&v1alpha1.TenantCluster{}, watches.OnChange(tenantInputs)).
		Watches(&v1alpha1.EtcdCluster{}, byEtcdName, related.EtcdClusterChanged).
		Watches(&v1alpha1.EtcdMigration{}, byEtcdName, watches.OnChange(splitProgress)).
		Watches(&v1alpha1.UpgradePolicy{}, handler.EnqueueRequestsFromMapFunc(upgradestate.AdmittedTenants)).
		Watches(&corev1.ResourceQuota{}, handler.EnqueueRequestsFromMapFunc(related.Tenant)).
		WatchesRawSource(r.routeWatches.Source(m.GetCache()))
	for _, object := range Watched() {
		b = b.Watches(object, handler.EnqueueRequestsFromMapFunc(related.Tenant))
	}
	return prober.Complete(b, r, prober.Options{Workers: r.Workers, Gate: &shard.Gate{}, Forget: r.forgetDeleted})
}

// tenantInputs selects the fields that trigger a reconcile at once. The periodic check finds other changes of the status.
func tenantInputs(tc *v1alpha1.TenantCluster) any {
	return []any{
		tc.UID, tc.Generation, tc.Annotations, tc.Labels, tc.OwnerReferences, tc.Finalizers,
		tc.Status.Idle.Hibernates(tc.Spec.HibernationSchedule), tenant.EndpointReason(tc),
	}
}

// splitProgress selects the fields to watch on the EtcdMigration that moves a resource to its dedicated etcd.
func splitProgress(m *v1alpha1.EtcdMigration) any { return []any{m.Status.Phase, len(m.Finalizers)} }

// Watched are the kinds that the operator creates, and their pods.
func Watched() []client.Object {
	return []client.Object{
		&corev1.Namespace{}, &corev1.Service{}, &corev1.ConfigMap{}, &corev1.Secret{}, &corev1.Pod{},
		&appsv1.Deployment{}, &appsv1.StatefulSet{}, &policyv1.PodDisruptionBudget{}, &networkingv1.NetworkPolicy{},
	}
}

// Cached restricts the cache to tenants' objects, because the meta cluster may hold many others.
func Cached() map[client.Object]cache.ByObject {
	ours, err := labels.Parse(v1alpha1.TenantLabel) // selects objects that have the label
	utilruntime.Must(err)
	narrowed := map[client.Object]cache.ByObject{}
	for _, object := range Watched() {
		narrowed[object] = cache.ByObject{Label: ours}
	}
	return narrowed
}

// SetupClusterAPI registers the controller for the Clusters that own tenants. Unless manage is set, it only reports.
func SetupClusterAPI(m ctrl.Manager, workers int, manage bool) error {
	r := &clusterapi.Reconciler{Client: m.GetClient(), Direct: m.GetAPIReader(), Recorder: m.GetEventRecorder(Owner), Manage: manage}
	return r.SetupWithManager(m, workers)
}

// SetupSafeguards registers the controller that checks what tenants rely on outside their own pods.
func SetupSafeguards(m ctrl.Manager, workers int) error {
	r := &safeguard.Reconciler{
		Client: m.GetClient(), Direct: m.GetAPIReader(), Recorder: m.GetEventRecorder(Owner), Clock: clock.RealClock{},
		Dial: (&net.Dialer{}).DialContext,
	}
	return r.SetupWithManager(m, workers, related.Tenant)
}

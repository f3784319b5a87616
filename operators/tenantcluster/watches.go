package tenantcluster

import (
	"context"
	"errors"
	"sync"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	networkingv1 "k8s.io/api/networking/v1"
	policyv1 "k8s.io/api/policy/v1"
	"k8s.io/apimachinery/pkg/api/equality"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/apimachinery/pkg/runtime/schema"
	utilruntime "k8s.io/apimachinery/pkg/util/runtime"
	"k8s.io/client-go/util/workqueue"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/builder"
	"sigs.k8s.io/controller-runtime/pkg/cache"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/event"
	"sigs.k8s.io/controller-runtime/pkg/handler"
	"sigs.k8s.io/controller-runtime/pkg/predicate"
	"sigs.k8s.io/controller-runtime/pkg/reconcile"
	"sigs.k8s.io/controller-runtime/pkg/source"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/controller/prober"
	"github.com/metapilot/metapilot/internal/controller/shard"
	"github.com/metapilot/metapilot/operators/etcdcluster/workload"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/related"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/sizer"
	tenantinfo "github.com/metapilot/metapilot/operators/tenantcluster/internal/tenant"
)

// SetupWithManager registers the controller, and the one that runs the pods of its EtcdClusters.
func (r *Reconciler) SetupWithManager(m ctrl.Manager) (err error) {
	if r.agentIndex, err = sizer.NewAgentIndex(m, "tenantcluster"); err != nil {
		return err
	}
	etcds := &workload.Reconciler{Client: r.Client, Direct: r.Direct, Recorder: r.Recorder, Clock: r.Clock, Workers: r.Workers, Dialer: r.Dialer}
	if err := errors.Join(r.indexNamespaces(m), r.setupIdle(m), etcds.SetupForTenants(m)); err != nil {
		return err
	}
	r.routeWatches.cache = m.GetCache()
	b := ctrl.NewControllerManagedBy(m).Named("tenantcluster").
		For(&v1alpha1.TenantCluster{}, builder.WithPredicates(tenantChanged)).
		Watches(&v1alpha1.EtcdCluster{}, handler.EnqueueRequestsFromMapFunc(related.TenantsOfEtcdCluster),
			builder.WithPredicates(related.EtcdClusterChanged)).
		Watches(&v1alpha1.UpgradePolicy{}, handler.EnqueueRequestsFromMapFunc(admittedTenants)).
		Watches(&corev1.ResourceQuota{}, handler.EnqueueRequestsFromMapFunc(tenantOf)).
		WatchesRawSource(source.Func(r.routeWatches.start))
	for _, object := range Watched() {
		b = b.Watches(object, handler.EnqueueRequestsFromMapFunc(tenantOf))
	}
	return prober.Complete(watchSplits(b), r, prober.Options{Workers: r.Workers, Gate: &shard.Gate{}, Forget: r.forgetDeleted})
}

// tenantChanged ignores the status, except for the findings that the tenant is idle or its endpoint is down.
var tenantChanged = predicate.Funcs{UpdateFunc: func(e event.UpdateEvent) bool {
	inputs := func(o client.Object) []any {
		tc := o.(*v1alpha1.TenantCluster)
		return []any{
			tc.UID, tc.Generation, tc.Annotations, tc.Labels, tc.OwnerReferences, tc.Finalizers,
			tc.Status.Idle.Hibernates(tc.Spec.HibernationSchedule), tenantinfo.EndpointReason(tc),
		}
	}
	return !equality.Semantic.DeepEqual(inputs(e.ObjectOld), inputs(e.ObjectNew))
}}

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

var tenantOf = related.Tenant

type requestQueue = workqueue.TypedRateLimitingInterface[reconcile.Request]

// routeWatches watches the metadata of a kind of route once a tenant has used it, because the CRDs are optional.
type routeWatches struct {
	cache   cache.Cache
	queue   requestQueue
	started sync.Map // schema.GroupVersionKind -> true
}

func (w *routeWatches) start(_ context.Context, queue requestQueue) error {
	w.queue = queue
	return nil
}

// ensure needs the context of a reconcile, which lasts as long as the controller.
func (w *routeWatches) ensure(ctx context.Context, kind schema.GroupVersionKind) error {
	if _, started := w.started.LoadOrStore(kind, true); started || w.queue == nil {
		return nil
	}
	route := &metav1.PartialObjectMetadata{}
	route.SetGroupVersionKind(kind)
	informer, err := w.cache.GetInformer(ctx, route, cache.BlockUntilSynced(false))
	if err != nil {
		w.started.Delete(kind)
		return err
	}
	return (&source.Informer{Informer: informer, Handler: handler.EnqueueRequestsFromMapFunc(tenantOf)}).Start(ctx, w.queue)
}

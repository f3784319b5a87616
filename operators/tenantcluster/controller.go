package tenantcluster

import (
	"context"
	"errors"
	"fmt"
	"sync"

	"github.com/fluxcd/pkg/runtime/jitter"
	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	networkingv1 "k8s.io/api/networking/v1"
	policyv1 "k8s.io/api/policy/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/labels"
	utilcache "k8s.io/apimachinery/pkg/util/cache"
	utilruntime "k8s.io/apimachinery/pkg/util/runtime"
	"k8s.io/client-go/tools/events"
	"k8s.io/utils/clock"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/builder"
	"sigs.k8s.io/controller-runtime/pkg/cache"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/controller"
	"sigs.k8s.io/controller-runtime/pkg/handler"
	"sigs.k8s.io/controller-runtime/pkg/predicate"
	"sigs.k8s.io/controller-runtime/pkg/reconcile"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/apply"
	"github.com/metapilot/metapilot/operators/internal/status"
	"github.com/metapilot/metapilot/operators/tenantcluster/plan"
)

// Owner is the controller's name: in field management, events and metrics.
const Owner = "master-operator"

// Finalizer keeps a TenantCluster until nothing of its tenant is left.
const Finalizer = "metapilot.io/tenantcluster"

// Reconciler keeps tenants running.
type Reconciler struct {
	Client   client.Client // reads come from the cache
	Direct   client.Reader // reads of what is not worth a cache
	Recorder events.EventRecorder
	Clock    clock.PassiveClock
	Config   plan.Config
	Network  plan.MetaNetwork
	Workers  int // TenantClusters that are reconciled at the same time
	// StartQueue limits how many new or waking tenants start at the same time. It may be nil.
	StartQueue *StartQueue

	admitted    sync.Map // key of a TenantCluster -> letIn
	inspections sync.Map // key of a TenantCluster -> *inspection
	writes      apply.History
	agentIndex  agentIndex

	namespacesIndexed bool

	pullSecretsOnce sync.Once
	pullSecretCache *utilcache.Expiring
}

// SetupWithManager registers the controller.
func (r *Reconciler) SetupWithManager(m ctrl.Manager) (err error) {
	if r.agentIndex, err = newAgentIndex(m, "tenantcluster"); err != nil {
		return err
	}
	if err := errors.Join(r.indexNamespaces(m), r.setupIdle(m)); err != nil {
		return err
	}
	b := ctrl.NewControllerManagedBy(m).Named("tenantcluster").
		For(&v1alpha1.TenantCluster{}, builder.WithPredicates(
			predicate.Or(predicate.GenerationChangedPredicate{}, predicate.AnnotationChangedPredicate{}))).
		Watches(&v1alpha1.EtcdCluster{}, handler.EnqueueRequestsFromMapFunc(tenantOfEtcdCluster),
			builder.WithPredicates(etcdClusterChanged)).
		Watches(&v1alpha1.UpgradePolicy{}, handler.EnqueueRequestsFromMapFunc(admittedTenants)).
		WithOptions(controller.Options{MaxConcurrentReconciles: r.Workers})
	for _, object := range Watched() {
		b = b.Watches(object, handler.EnqueueRequestsFromMapFunc(tenantOf))
	}
	return watchSplits(b).Complete(r)
}

// Watched are the kinds that the operator makes, and the pods that come of them.
func Watched() []client.Object {
	return []client.Object{
		&corev1.Namespace{}, &corev1.Service{}, &corev1.ConfigMap{}, &corev1.Secret{}, &corev1.Pod{},
		&appsv1.Deployment{}, &appsv1.StatefulSet{}, &policyv1.PodDisruptionBudget{}, &networkingv1.NetworkPolicy{},
	}
}

// Cached narrows the cache to what belongs to tenants: the meta cluster may hold far more.
func Cached() map[client.Object]cache.ByObject {
	ours, err := labels.Parse(v1alpha1.TenantLabel) // it exists
	utilruntime.Must(err)
	narrowed := map[client.Object]cache.ByObject{}
	for _, object := range Watched() {
		narrowed[object] = cache.ByObject{Label: ours}
	}
	return narrowed
}

// tenantOf finds the TenantCluster of an object by its labels.
func tenantOf(_ context.Context, o client.Object) []reconcile.Request {
	key := client.ObjectKey{Namespace: o.GetLabels()[v1alpha1.FleetLabel], Name: o.GetLabels()[v1alpha1.TenantLabel]}
	if key.Namespace == "" || key.Name == "" {
		return nil
	}
	return []reconcile.Request{{NamespacedName: key}}
}

// Reconcile keeps one tenant running: observe, decide, act, report.
func (r *Reconciler) Reconcile(ctx context.Context, request reconcile.Request) (reconcile.Result, error) {
	tc := &v1alpha1.TenantCluster{}
	if err := r.Client.Get(ctx, request.NamespacedName, tc); err != nil {
		r.forgetDeleted(request.NamespacedName)
		return reconcile.Result{}, client.IgnoreNotFound(err)
	}
	if stop, result, err := r.stopIfPaused(ctx, tc); stop {
		return result, err
	}
	if err := r.checkSecretAccess(ctx, tc); err != nil {
		return r.reportNoSecretAccess(ctx, tc, err)
	}
	obs := plan.Observed{Now: r.Clock.Now(), Tenant: tc, Deployments: map[string]plan.Deployment{}}
	if err := r.requestFinalBackup(ctx, &obs); err != nil {
		return retry(err)
	}
	if !tc.DeletionTimestamp.IsZero() && !awaitsFinalBackup(tc) {
		return r.remove(ctx, tc)
	}
	location, err := r.locate(ctx, &obs)
	if err != nil {
		return retry(err)
	}
	if location.Stalled() {
		p := plan.Unplaced(obs, location)
		return r.finish(ctx, obs, p, false, r.createEtcdCluster(ctx, p.EtcdCluster))
	}
	vault, err := r.observe(ctx, &obs)
	if err != nil {
		return reconcile.Result{}, fmt.Errorf("observing: %w", err)
	}
	p, checkErr := r.decide(ctx, obs)
	changed, actErr := r.act(ctx, tc, vault, p)
	return r.finish(ctx, obs, p, changed, errors.Join(checkErr, actErr))
}

// forgetDeleted also covers a TenantCluster that never had the finalizer.
func (r *Reconciler) forgetDeleted(key client.ObjectKey) {
	r.admitted.Delete(key)
	r.inspections.Delete(key)
	forget(key)
}

// retry ends a reconcile that could not go on. A conflict only means that the cache is behind.
func retry(err error) (reconcile.Result, error) {
	if apierrors.IsConflict(err) {
		return reconcile.Result{RequeueAfter: settle}, nil
	}
	return reconcile.Result{}, err
}

// finish reports the outcome of a reconcile and schedules the next.
func (r *Reconciler) finish(
	ctx context.Context, obs plan.Observed, p plan.Plan, changed bool, actErr error,
) (reconcile.Result, error) {
	tc := obs.Tenant
	reportErr := r.report(ctx, tc, p, actErr)
	measure(tc, obs.Function)
	if isRefusal(actErr) {
		ctrl.LoggerFrom(ctx).Error(actErr, "Admission rejected an object")
		return reconcile.Result{RequeueAfter: jitter.JitteredIntervalDuration(refusalRetry)}, status.IgnoreConflict(reportErr)
	}
	if err := errors.Join(actErr, status.IgnoreConflict(reportErr)); err != nil {
		return reconcile.Result{}, err
	}
	if changed || reportErr != nil { // what was made is seen by its watch; what needed it comes next
		return reconcile.Result{RequeueAfter: settle}, nil
	}
	return reconcile.Result{RequeueAfter: jitter.JitteredIntervalDuration(p.Recheck)}, nil
}

func (r *Reconciler) applier() apply.Applier {
	return apply.Applier{Client: r.Client, Owner: Owner, History: &r.writes}
}

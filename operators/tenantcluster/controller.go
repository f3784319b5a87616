package tenantcluster

import (
	"context"
	"errors"
	"fmt"

	fluxmeta "github.com/fluxcd/pkg/apis/meta"
	"github.com/fluxcd/pkg/runtime/jitter"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/equality"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/tools/events"
	"k8s.io/utils/clock"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/controller/controllerutil"
	"sigs.k8s.io/controller-runtime/pkg/reconcile"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/controller/conditions"
	"github.com/metapilot/metapilot/internal/controller/prober"
	"github.com/metapilot/metapilot/internal/controller/secretscope"
	"github.com/metapilot/metapilot/internal/etcd/etcdaccess"
	"github.com/metapilot/metapilot/operators/internal/agentrun"
	"github.com/metapilot/metapilot/operators/internal/apply"
	"github.com/metapilot/metapilot/operators/internal/status"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/etcdclusters"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/metacluster"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/namespaces"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/routes"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/secrets"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/sizer"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/startqueue"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/telemetry"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/tenant"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/tenantapi"
	"github.com/metapilot/metapilot/operators/tenantcluster/plan"
)

// Owner is the controller's name: in field management, events and metrics.
const Owner = metacluster.Owner

// Finalizer blocks the deletion of a TenantCluster until its tenant has been cleaned up.
const Finalizer = tenant.Finalizer

// Sizer is the controller that applies spec.sizing to a tenant's pods.
type Sizer = sizer.Sizer

// StartQueue limits how many new or waking tenants start at the same time.
type StartQueue = startqueue.Queue

// Reconciler reconciles TenantClusters.
type Reconciler struct {
	Client   client.Client // reads come from the cache
	Direct   client.Reader // uncached reads
	Recorder events.EventRecorder
	Clock    clock.PassiveClock
	Config   plan.Config
	Network  plan.MetaNetwork
	Workers  int // TenantClusters that are reconciled at the same time
	// RequireSecretLabel mounts only Secrets with v1alpha1.TenantReadableLabel.
	RequireSecretLabel bool
	// StartQueue limits how many new or waking tenants start at the same time. It may be nil.
	StartQueue *StartQueue
	// Dialer, if set, opens the connections to etcd members.
	Dialer etcdaccess.Dialer

	apiHistory        tenantapi.History
	writes            apply.History
	sources           secrets.Sources
	routeWatches      routes.Watches
	agentIndex        sizer.AgentIndex
	namespacesIndexed bool
}

// Reconcile keeps one tenant running: observe, decide, act, report.
func (r *Reconciler) Reconcile(ctx context.Context, request reconcile.Request) (reconcile.Result, error) {
	tc := &v1alpha1.TenantCluster{}
	if err := r.Client.Get(ctx, request.NamespacedName, tc); err != nil {
		r.forgetDeleted(request.NamespacedName)
		return reconcile.Result{}, client.IgnoreNotFound(err)
	}
	paused, err := r.updatePaused(ctx, tc)
	if err != nil {
		return retry(err)
	}
	if err := r.Client.Get(ctx, secrets.AdminSecret(tc), &corev1.Secret{}); client.IgnoreNotFound(err) != nil {
		return r.reportNoSecretAccess(ctx, tc, err)
	}
	if paused {
		return r.monitorPaused(ctx, tc)
	}
	obs := plan.Observed{Now: r.Clock.Now(), Tenant: tc}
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
		return r.reportAndRequeue(ctx, &observation{Observed: obs}, p, false, r.etcds(tc).Write(ctx, p.EtcdCluster))
	}
	return r.observeThen(ctx, obs, func(ctx context.Context, o *observation) (reconcile.Result, error) {
		p := plan.DecideTenant(o.Observed, r.Config)
		changed, actErr := r.act(ctx, tc, o.vault, p)
		return r.reportAndRequeue(ctx, o, p, changed, actErr)
	})
}

// observeThen observes a located tenant without occupying a worker, and then calls next.
func (r *Reconciler) observeThen(
	ctx context.Context, obs plan.Observed, next func(context.Context, *observation) (reconcile.Result, error),
) (reconcile.Result, error) {
	return prober.Observe(ctx, func(ctx context.Context) prober.Step {
		obs.Now = r.Clock.Now()
		o, err := r.observe(ctx, obs)
		if err != nil {
			return prober.Done(reconcile.Result{}, fmt.Errorf("observing: %w", err))
		}
		return func(ctx context.Context) (reconcile.Result, error) { return next(ctx, o) }
	})
}

// forgetDeleted drops the in-memory state and metrics of a deleted TenantCluster, even if it never had the finalizer.
func (r *Reconciler) forgetDeleted(key client.ObjectKey) {
	r.apiHistory.Forget(key)
	telemetry.Forget(key)
}

// retry ends a reconcile that could not go on. A conflict only means that the cache is behind.
func retry(err error) (reconcile.Result, error) {
	if apierrors.IsConflict(err) {
		return reconcile.Result{RequeueAfter: cacheLag}, nil
	}
	return reconcile.Result{}, err
}

// reportAndRequeue reports the outcome of a reconcile and schedules the next.
func (r *Reconciler) reportAndRequeue(
	ctx context.Context, o *observation, p plan.Plan, changed bool, actErr error,
) (reconcile.Result, error) {
	tc := o.Tenant
	reportErr := r.report(ctx, tc, p, actErr)
	telemetry.RecordMetrics(ctx, r.Client, tc, o.Function)
	if agentrun.IsDenied(actErr) {
		ctrl.LoggerFrom(ctx).Error(actErr, "Admission rejected an object")
		return reconcile.Result{RequeueAfter: jitter.JitteredIntervalDuration(refusalRetry)}, status.IgnoreConflict(reportErr)
	}
	if err := errors.Join(actErr, status.IgnoreConflict(reportErr)); err != nil {
		return reconcile.Result{}, err
	}
	if changed || reportErr != nil { // dependent steps follow once the cache has the writes
		return reconcile.Result{RequeueAfter: cacheLag}, nil
	}
	if p.Recheck > checkPeriod { // The tenant is in steady state, so cheaper checks replace reconciles.
		return r.scheduleChecks(ctx, o, p.Recheck), nil
	}
	return reconcile.Result{RequeueAfter: jitter.JitteredIntervalDuration(p.Recheck)}, nil
}

func (r *Reconciler) meta() metacluster.Client {
	return metacluster.Client{Client: r.Client, Direct: r.Direct, History: &r.writes, Indexed: r.namespacesIndexed}
}

func (r *Reconciler) etcds(tc *v1alpha1.TenantCluster) etcdclusters.Client {
	return etcdclusters.Client{Client: r.Client, Direct: r.Direct, Tenant: tc}
}

func (r *Reconciler) api(tc *v1alpha1.TenantCluster, v *secrets.Vault) tenantapi.Client {
	return tenantapi.Client{Tenant: tc, Vault: v, Clock: r.Clock, History: &r.apiHistory}
}

// reportNoSecretAccess stalls a tenant if the operator may not access Secrets next to it. Its pods are left as they are.
func (r *Reconciler) reportNoSecretAccess(
	ctx context.Context, tc *v1alpha1.TenantCluster, cause error,
) (reconcile.Result, error) {
	if !errors.Is(cause, secretscope.ErrNotAllowed) {
		return reconcile.Result{}, cause
	}
	before := tc.DeepCopy()
	if !tenant.IsTrue(tc.Status.Conditions, v1alpha1.PausedCondition) {
		tc.Status.ObservedGeneration = tc.Generation
	}
	conditions.Set(tc, r.Clock.Now(),
		conditions.Is(v1alpha1.StalledCondition, v1alpha1.NamespaceNotAllowedReason, cause.Error()),
		conditions.IsNot(v1alpha1.ReadyCondition, v1alpha1.NamespaceNotAllowedReason, cause.Error()))
	telemetry.RecordMetrics(ctx, r.Client, tc, plan.Function{})
	result := reconcile.Result{RequeueAfter: jitter.JitteredIntervalDuration(refusalRetry)}
	return result, status.IgnoreConflict(r.patchStatus(ctx, before, tc))
}

// locate finds the tenant's namespace and stores it. Unless the Location is stalled, plan.Namespace then names one that
// the tenant owns or may create. locate also adds the finalizer, which must be set before any object is created.
func (r *Reconciler) locate(ctx context.Context, obs *plan.Observed) (plan.Location, error) {
	tc := obs.Tenant
	found, err := namespaces.Locate(ctx, r.meta(), tc)
	if err == nil && !found.Stalled() {
		err = r.storeLocation(ctx, tc, found.Location)
	}
	if err != nil {
		return plan.Location{}, err
	}
	obs.NamespaceMissing, obs.OtherNamespaces, obs.EtcdCluster = found.Missing, found.Others, found.EtcdCluster
	before := tc.DeepCopy()
	if controllerutil.AddFinalizer(tc, Finalizer) {
		err = r.meta().PatchLocked(ctx, before, tc)
	}
	return found.Location, err
}

// storeLocation writes status.namespace before anything is created. A restored tenant gets its identity first, because a
// namespace in the status without an identity marks a new tenant.
func (r *Reconciler) storeLocation(ctx context.Context, tc *v1alpha1.TenantCluster, l plan.Location) error {
	if l.Identity != nil && !equality.Semantic.DeepEqual(l.Identity, tc.Spec.Identity) {
		before := tc.DeepCopy()
		tc.Spec.Identity = l.Identity
		if err := r.patchIdentity(ctx, before, tc); err != nil {
			return err
		}
	}
	if tc.Status.Namespace == l.Namespace {
		return nil
	}
	reason, message := "Creating", "creating the control plane in namespace "+l.Namespace
	if l.Identity != nil {
		reason, message = "Adopting", "adopting the control plane in namespace "+l.Namespace
	}
	before := tc.DeepCopy()
	tc.Status.Namespace = l.Namespace
	return r.reportProgress(ctx, before, tc, reason, message)
}

// recordIdentity writes spec.identity. tc keeps its old generation, which is the one the plan's status describes.
func (r *Reconciler) recordIdentity(ctx context.Context, tc *v1alpha1.TenantCluster, record *plan.Record) error {
	if record == nil {
		return nil
	}
	after := tc.DeepCopy()
	after.Spec.Identity = record.Identity
	delete(after.Annotations, v1alpha1.RegenerateCredentialsAnnotation)
	if record.Regenerate != "" {
		metav1.SetMetaDataAnnotation(&after.ObjectMeta, v1alpha1.RegenerateCredentialsAnnotation, record.Regenerate)
	}
	if err := r.patchIdentity(ctx, tc, after); err != nil {
		return err
	}
	tc.Spec.Identity, tc.Annotations, tc.ResourceVersion = record.Identity, after.Annotations, after.ResourceVersion
	return nil
}

func (r *Reconciler) patchIdentity(ctx context.Context, before, after *v1alpha1.TenantCluster) error {
	if err := r.meta().PatchLocked(ctx, before, after); err != nil {
		return fmt.Errorf("writing spec.identity: %w", err)
	}
	return nil
}

// awaitsFinalBackup reports whether a deleted tenant is still reconciled like any other.
func awaitsFinalBackup(tc *v1alpha1.TenantCluster) bool {
	return controllerutil.ContainsFinalizer(tc, Finalizer) && plan.AwaitsFinalBackup(tc)
}

// requestFinalBackup requests a last snapshot from the EtcdBackups of a deleted tenant. A condition records that the
// snapshot is stored, because the EtcdBackups stop working during the deletion.
func (r *Reconciler) requestFinalBackup(ctx context.Context, obs *plan.Observed) (err error) {
	tc := obs.Tenant
	if !awaitsFinalBackup(tc) {
		return nil
	}
	obs.Backups, err = metacluster.ActiveBackups(ctx, r.Direct, tc)
	if err != nil {
		return err
	}
	if plan.FinalBackupStored(tc, obs.Backups) {
		stored := conditions.Is(v1alpha1.FinalBackupCondition, "Stored", "the final snapshot is stored")
		return r.reportProgress(ctx, tc.DeepCopy(), tc, "Deleting", stored.Message, stored)
	}
	for _, backup := range obs.Backups {
		if request := plan.FinalBackupRequest(tc); backup.Annotations[fluxmeta.ReconcileRequestAnnotation] != request {
			err = errors.Join(err, r.meta().RequestSnapshot(ctx, tc.Namespace, backup.Name, request))
		}
	}
	return err
}

// remove applies the deletion policy, and removes the finalizer once the tenant's objects, pods and volumes are gone.
func (r *Reconciler) remove(ctx context.Context, tc *v1alpha1.TenantCluster) (reconcile.Result, error) {
	if !controllerutil.ContainsFinalizer(tc, Finalizer) {
		return reconcile.Result{}, nil
	}
	left, err := r.etcds(tc).DeleteAll(ctx)
	if left == "" && err == nil {
		left, err = namespaces.Delete(ctx, r.meta(), tc)
	}
	if err != nil {
		return reconcile.Result{}, fmt.Errorf("deleting the tenant: %w", err)
	}
	before := tc.DeepCopy()
	if left != "" {
		err := r.reportProgress(ctx, before, tc, "Deleting", "waiting for "+left+" to be deleted")
		return reconcile.Result{RequeueAfter: namespaces.RetryAfter(left)}, err
	}
	telemetry.Forget(client.ObjectKeyFromObject(tc))
	r.writes.Forget(plan.Namespace(tc))
	controllerutil.RemoveFinalizer(tc, Finalizer)
	return reconcile.Result{}, client.IgnoreNotFound(r.meta().PatchLocked(ctx, before, tc))
}

package tenantcluster

import (
	"context"
	"errors"
	"fmt"
	"sync"

	"github.com/fluxcd/pkg/runtime/jitter"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	utilcache "k8s.io/apimachinery/pkg/util/cache"
	"k8s.io/client-go/tools/events"
	"k8s.io/utils/clock"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/reconcile"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/controller/prober"
	"github.com/metapilot/metapilot/internal/etcd/etcdaccess"
	"github.com/metapilot/metapilot/operators/internal/apply"
	"github.com/metapilot/metapilot/operators/internal/status"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/sizer"
	"github.com/metapilot/metapilot/operators/tenantcluster/plan"
)

// Owner is the controller's name: in field management, events and metrics.
const Owner = "master-operator"

// Finalizer blocks the deletion of a TenantCluster until its tenant has been cleaned up.
const Finalizer = "metapilot.io/tenantcluster"

// Sizer is the controller that applies spec.sizing to a tenant's pods.
type Sizer = sizer.Sizer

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

	admitted    sync.Map // key of a TenantCluster -> proberGrant
	inspections sync.Map // key of a TenantCluster -> *inspection
	writes      apply.History
	agentIndex  sizer.AgentIndex

	routeWatches      routeWatches
	namespacesIndexed bool

	pullSecretsOnce sync.Once
	pullSecretCache *utilcache.Expiring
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
		return r.finish(ctx, obs, p, false, r.writeEtcdClusters(ctx, p.EtcdCluster))
	}
	return prober.Observe(ctx, func(ctx context.Context) prober.Step {
		obs.Now = r.Clock.Now()
		vault, err := r.observe(ctx, &obs)
		if err != nil {
			return prober.Done(reconcile.Result{}, fmt.Errorf("observing: %w", err))
		}
		return func(ctx context.Context) (reconcile.Result, error) {
			p := plan.DecideTenant(obs, r.Config)
			changed, actErr := r.act(ctx, tc, vault, p)
			return r.finish(ctx, obs, p, changed, actErr)
		}
	})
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
	if changed || reportErr != nil { // dependent steps follow once the cache has the writes
		return reconcile.Result{RequeueAfter: settle}, nil
	}
	if p.Recheck > checkPeriod {
		return r.rest(ctx, &obs, p.Recheck), nil
	}
	return reconcile.Result{RequeueAfter: jitter.JitteredIntervalDuration(p.Recheck)}, nil
}

func (r *Reconciler) applier() apply.Applier {
	return apply.Applier{Client: r.Client, Owner: Owner, History: &r.writes}
}

package tenantcluster

import (
	"context"
	"fmt"
	"time"

	apimeta "k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/reconcile"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/controller/conditions"
	"github.com/metapilot/metapilot/operators/internal/status"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/clusterapi"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/namespaces"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/telemetry"
	"github.com/metapilot/metapilot/operators/tenantcluster/plan"
)

// pausedPollPeriod is how soon a Cluster that is no longer paused is noticed. Clusters are not watched, because their
// CRD need not exist.
const pausedPollPeriod = 15 * time.Second

// updatePaused reports whether Cluster API has paused the tenant, and stores that in its Paused condition.
func (r *Reconciler) updatePaused(ctx context.Context, tc *v1alpha1.TenantCluster) (bool, error) {
	cause, err := clusterapi.PauseCause(ctx, r.Direct, tc)
	condition := conditions.IsNot(v1alpha1.PausedCondition, "NotPaused", "the tenant is reconciled")
	switch {
	case err != nil:
		return false, err
	case cause != "":
		condition = conditions.Is(v1alpha1.PausedCondition, "Paused", "the tenant is monitored but not changed, because "+cause)
	case clusterapi.Owner(tc) == nil && apimeta.FindStatusCondition(tc.Status.Conditions, v1alpha1.PausedCondition) == nil:
		return false, nil
	}
	before := tc.DeepCopy()
	condition.ObservedGeneration = tc.Generation
	condition.LastTransitionTime = metav1.NewTime(r.Clock.Now().Truncate(time.Second))
	apimeta.SetStatusCondition(&tc.Status.Conditions, condition)
	return cause != "", r.patchStatus(ctx, before, tc)
}

// monitorPaused updates a paused tenant's health and metrics, so that an outage still raises its alert.
func (r *Reconciler) monitorPaused(ctx context.Context, tc *v1alpha1.TenantCluster) (reconcile.Result, error) {
	poll := reconcile.Result{RequeueAfter: pausedPollPeriod}
	if tc.Status.Namespace == "" {
		return poll, nil
	}
	found, err := namespaces.Locate(ctx, r.meta(), tc)
	if err != nil {
		return reconcile.Result{}, fmt.Errorf("observing: %w", err)
	}
	hasServed := tc.Status.Initialization.ControlPlaneInitialized // Otherwise it has no health, but may wait for a restore.
	report := func(ctx context.Context, o *observation) (reconcile.Result, error) {
		before := tc.DeepCopy()
		tc.Status = plan.PausedStatus(o.Observed, found.Location, r.Config)
		if hasServed {
			telemetry.RecordMetrics(ctx, r.Client, tc, o.Function)
		}
		return poll, status.IgnoreConflict(r.patchStatus(ctx, before, tc))
	}
	obs := plan.Observed{
		Now: r.Clock.Now(), Tenant: tc, NamespaceMissing: found.Missing, OtherNamespaces: found.Others, EtcdCluster: found.EtcdCluster,
	}
	if found.Stalled() || !hasServed {
		return report(ctx, &observation{Observed: obs})
	}
	return r.observeThen(ctx, obs, report)
}

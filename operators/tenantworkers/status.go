package tenantworkers

import (
	"context"
	"errors"
	"fmt"

	apimeta "k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	ctrl "sigs.k8s.io/controller-runtime"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/controller/conditions"
	"github.com/metapilot/metapilot/operators/internal/status"
	"github.com/metapilot/metapilot/operators/internal/tenantaccess"
	"github.com/metapilot/metapilot/operators/tenantworkers/plan"
)

// report writes the status, or removes it once the add-ons of a tenant that no longer has workers are deleted. It
// merges, because the tenant controller writes the same list of conditions.
func (r *Reconciler) report(
	ctx context.Context, tc *v1alpha1.TenantCluster, workers *v1alpha1.WorkersStatus, settled bool,
) error {
	return status.Merge(ctx, r.Client, r.Direct, tc, func(latest *v1alpha1.TenantCluster) {
		if !plan.Wanted(tc) && settled {
			latest.Status.Workers = nil
			apimeta.RemoveStatusCondition(&latest.Status.Conditions, v1alpha1.AddonsReadyCondition)
			return
		}
		latest.Status.Workers = workers
		r.setCondition(&latest.Status, tc.Generation, plan.Condition(workers))
	})
}

// reportError keeps the last known state of the add-ons.
func (r *Reconciler) reportError(ctx context.Context, tc *v1alpha1.TenantCluster, cause error) error {
	ctrl.LoggerFrom(ctx).Error(cause, "Cannot reconcile the tenant's add-ons")
	reason := "TenantUnreachable"
	if errors.Is(cause, tenantaccess.ErrExceeded) {
		reason = v1alpha1.LimitExceededReason
	}
	failed := conditions.IsNot(v1alpha1.AddonsReadyCondition, reason, fmt.Sprintf("%.2000s", cause))
	return status.Merge(ctx, r.Client, r.Direct, tc, func(latest *v1alpha1.TenantCluster) {
		r.setCondition(&latest.Status, tc.Generation, failed)
	})
}

// reportNotServing withdraws the last result while the add-ons cannot be checked. The tenant's conditions have the cause.
func (r *Reconciler) reportNotServing(ctx context.Context, tc *v1alpha1.TenantCluster) error {
	if isServing(tc) || apimeta.FindStatusCondition(tc.Status.Conditions, v1alpha1.AddonsReadyCondition) == nil {
		return nil
	}
	return status.Merge(ctx, r.Client, r.Direct, tc, func(latest *v1alpha1.TenantCluster) {
		r.setCondition(&latest.Status, tc.Generation, metav1.Condition{
			Type: v1alpha1.AddonsReadyCondition, Status: metav1.ConditionUnknown, Reason: "TenantNotServing",
			Message: "the add-ons are checked again when the tenant's API is available",
		})
	})
}

func (r *Reconciler) setCondition(s *v1alpha1.TenantClusterStatus, generation int64, c metav1.Condition) {
	c.ObservedGeneration, c.LastTransitionTime = generation, metav1.NewTime(r.Clock.Now())
	apimeta.SetStatusCondition(&s.Conditions, c)
}

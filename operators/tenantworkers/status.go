package tenantworkers

import (
	"context"
	"errors"
	"fmt"

	apimeta "k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	ctrl "sigs.k8s.io/controller-runtime"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/operators/internal/status"
	"github.com/metapilot/metapilot/operators/internal/tenantaccess"
	"github.com/metapilot/metapilot/operators/tenantworkers/plan"
)

// report writes the status, or removes it once the add-ons of a tenant that no longer has workers are deleted.
func (r *Reconciler) report(ctx context.Context, tc *v1alpha1.TenantCluster, o outcome) error {
	return r.patchStatus(ctx, tc, func(s *v1alpha1.TenantClusterStatus) {
		if !plan.Wanted(tc) && o.schedule.settled {
			s.Workers = nil
			apimeta.RemoveStatusCondition(&s.Conditions, v1alpha1.AddonsReadyCondition)
			return
		}
		s.Workers = o.status
		r.setCondition(s, tc.Generation, plan.Condition(o.status))
	})
}

// reportError keeps the last known state of the add-ons.
func (r *Reconciler) reportError(ctx context.Context, tc *v1alpha1.TenantCluster, cause error) error {
	ctrl.LoggerFrom(ctx).Error(cause, "Cannot reconcile the tenant's add-ons")
	reason := "TenantUnreachable"
	if errors.Is(cause, tenantaccess.ErrExceeded) {
		reason = v1alpha1.LimitExceededReason
	}
	return r.patchStatus(ctx, tc, func(s *v1alpha1.TenantClusterStatus) {
		r.setCondition(s, tc.Generation, metav1.Condition{
			Type: v1alpha1.AddonsReadyCondition, Status: metav1.ConditionFalse, Reason: reason, Message: fmt.Sprintf("%.2000s", cause),
		})
	})
}

func (r *Reconciler) setCondition(s *v1alpha1.TenantClusterStatus, generation int64, c metav1.Condition) {
	c.ObservedGeneration, c.LastTransitionTime = generation, metav1.NewTime(r.Clock.Now())
	apimeta.SetStatusCondition(&s.Conditions, c)
}

// patchStatus uses an optimistic lock, because the tenant controller writes the same list of conditions.
func (r *Reconciler) patchStatus(
	ctx context.Context, tc *v1alpha1.TenantCluster, edit func(*v1alpha1.TenantClusterStatus),
) error {
	return status.Merge(ctx, r.Client, r.Direct, tc, func(tc *v1alpha1.TenantCluster) { edit(&tc.Status) })
}

package tenantcluster

import (
	"context"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"
	apimeta "k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/controller/conditions"
	"github.com/metapilot/metapilot/operators/internal/agentpod"
	"github.com/metapilot/metapilot/operators/internal/agentrun"
	"github.com/metapilot/metapilot/operators/internal/phase"
	"github.com/metapilot/metapilot/operators/internal/status"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/tenant"
	"github.com/metapilot/metapilot/operators/tenantcluster/plan"
)

// report writes the plan's status, together with the error from executing the plan, if any.
func (r *Reconciler) report(ctx context.Context, tc *v1alpha1.TenantCluster, p plan.Plan, actErr error) error {
	desired := slices.Clone(p.Status.Conditions)
	if actErr != nil {
		desired = append(desired, conditions.Is(v1alpha1.ReconcilingCondition, "ActFailed", actErr.Error()))
	}
	if agentrun.IsDenied(actErr) {
		desired = append(desired, refusalConditions(actErr)...)
	}
	before := tc.DeepCopy()
	stored := tc.Status
	tc.Status = p.Status
	isDropped := func(c metav1.Condition) bool { return tenant.FindCondition(desired, c.Type) == nil }
	tc.Status.Conditions = slices.DeleteFunc(slices.Clone(stored.Conditions), isDropped)
	tc.Status.LastHandledReconcileAt = stored.LastHandledReconcileAt
	conditions.Set(tc, r.Clock.Now(), desired...)
	if stored.Initialization.ControlPlaneInitialized && isApplyingSpec(tc, actErr) {
		// kubectl wait, kstatus and Flux take Ready=True at the current generation as the end of an update. A serving
		// tenant stays Ready, so the generation advances only when the rollout has finished or stalled.
		tc.Status.ObservedGeneration = settledGeneration(tc, stored.ObservedGeneration)
		conditions.KeepReadyGeneration(tc, tc.Status.ObservedGeneration)
	}
	status.MarkRequestHandled(tc, &tc.Status.LastHandledReconcileAt)
	return r.patchStatus(ctx, before, tc)
}

// isApplyingSpec reports whether the spec has yet to reach all pods, and can do so without a user.
func isApplyingSpec(tc *v1alpha1.TenantCluster, actErr error) bool {
	if apimeta.IsStatusConditionTrue(tc.Status.Conditions, v1alpha1.StalledCondition) {
		return false
	}
	// True if a requested hibernation has not begun, or if the tenant is still waking, which holds back other changes.
	wakingOrWaiting := tc.HibernationRequested() == (tc.Status.Hibernation == nil)
	return actErr != nil || wakingOrWaiting || tc.Status.Upgrade.Pending() || tenant.AwaitsPods(tc.Status.Conditions)
}

// settledGeneration returns the observedGeneration to report while the spec is being applied. With a pending upgrade it
// stays below the current generation, even if the current one was already reported while the tenant was Stalled.
func settledGeneration(tc *v1alpha1.TenantCluster, stored int64) int64 {
	if tc.Status.Upgrade.Pending() && tc.Generation > 1 {
		return min(stored, tc.Generation-1)
	}
	return stored
}

// refusalRetry is the retry interval after admission rejects an object, which does not count as a failed reconcile.
const refusalRetry = 10 * time.Second

// refusalConditions report an admission denial. They override the plan's conditions, which were computed earlier.
func refusalConditions(refusal error) []metav1.Condition {
	message := agentpod.Truncate(refusal.Error()) + "; change the admission webhook, policy or quota, or exempt the tenant's namespace"
	return phase.Stall(v1alpha1.ObjectRefusedReason, message).Conditions()
}

// reportProgress writes the status of a tenant that has no plan, because it is about to be created or deleted.
func (r *Reconciler) reportProgress(
	ctx context.Context, before, tc *v1alpha1.TenantCluster, reason, message string, more ...metav1.Condition,
) error {
	tc.Status.ObservedGeneration = tc.Generation
	conditions.Set(tc, r.Clock.Now(), append(more, phase.Wait(reason, message).Conditions()...)...)
	return r.patchStatus(ctx, before, tc)
}

// patchStatus writes the status if it changed, and then emits its events.
func (r *Reconciler) patchStatus(ctx context.Context, before, after *v1alpha1.TenantCluster) error {
	if written, err := status.Write(ctx, r.Client, before, after); !written {
		return client.IgnoreNotFound(err)
	}
	r.emitReadyEvent(before, after)
	r.emitStalledEvent(before, after)
	r.emitUpgradeEvent(before, after)
	return nil
}

func (r *Reconciler) emitReadyEvent(before, after *v1alpha1.TenantCluster) {
	previous := apimeta.FindStatusCondition(before.Status.Conditions, v1alpha1.ReadyCondition)
	ready := apimeta.FindStatusCondition(after.Status.Conditions, v1alpha1.ReadyCondition)
	if ready == nil || previous != nil && previous.Status == ready.Status {
		return
	}
	eventType := corev1.EventTypeNormal
	if previous != nil && ready.Status != metav1.ConditionTrue && after.Status.Hibernation == nil {
		// A new tenant is expected not to be ready, and so is one that hibernates or wakes.
		eventType = corev1.EventTypeWarning
	}
	r.Recorder.Eventf(after, nil, eventType, ready.Reason, ready.Type, "%s", conditions.EventNote(ready.Message))
}

func (r *Reconciler) emitStalledEvent(before, after *v1alpha1.TenantCluster) {
	wasStalled := apimeta.IsStatusConditionTrue(before.Status.Conditions, v1alpha1.StalledCondition)
	switch stalled := apimeta.FindStatusCondition(after.Status.Conditions, v1alpha1.StalledCondition); {
	case stalled != nil && !wasStalled:
		r.Recorder.Eventf(after, nil, corev1.EventTypeWarning, stalled.Reason, stalled.Type, "%s", conditions.EventNote(stalled.Message))
	case stalled == nil && wasStalled && after.DeletionTimestamp.IsZero():
		r.Recorder.Eventf(after, nil, corev1.EventTypeNormal, "NotStalled", v1alpha1.StalledCondition,
			"the tenant is no longer stalled")
	}
}

func (r *Reconciler) emitUpgradeEvent(before, after *v1alpha1.TenantCluster) {
	previous, u := before.Status.Upgrade, after.Status.Upgrade
	if u != nil && (previous == nil || previous.Phase != u.Phase) {
		r.Recorder.Eventf(after, nil, corev1.EventTypeNormal, "Upgrade"+string(u.Phase), "Upgrade", "%s", conditions.EventNote(u.Message))
	}
}

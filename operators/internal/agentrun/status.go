package agentrun

import (
	"context"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/equality"
	apimeta "k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/tools/events"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/conditions"
	"github.com/metapilot/metapilot/operators/internal/agentpod"
)

// PatchStatus writes a changed status with an optimistic lock, and then emits an event for each outcome that is new.
func PatchStatus(ctx context.Context, c client.Client, recorder events.EventRecorder, before, after conditions.Object) error {
	if equality.Semantic.DeepEqual(before, after) {
		return nil
	}
	patch := client.MergeFromWithOptions(before, client.MergeFromWithOptimisticLock{})
	if err := c.Status().Patch(ctx, after, patch, client.FieldOwner(FieldManager)); err != nil {
		return client.IgnoreNotFound(err)
	}
	emit := func(conditionType, eventType string) bool {
		old := apimeta.FindStatusCondition(before.GetConditions(), conditionType)
		c := apimeta.FindStatusCondition(after.GetConditions(), conditionType)
		if c == nil || old != nil && old.Reason == c.Reason && old.Status == c.Status {
			return false
		}
		recorder.Eventf(after, nil, eventType, c.Reason, c.Type, "%s", agentpod.Truncate(c.Message))
		return true
	}
	if !emit(v1alpha1.StalledCondition, corev1.EventTypeWarning) {
		emit(v1alpha1.ReadyCondition, corev1.EventTypeNormal)
	}
	if apimeta.IsStatusConditionFalse(after.GetConditions(), v1alpha1.DrillSucceededCondition) {
		emit(v1alpha1.DrillSucceededCondition, corev1.EventTypeWarning)
	}
	return nil
}

// WriteFailed returns the conditions for a write that has failed: Stalled if it was rejected, and otherwise Reconciling.
func WriteFailed(err error) []metav1.Condition {
	if IsRefused(err) {
		problem := agentpod.Refused(err.Error())
		return []metav1.Condition{conditions.Is(v1alpha1.StalledCondition, problem.Reason, problem.Message)}
	}
	const reason = "ProgressingWithRetry"
	message := agentpod.Truncate(err.Error())
	return []metav1.Condition{
		conditions.IsNot(v1alpha1.ReadyCondition, reason, message),
		conditions.Is(v1alpha1.ReconcilingCondition, reason, message),
	}
}

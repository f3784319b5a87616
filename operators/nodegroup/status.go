package nodegroup

import (
	"context"
	"fmt"

	fluxmeta "github.com/fluxcd/pkg/apis/meta"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/equality"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	apimeta "k8s.io/apimachinery/pkg/api/meta"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/conditions"
)

// reasonUpdateFailed means that the API server has refused a write.
const reasonUpdateFailed = "UpdateFailed"

// report stores a group's status with an optimistic lock, and emits an event when the reason of Ready changes.
func (r *Reconciler) report(ctx context.Context, before *v1alpha1.NodeGroup, status v1alpha1.NodeGroupStatus, actErr error) error {
	desired := status.Conditions
	if actErr != nil && !apimeta.IsStatusConditionTrue(desired, v1alpha1.StalledCondition) {
		desired = append(desired, conditions.Is(v1alpha1.ReconcilingCondition, reasonUpdateFailed, actErr.Error()),
			conditions.IsNot(v1alpha1.ReadyCondition, reasonUpdateFailed, actErr.Error()))
	}
	after := before.DeepCopy()
	after.Status = status
	after.Status.Conditions, after.Status.ObservedGeneration = before.Status.Conditions, before.Generation
	after.Status.LastHandledReconcileAt, _ = fluxmeta.ReconcileAnnotationValue(before.Annotations)
	conditions.Set(after, r.Clock.Now(), desired...)
	r.measure(after)
	if equality.Semantic.DeepEqual(before.Status, after.Status) {
		return nil
	}
	err := r.Client.Status().Update(ctx, after)
	if apierrors.IsConflict(err) || apierrors.IsNotFound(err) {
		return nil
	} else if err != nil {
		return fmt.Errorf("updating the status of NodeGroup %s: %w", before.Name, err)
	}
	previous := apimeta.FindStatusCondition(before.Status.Conditions, v1alpha1.ReadyCondition)
	ready := apimeta.FindStatusCondition(after.Status.Conditions, v1alpha1.ReadyCondition)
	if previous == nil || previous.Reason != ready.Reason {
		eventType := corev1.EventTypeNormal
		if apimeta.IsStatusConditionTrue(after.Status.Conditions, v1alpha1.StalledCondition) {
			eventType = corev1.EventTypeWarning
		}
		r.Recorder.Eventf(after, nil, eventType, ready.Reason, "Reconcile", "%.1000s", ready.Message)
	}
	return nil
}

package nodegroup

import (
	"context"

	fluxmeta "github.com/fluxcd/pkg/apis/meta"
	apimeta "k8s.io/apimachinery/pkg/api/meta"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/controller/conditions"
	"github.com/metapilot/metapilot/operators/internal/phase"
	"github.com/metapilot/metapilot/operators/internal/status"
)

// reasonUpdateFailed means that the API server has refused a write.
const reasonUpdateFailed = "UpdateFailed"

// report stores a group's status with an optimistic lock, and emits an event when the reason of Ready changes.
func (r *Reconciler) report(ctx context.Context, before *v1alpha1.NodeGroup, next v1alpha1.NodeGroupStatus, actErr error) error {
	desired := next.Conditions
	if actErr != nil && !apimeta.IsStatusConditionTrue(desired, v1alpha1.StalledCondition) {
		desired = append(desired, phase.Wait(reasonUpdateFailed, actErr.Error()).Conditions()...)
	}
	after := before.DeepCopy()
	after.Status = next
	after.Status.Conditions, after.Status.ObservedGeneration = before.Status.Conditions, before.Generation
	after.Status.LastHandledReconcileAt, _ = fluxmeta.ReconcileAnnotationValue(before.Annotations)
	conditions.Set(after, r.Clock.Now(), desired...)
	recordMetrics(after)
	return status.IgnoreConflict(status.Report(ctx, r.Client, r.Recorder, before, after))
}

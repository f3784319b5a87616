package nodeoperation

import (
	"context"

	fluxmeta "github.com/fluxcd/pkg/apis/meta"
	corev1 "k8s.io/api/core/v1"
	apimeta "k8s.io/apimachinery/pkg/api/meta"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/controller/controllerutil"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/controller/conditions"
	"github.com/metapilot/metapilot/operators/internal/status"
	"github.com/metapilot/metapilot/operators/nodeoperation/plan"
)

// finalizer keeps a deleted operation until it has uncordoned its nodes.
const finalizer = "metapilot.io/node-operation"

func (r *Reconciler) setFinalizer(ctx context.Context, op *v1alpha1.NodeOperation) error {
	before, changed := op.DeepCopy(), false
	switch {
	case op.Finished():
		changed = controllerutil.RemoveFinalizer(op, finalizer)
	case op.DeletionTimestamp == nil && op.Namespace == r.Namespace && !op.Spec.DryRun:
		changed = controllerutil.AddFinalizer(op, finalizer)
	}
	if !changed {
		return nil
	}
	return r.Client.Patch(ctx, op, client.MergeFromWithOptions(before, client.MergeFromWithOptimisticLock{}))
}

// report stores a status with an optimistic lock, and emits an event when its reason changes.
func (r *Reconciler) report(ctx context.Context, report plan.Report) error {
	op, before := report.Operation, report.Operation.DeepCopy()
	op.Status = report.Status
	op.Status.ObservedGeneration = op.Generation
	op.Status.LastHandledReconcileAt, _ = fluxmeta.ReconcileAnnotationValue(op.Annotations)
	conditions.Set(op, r.Clock.Now(), report.Conditions...)
	if written, err := status.Write(ctx, r.Client, before, op); !written {
		return err
	}
	for _, m := range report.Started {
		movesStarted.WithLabelValues(string(m.Strategy)).Inc()
	}
	eventType := corev1.EventTypeNormal
	if isStalled(op) {
		eventType = corev1.EventTypeWarning
	}
	status.Announce(r.Recorder, before, op, v1alpha1.ReadyCondition, eventType)
	return nil
}

// isStalled reports whether an operation needs a user's attention. A cancelled one does not, although it is Stalled.
func isStalled(op *v1alpha1.NodeOperation) bool {
	return op.Status.Phase != v1alpha1.NodeOperationCancelled &&
		apimeta.IsStatusConditionTrue(op.Status.Conditions, v1alpha1.StalledCondition)
}

package agentrun

import (
	"context"
	"errors"
	"time"

	"github.com/fluxcd/pkg/runtime/jitter"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/log"
	"sigs.k8s.io/controller-runtime/pkg/reconcile"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/controller/conditions"
	"github.com/metapilot/metapilot/operators/internal/agentpod"
)

// conflictRetry is the delay after a write conflict, and refusalRetry the delay after admission has rejected a write.
const conflictRetry, refusalRetry = 100 * time.Millisecond, 10 * time.Second

// Result schedules the next reconcile of an object that keeps an agent running.
func Result(recheck time.Duration, actErr, reportErr error) (reconcile.Result, error) {
	switch {
	case apierrors.IsConflict(actErr) || apierrors.IsConflict(reportErr):
		return reconcile.Result{RequeueAfter: conflictRetry}, nil
	case IsRefused(actErr) && reportErr == nil:
		return reconcile.Result{RequeueAfter: refusalRetry}, nil
	case actErr != nil || reportErr != nil:
		return reconcile.Result{}, errors.Join(actErr, reportErr)
	}
	return reconcile.Result{RequeueAfter: jitter.JitteredIntervalDuration(recheck)}, nil
}

// NextStep schedules the next step of an operation. A failed one is retried at a fixed interval: a growing back-off would
// keep a cluster stopped, or its clients paused, after the cause is gone.
func NextStep(ctx context.Context, recheck time.Duration, err error) reconcile.Result {
	if apierrors.IsConflict(err) {
		recheck = 10 * time.Millisecond
	} else if err != nil {
		log.FromContext(ctx).Error(err, "Failed to take the next step")
		recheck = time.Second
	}
	return reconcile.Result{RequeueAfter: recheck}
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

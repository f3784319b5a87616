package agentrun

import (
	"context"
	"errors"
	"time"

	"github.com/fluxcd/pkg/runtime/jitter"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/log"
	"sigs.k8s.io/controller-runtime/pkg/reconcile"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/controller/conditions"
	"github.com/metapilot/metapilot/operators/internal/agentpod"
	"github.com/metapilot/metapilot/operators/internal/phase"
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

// Advance reads an operation, takes one step of it and schedules the next, or calls forget if the operation is gone. A
// failed step is retried at a fixed interval: a growing back-off would keep a cluster stopped, or its clients paused,
// after the cause is gone.
func Advance[T any, P Object[T]](
	ctx context.Context, apiReader client.Reader, key client.ObjectKey,
	step func(context.Context, P) (time.Duration, error), forget func(client.ObjectKey),
) reconcile.Result {
	var recheck time.Duration
	operation, err := Find[T, P](ctx, apiReader, key)
	if operation != nil {
		recheck, err = step(ctx, operation)
	} else if err == nil {
		forget(key)
	}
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
	return phase.Wait("ProgressingWithRetry", agentpod.Truncate(err.Error())).Conditions()
}

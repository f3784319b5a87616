package workload

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"time"

	"github.com/fluxcd/pkg/runtime/jitter"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	apimeta "k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/reconcile"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/controller/conditions"
	"github.com/metapilot/metapilot/operators/internal/agentpod"
	"github.com/metapilot/metapilot/operators/internal/agentrun"
	"github.com/metapilot/metapilot/operators/internal/etcdset"
	"github.com/metapilot/metapilot/operators/internal/status"
)

// outcome holds the fields of the EtcdCluster's status that this controller owns. condition is WorkloadReady.
type outcome struct {
	condition                metav1.Condition
	rollingOut, bootstrapped bool
	historyDigest            string // "" keeps the stored one
}

// store writes the outcome to s. It avoids conditions.Set, which would drop the other controller's Stalled condition.
func (o outcome) store(s *v1alpha1.EtcdClusterStatus, generation int64, now time.Time) {
	o.condition.ObservedGeneration, o.condition.LastTransitionTime = generation, metav1.NewTime(now)
	if old := apimeta.FindStatusCondition(s.Conditions, o.condition.Type); old != nil && old.Reason != o.condition.Reason {
		old.LastTransitionTime = o.condition.LastTransitionTime // A tenant stalls once the same reason has lasted a while.
	}
	apimeta.SetStatusCondition(&s.Conditions, o.condition)
	s.RollingOut, s.Bootstrapped = o.rollingOut, s.Bootstrapped || o.bootstrapped
	s.TemplateHistoryDigest = cmp.Or(o.historyDigest, s.TemplateHistoryDigest)
}

// reportAndRequeue writes the status. actErr replaces the condition, unless that already needs a user's action. An
// admission refusal is the user's to resolve, so it is retried at a fixed interval and does not count as an error.
func (r *Reconciler) reportAndRequeue(
	ctx context.Context, ec *v1alpha1.EtcdCluster, o outcome, recheck time.Duration, actErr error,
) (reconcile.Result, error) {
	replaceableReasons := []string{etcdset.UpToDateReason, etcdset.ProgressingReason, etcdset.RollingOutReason, InUseReason}
	switch {
	case agentrun.IsRefused(actErr):
		refused := etcdset.Problem{
			Reason: v1alpha1.ObjectRefusedReason, Message: actErr.Error() + "; change the spec, or the quota or policy that rejects it",
		}
		o.condition, recheck, actErr = refused.Condition(), refused.Recheck(), nil
	case actErr != nil && !apierrors.IsConflict(actErr) && slices.Contains(replaceableReasons, o.condition.Reason):
		o.condition = etcdset.Problem{Reason: etcdset.ActFailedReason, Message: agentpod.Truncate(actErr.Error())}.Condition()
	}
	if err := errors.Join(actErr, r.report(ctx, ec, o)); err != nil {
		return reconcile.Result{}, err
	}
	return reconcile.Result{RequeueAfter: jitter.JitteredIntervalDuration(recheck)}, nil
}

func (r *Reconciler) report(ctx context.Context, observed *v1alpha1.EtcdCluster, o outcome) error {
	err := status.Merge(ctx, r.Client, r.Direct, observed, func(ec *v1alpha1.EtcdCluster) {
		o.store(&ec.Status, observed.Generation, r.Clock.Now())
	})
	c := o.condition
	old := apimeta.FindStatusCondition(observed.Status.Conditions, c.Type)
	warns := c.Reason == v1alpha1.EtcdRolledBackReason || c.Reason == InUseReason
	if err == nil && warns && (old == nil || old.Reason != c.Reason) {
		r.Recorder.Eventf(observed, nil, corev1.EventTypeWarning, c.Reason, c.Type, "%s", conditions.EventNote(c.Message))
	}
	return err
}

package etcdmirror

import (
	"cmp"
	"context"
	"errors"

	corev1 "k8s.io/api/core/v1"
	apimeta "k8s.io/apimachinery/pkg/api/meta"
	ctrl "sigs.k8s.io/controller-runtime"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/operators/etcdmirror/plan"
	"github.com/metapilot/metapilot/operators/internal/agentpod"
	"github.com/metapilot/metapilot/operators/internal/agentrun"
	"github.com/metapilot/metapilot/operators/internal/etcdset"
)

// observePromotion tries what a learner's promotion needs while the learner still replicates: a new pod without etcd,
// and beside it the pod and the Secret of an EtcdRestore.
func (r *Reconciler) observePromotion(ctx context.Context, s *state) error {
	if s.learner == nil || len(s.pods) == 0 || s.Mirror.Status.Phase != v1alpha1.MirrorMirroring || s.SetupProblem.Reason != "" {
		return nil
	}
	set := s.newLearner(r.Config, &plan.Plan{Workload: plan.Serve})
	w, rollout := r.checkLearner(ctx, s, set, *agentrun.NewPod(r.Config, nil).Container())
	_, problem := etcdset.DecideLearner(w)
	if w.Refusal != "" {
		problem.Message = "the pods of a promotion are rejected: " + agentpod.Refused(w.Refusal).Message
	}
	secret, err := agentrun.CheckAdmission(ctx, r.Client, &corev1.Secret{ObjectMeta: meta(s.Mirror, restoreName(s.Mirror))})
	s.PromotionProblem = cmp.Or(agentpod.Problem{Reason: problem.Reason, Message: problem.Message}, secret)
	if err := errors.Join(rollout.DryRunErr, err); err != nil { // The last result stands, and the lag is still reported.
		ctrl.LoggerFrom(ctx).Error(err, "Failed to try the pods of a promotion")
		s.PromotionProblem = storedPromotionProblem(s.Mirror)
	}
	return nil
}

func storedPromotionProblem(m *v1alpha1.EtcdMirror) agentpod.Problem {
	c := apimeta.FindStatusCondition(m.Status.Conditions, v1alpha1.PromotableCondition)
	if c == nil || c.Reason != v1alpha1.FailedCreateReason && c.Reason != v1alpha1.UnschedulableReason {
		return agentpod.Problem{}
	}
	return agentpod.Problem{Reason: c.Reason, Message: c.Message}
}

package etcdmirror

import (
	"cmp"
	"context"
	"errors"
	"strings"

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
	agent, restore := set.Spec.Template.Spec.Containers[0], *agentrun.NewPod(r.Config, nil).Container()
	restore.Name = "restore"
	var errs error
	try := func(containers ...corev1.Container) agentpod.Problem {
		set.Spec.Template.Spec.Containers = containers
		w, rollout := r.checkLearner(ctx, s, set)
		errs = errors.Join(errs, rollout.DryRunErr)
		_, problem := etcdset.DecideLearner(w)
		if w.Refusal != "" {
			problem.Message = "the pods of a promotion are rejected: " + agentpod.Refused(w.Refusal).Message
		}
		return agentpod.Problem{Reason: problem.Reason, Message: problem.Message}
	}
	// As one pod, a quota counts both in place of the old one. Any other limit applies to each of them.
	s.PromotionProblem = try(agent, restore)
	if s.PromotionProblem.Reason == v1alpha1.FailedCreateReason && !strings.Contains(s.PromotionProblem.Message, "exceeded quota") {
		s.PromotionProblem = cmp.Or(try(agent), try(restore))
	}
	secret, err := agentrun.CheckAdmission(ctx, r.Client, &corev1.Secret{ObjectMeta: meta(s.Mirror, restoreName(s.Mirror))})
	s.PromotionProblem, errs = cmp.Or(s.PromotionProblem, secret), errors.Join(errs, err)
	if errs != nil { // The last result stands, and the lag is still reported.
		ctrl.LoggerFrom(ctx).Error(errs, "Failed to try the pods of a promotion")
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

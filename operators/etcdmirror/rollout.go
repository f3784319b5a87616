package etcdmirror

import (
	"cmp"
	"context"
	"errors"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/sizing/podresize"
	"github.com/metapilot/metapilot/operators/etcdmirror/plan"
	"github.com/metapilot/metapilot/operators/internal/agentpod"
	"github.com/metapilot/metapilot/operators/internal/etcdset"
	"github.com/metapilot/metapilot/operators/internal/member"
)

// creationGrace is how long into a phase the learner's new pod may be rejected before the mirror is Stalled. A quota still
// counts the old pod for a moment after it is gone.
const creationGrace = time.Minute

// rollOutLearner applies the learner's StatefulSet, and replaces its pod by the rules for any etcd's. It withholds a
// template whose pod could not run, so that a lost pod comes back with the one that works.
func (r *Reconciler) rollOutLearner(ctx context.Context, s *state, p *plan.Plan, set *appsv1.StatefulSet) error {
	if promoting := p.Status.Phase == v1alpha1.MirrorCatchingUp || p.Status.Phase == v1alpha1.MirrorPromoting; promoting && p.Workload == plan.Run {
		return nil // The promotion is about to change the template, so a pending change neither restarts nor stalls it.
	}
	w, rollout := r.checkLearner(ctx, s, set)
	step, problem := etcdset.DecideLearner(w)
	isMissing := len(w.MissingPods()) > 0
	p.Conditions = append(p.Conditions, s.learnerConditions(problem, isMissing)...)
	if rollout.DryRunErr != nil || problem.Reason != "" && !isMissing {
		return rollout.DryRunErr
	}
	if w.Refusal != "" {
		etcdset.RetryCreation(&set.ObjectMeta, s.Now)
	}
	_, err := rollout.Restart(ctx, w, step)
	return errors.Join(err, r.apply(ctx, s, set))
}

// checkLearner treats set as deployed, but not yet seen by its controller, so that its pod is the one that is tried.
// companion are the containers of a second pod that has to fit beside it.
func (r *Reconciler) checkLearner(
	ctx context.Context, s *state, set *appsv1.StatefulSet, companion ...corev1.Container,
) (etcdset.Workload, *member.Rollout) {
	w := etcdset.Workload{Now: s.Now, Spec: etcdset.Spec{Meta: set.ObjectMeta}, Deployed: etcdset.ReadDeployed(s.learner)}
	w.Cluster = &v1alpha1.EtcdCluster{} // The operations of neither cluster hold a learner back.
	if hash := set.Spec.Template.Annotations[etcdset.HashAnnotation]; hash != w.Deployed.Hash {
		w.Deployed.Hash, w.Deployed.Unobserved = hash, true
	}
	owner := set.DeepCopy()
	owner.UID = s.Mirror.UID // A dry run needs an owner with any UID.
	rollout := &member.Rollout{
		Client: r.Client, Direct: r.Direct, StatefulSet: s.learner, PodsByName: map[string]*corev1.Pod{},
		Replacement: podresize.Replacement{
			Owner: owner, Container: set.Spec.Template.Spec.Containers[0].Name, Optional: "etcd", Companion: companion,
		},
	}
	for i, pod := range s.pods {
		rollout.PodsByName[pod.Name], w.Pods = &s.pods[i], append(w.Pods, etcdset.ReadPod(&pod))
	}
	rollout.Check(ctx, &w)
	return w, rollout
}

func (s *state) learnerConditions(problem etcdset.Problem, isMissing bool) []metav1.Condition {
	if problem.Reason == "" {
		return nil
	}
	inPhaseFor := s.Now.Sub(cmp.Or(s.Mirror.Status.PhaseStartTime, &metav1.Time{}).Time)
	transient := isMissing && inPhaseFor < creationGrace
	return agentpod.Block(agentpod.Problem{Reason: problem.Reason, Message: problem.Message, Transient: transient}).Conditions()
}

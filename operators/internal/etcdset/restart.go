package etcdset

import (
	"slices"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/controller/disruption"
	"github.com/metapilot/metapilot/operators/internal/agentpod"
)

// nextRestart picks the member to restart, once the StatefulSet has the template with this hash. With changesSoon,
// another template is about to follow, so only a broken or stuck member is restarted, and no healthy one restarts twice.
func (w Workload) nextRestart(hash string, changesSoon bool) disruption.Step {
	if rescue := w.NextRescue(); rescue.Restart != "" || w.Deployed.Hash != hash || w.Deployed.Unobserved || w.Refusal != "" {
		return rescue
	}
	members := w.Members()
	next := disruption.Of(w.Tenant, w.Cluster).Next(disruption.Rollout, members)
	serves := slices.ContainsFunc(members, func(m disruption.Member) bool { return m.Name == next.Restart && !m.Broken })
	switch why := w.whyKeep(w.pod(next.Restart), serves); {
	case why != "":
		return disruption.Step{Wait: why}
	case serves && changesSoon:
		return disruption.Step{}
	}
	return next
}

// whyKeep returns why a new pod could not take the place of this one, or "".
func (w Workload) whyKeep(p Pod, serves bool) string {
	switch {
	case p.Pinned && w.voters() == 1:
		return p.whyPinned() + ", or empty it with metapilot nodes drain"
	case p.Pinned: // A drain needs the quorum.
		return p.whyPinned()
	case slices.Contains(w.DeletedClaims, p.Name):
		return "keeping " + p.Name + ", because its volume is being deleted"
	case serves && w.becameUnreachable(p):
		return "keeping " + p.Name + ", because the operator cannot reach it, so its clients might not find a new pod " +
			"either; check the cluster DNS and NetworkPolicies, or delete the pod to go on"
	}
	return ""
}

// becameUnreachable reports whether the operator has lost contact with a pod that has been ready since before that. A pod
// that it has never reached does not count, because its settings may be the cause.
func (w Workload) becameUnreachable(p Pod) bool {
	return p.Ready && slices.ContainsFunc(w.Cluster.Status.Members, func(m v1alpha1.EtcdMember) bool {
		return m.Name == p.Name && (m.Healthy && p.ProbeFailed || m.UnhealthySince != nil && m.UnhealthySince.After(p.Since))
	})
}

func (p Pod) whyPinned() string {
	return "keeping " + p.Name + ", because its volume is local to node " + p.Node + ", which takes no new pods; uncordon or untaint it"
}

// pod returns the zero value if a member has no pod.
func (w Workload) pod(member string) Pod {
	if i := slices.IndexFunc(w.Pods, func(p Pod) bool { return p.Name == member }); i >= 0 {
		return w.Pods[i]
	}
	return Pod{}
}

// DecideLearner is Decide for a learner of a cluster that runs elsewhere. It has no bootstrap, quorum or budget, and no
// rollback, because a promotion changes its template for good. So all that is left is when to replace its pod.
func DecideLearner(w Workload) (disruption.Step, Problem) {
	switch pod := w.pod(w.Spec.names().PodName(0)); {
	case w.Refusal != "":
		return disruption.Step{}, Problem{v1alpha1.FailedCreateReason, "the learner's new pod is rejected: " + agentpod.Refused(w.Refusal).Message}
	case pod.Pinned:
		return disruption.Step{}, Problem{v1alpha1.UnschedulableReason, "the learner needs a new pod; " + pod.whyPinned()}
	}
	return w.nextRestart(w.Deployed.Hash, false), Problem{}
}

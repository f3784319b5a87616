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
	if rescue := w.NextRescue(); rescue != (disruption.Step{}) || w.Deployed.Hash != hash || !w.canCreatePods() {
		return rescue
	}
	members := w.members()
	next := disruption.Of(w.Tenant, w.Cluster).Next(disruption.Rollout, members)
	switch {
	case slices.Contains(w.DeletedClaims, next.Restart):
		return disruption.Step{Wait: "keeping " + next.Restart + ", because its volume is being deleted"}
	case changesSoon && slices.ContainsFunc(members, func(m disruption.Member) bool { return m.Name == next.Restart && !m.Broken }):
		return disruption.Step{}
	}
	return next
}

// NextRescue picks a member that needs a rescue, ahead of any rollout. Of the Spec it needs only the name, so a member
// gets its memory also while no new Spec can be applied.
func (w Workload) NextRescue() disruption.Step {
	if !w.canCreatePods() {
		return disruption.Step{}
	}
	if w.isPinned() {
		return disruption.Step{Wait: "keeping " + w.Pods[0].Name + ", because its volume is local to a node that takes no new " +
			"pods; uncordon or untaint the node, or empty it with metapilot nodes drain"}
	}
	for _, name := range disruption.Of(w.Tenant, w.Cluster).MembersToRescue(w.members(), true) {
		if w.NeedsRescue(name) && !slices.Contains(w.DeletedClaims, name) {
			return disruption.Step{Restart: name}
		}
	}
	return disruption.Step{}
}

// NeedsRescue reports whether a member has stopped or is stuck, and can get its size only in a new pod.
func (w Workload) NeedsRescue(member string) bool {
	return slices.ContainsFunc(w.Pods, func(p Pod) bool { return p.Name == member && p.NeedsResize && !p.Ready && (p.Stuck || !p.Running) })
}

func (w Workload) canCreatePods() bool { return !w.Deployed.Unobserved && w.Refusal == "" }

func (w Workload) isPinned() bool { return len(w.Pods) == 1 && w.Pods[0].Pinned }

// DecideLearner is Decide for a learner of a cluster that runs elsewhere, once its StatefulSet has Spec.Template. It has no
// bootstrap, quorum or budget, and no rollback, because a promotion changes its template for good.
func DecideLearner(w Workload) (disruption.Step, Problem) {
	hash := w.Spec.Template.Annotations[HashAnnotation]
	step := w.nextRestart(hash, false)
	switch {
	case w.Refusal != "" && w.Deployed.Hash == hash:
		return step, Problem{v1alpha1.FailedCreateReason, "a new pod for the learner is rejected: " + agentpod.Refused(w.Refusal).Message}
	case w.isPinned() && step.Wait != "":
		return step, Problem{v1alpha1.UnschedulableReason, "the learner needs a new pod; " + step.Wait}
	}
	return step, Problem{}
}

package etcdset

import (
	"cmp"
	"slices"

	apimeta "k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/controller/disruption"
)

// rejectionReasons say why the last Spec was not applied. They hold until another one is tried, or a worse fault occurs.
var rejectionReasons = []string{
	v1alpha1.EtcdRolledBackReason, v1alpha1.PreflightFailedReason, v1alpha1.PreflightRefusedReason, v1alpha1.ObjectRefusedReason,
}

// FrozenCondition keeps WorkloadReady true to the pods while no Spec may be applied, for the given cause, and members are
// only rescued. upToDate is true if the StatefulSet has the current Spec. It returns nil if the stored condition holds.
func (w Workload) FrozenCondition(cause string, upToDate bool) *metav1.Condition {
	stored := apimeta.FindStatusCondition(w.Cluster.Status.Conditions, v1alpha1.WorkloadReadyCondition)
	if stored == nil || stored.Reason == DeletedReason || w.Spec.Delete { // Missing pods and volumes are no fault.
		return nil
	}
	fault := cmp.Or(w.dataProblem(), w.admissionProblem(w.Deployed.Hash))
	next := cmp.Or(fault, w.frozenProblem(cause, upToDate)).Condition()
	if fault.Reason == "" && slices.Contains(rejectionReasons, stored.Reason) || next.Reason == stored.Reason && next.Message == stored.Message {
		return nil
	}
	return &next
}

// frozenProblem says what waits.
func (w Workload) frozenProblem(cause string, upToDate bool) Problem {
	var message string
	switch outdated := w.Outdated(); {
	case len(outdated) > 0:
		message = outdated[0].Name + " needs a new pod, but only a crashed member gets one while " + cause
		if i := slices.IndexFunc(outdated, func(p Pod) bool { return p.Pinned }); i >= 0 {
			message = outdated[i].whyPinned()
		}
	case !upToDate:
		message = "no settings are applied while " + cause
	case w.Ready() == 0 && !w.isStopped():
		message = "waiting for the members to start; their StatefulSet is not repaired while " + cause
	default:
		return Problem{}
	}
	return Problem{ProgressingReason, message + w.unreadyPods()}
}

// NextRescue picks a member that needs a rescue, ahead of any rollout. Of the Spec it needs only the name, so a member
// gets its memory also while no new Spec can be applied.
func (w Workload) NextRescue() disruption.Step {
	for _, name := range disruption.Of(w.Tenant, w.Cluster).MembersToRescue(w.Members(), true) {
		pod := w.pod(name)
		comesBack := !w.Deployed.Unobserved && (pod.Admitted || w.Refusal == "") && !pod.Pinned && !slices.Contains(w.DeletedClaims, name)
		if w.NeedsRescue(name) && comesBack {
			return disruption.Step{Restart: name}
		}
	}
	return disruption.Step{}
}

// NeedsRescue reports whether a member has stopped or is stuck, and can get its size only in a new pod.
func (w Workload) NeedsRescue(member string) bool {
	p := w.pod(member)
	return p.NeedsResize && !p.Ready && (p.Stuck || !p.Running)
}

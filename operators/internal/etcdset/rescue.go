package etcdset

import (
	"cmp"
	"slices"

	apimeta "k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/controller/disruption"
)

// rejectionReasons say why the last Spec was not applied. They hold until another one is tried.
var rejectionReasons = []string{
	v1alpha1.EtcdRolledBackReason, v1alpha1.PreflightFailedReason, v1alpha1.PreflightRefusedReason, v1alpha1.ObjectRefusedReason,
}

// DecideRescue is Decide while no Spec may be applied, for the given cause. It only rescues members, and keeps
// WorkloadReady true to the pods. The zero Problem means that the stored condition still holds.
func DecideRescue(w Workload, cause string) (disruption.Step, Problem) {
	step := w.NextRescue()
	stored := apimeta.FindStatusCondition(w.Cluster.Status.Conditions, v1alpha1.WorkloadReadyCondition)
	switch {
	case stored == nil, stored.Reason == DeletedReason, w.Spec.Delete: // Missing pods and volumes are no fault.
		return step, Problem{}
	case slices.Contains(rejectionReasons, stored.Reason):
		return step, w.dataProblem()
	case stored.Status == metav1.ConditionTrue && len(w.Outdated()) == 0 && w.Refusal == "" && (w.Ready() > 0 || w.isStopped()):
		return step, Problem{}
	}
	waiting := Problem{ProgressingReason, "nothing is changed but to rescue a member, because " + cause + w.unreadyPods()}
	if i := slices.IndexFunc(w.Pods, func(p Pod) bool { return p.Pinned }); i >= 0 {
		waiting.Message += "; " + w.Pods[i].whyPinned()
	}
	return step, cmp.Or(w.dataProblem(), w.admissionProblem(w.Deployed.Hash), waiting)
}

// NextRescue picks a member that needs a rescue, ahead of any rollout. Of the Spec it needs only the name, so a member
// gets its memory also while no new Spec can be applied.
func (w Workload) NextRescue() disruption.Step {
	for _, name := range disruption.Of(w.Tenant, w.Cluster).MembersToRescue(w.members(), true) {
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

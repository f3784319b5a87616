package etcdset

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	apimeta "k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/controller/disruption"
)

// Reasons of the WorkloadReady condition, besides those that v1alpha1 defines. The conditions reference explains them.
const (
	UpToDateReason           = "UpToDate"
	ProgressingReason        = "Progressing"
	RollingOutReason         = "RollingOut"
	ActFailedReason          = "ActFailed"
	StartFailedReason        = "StartFailed"
	ReplacementRefusedReason = "ReplacementRefused"
	DeletedReason            = "Deleted"
)

// Problem is a reason and message for WorkloadReady=False. The zero value is no problem.
type Problem struct{ Reason, Message string }

// Condition returns WorkloadReady.
func (p Problem) Condition() metav1.Condition {
	c := metav1.Condition{Type: v1alpha1.WorkloadReadyCondition, Status: metav1.ConditionFalse, Reason: p.Reason, Message: p.Message}
	if p == (Problem{}) {
		c.Status, c.Reason, c.Message = metav1.ConditionTrue, UpToDateReason, "the members run the desired version and settings"
	}
	return c
}

// Recheck returns the polling interval for changes that no watch reports: the health of members, timeouts, events and
// admission. It is 0 if there is no problem.
func (p Problem) Recheck() time.Duration {
	switch p.Reason {
	case "":
		return 0
	case ProgressingReason, RollingOutReason:
		return 3 * time.Second
	}
	return 10 * time.Second
}

// WaitingForRestore is the problem of a cluster that has no data yet, and is to get it from a backup.
func WaitingForRestore(ec *v1alpha1.EtcdCluster) Problem {
	return Problem{v1alpha1.WaitingForRestoreReason, "initialData is Restore, so the cluster does not start empty; " +
		AdviseRestore(ec.Status.Conditions, "create an EtcdRestore with metapilot etcd restore")}
}

// AdviseRestore returns a remedy that asks for an EtcdRestore, unless the conditions report one that is in progress.
func AdviseRestore(conditions []metav1.Condition, remedy string) string {
	if apimeta.FindStatusCondition(conditions, v1alpha1.RestoreInProgressCondition) != nil {
		return "wait for the EtcdRestore that the condition " + v1alpha1.RestoreInProgressCondition + " names"
	}
	return remedy
}

func (w Workload) dataProblem() Problem {
	switch status := w.Cluster.Status; {
	case w.missingData() == "" || status.Lock != nil:
		return Problem{}
	case w.Spec.AwaitsRestore && status.Identity == nil:
		return WaitingForRestore(w.Cluster)
	}
	return Problem{v1alpha1.DataLostReason, "the cluster has had data, but " + w.missingData() + "; " +
		AdviseRestore(w.Cluster.Status.Conditions, "restore the volumes, or create an EtcdRestore")}
}

// rollbackProblem reports nothing while the owner withholds the template, because the spec may have been corrected.
func (w Workload) rollbackProblem(h History) Problem {
	if h.Rejected == nil || w.Spec.Template == nil {
		return Problem{}
	}
	ready := w.count(func(p Pod) bool { return p.staysReady() && p.Hash != h.Rejected.Hash })
	var refusal string
	if w.Refusal != "" {
		refusal = ", but admission rejects a new pod: " + w.Refusal
	}
	return Problem{v1alpha1.EtcdRolledBackReason, fmt.Sprintf("the new settings were rolled back, because a member did not start: %s; "+
		"%d of %d pods are ready with the previous ones%s; correct %s, or set the annotation reconcile.fluxcd.io/requestedAt to retry",
		h.Rejected.Message, ready, w.Replicas(), refusal, w.Spec.Field)}
}

// resumeProblem holds back a new template until the members of a recreated StatefulSet have started.
func (w Workload) resumeProblem() Problem {
	t, h := w.Spec.Template, w.Deployed.History
	if !w.isResuming() || t == nil || t.Annotations[HashAnnotation] == w.Deployed.Hash ||
		h.Rejects(*t) && h.Rejected.RetryToken == w.Spec.RetryToken {
		return Problem{}
	}
	return Problem{ProgressingReason, "the new settings wait until all members have started" + w.unreadyPods()}
}

func (w Workload) admissionProblem(hash string) Problem {
	switch {
	case w.Refusal == "" || w.Deployed.Hash != hash:
		return Problem{}
	case len(w.MissingPods()) > 0:
		return Problem{v1alpha1.FailedCreateReason, w.Refusal}
	}
	return Problem{ReplacementRefusedReason, "the members are kept, because admission would reject their replacements: " + w.Refusal}
}

// startProblem explains a cluster that does not serve. Single failed members are the membership controller's job.
func (w Workload) startProblem() Problem {
	switch lock := w.Cluster.Status.Lock; {
	case lock != nil:
		return Problem{ProgressingReason, fmt.Sprintf("%s %s has locked the cluster", lock.Kind, lock.Name)}
	case w.Ready() > 0 && w.Initialized(), w.isStopped():
		return Problem{}
	}
	return cmp.Or(w.failedStart(), Problem{ProgressingReason, "waiting for the members to start" + w.unreadyPods()})
}

// failedStart names a member that does not start. Once a cluster has served, running members may only be waiting for
// their peers, and a minority that fails does not keep the others from serving.
func (w Workload) failedStart() Problem {
	failed := slices.DeleteFunc(slices.Clone(w.Pods), func(p Pod) bool {
		age := w.Now.Sub(p.Since)
		overdue := p.Failing && age >= failureGrace || !p.Running && age >= startTimeout || !w.hasServed() && age >= readyTimeout
		return p.Ready || p.Empty || !overdue
	})
	if len(failed) == 0 || w.hasServed() && 2*len(failed) < int(w.voters()) {
		return Problem{}
	}
	remedy := "check " + w.Spec.Field + " and the pod's events"
	if failed[0].Pinned {
		remedy = "it does not have the current settings yet: " + failed[0].whyPinned()
	}
	return Problem{StartFailedReason, fmt.Sprintf("pod %s does not start: %s; %s", failed[0].Name, failed[0].Problem, remedy)}
}

func (w Workload) unreadyPods() string {
	var details strings.Builder
	for _, pod := range w.Pods {
		if !pod.Ready {
			details.WriteString("; " + pod.Name + ": " + pod.Problem)
		}
	}
	return details.String()
}

func (w Workload) rolloutProblem(hash string, h History, next disruption.Step) Problem {
	outdated := slices.ContainsFunc(w.Pods, func(p Pod) bool { return p.Hash != hash || p.NeedsResize })
	switch {
	case next.Restart != "":
		return Problem{RollingOutReason, "restarting " + next.Restart}
	case outdated:
		return Problem{RollingOutReason, cmp.Or(next.Wait, "updating the StatefulSet") + w.unreadyPods()}
	case w.isStopped(): // No member has to be ready.
	case h.Good != nil && h.Good.Annotations[HashAnnotation] != hash:
		return Problem{RollingOutReason, "waiting for all members to be ready" + w.unreadyPods()}
	case w.awaitsReplacementPod():
		return Problem{ProgressingReason, "waiting for the StatefulSet to create " + strings.Join(w.MissingPods(), ", ")}
	case !h.Recreated.IsZero():
		return Problem{ProgressingReason, "waiting for the members of the recreated StatefulSet" + w.unreadyPods()}
	case w.count(Pod.staysReady) == 0:
		return Problem{ProgressingReason, "waiting for the members to start" + w.unreadyPods()}
	}
	return Problem{}
}

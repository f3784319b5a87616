package plan

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	apimeta "k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/operators/internal/agentpod"
	"github.com/metapilot/metapilot/operators/internal/phase"
)

const (
	// settleTime is how long other controllers get to create an object or to report a change.
	settleTime = 2 * time.Minute
	// retryAfter is how long a failed pod is kept before it is replaced.
	retryAfter = 30 * time.Second
	// finishTimeout is how long a deleted EtcdRestore may try to complete its seeding.
	finishTimeout = 10 * time.Minute
)

// decision collects the plan of one reconcile.
type decision struct {
	Observed
	plan Plan

	spec   v1alpha1.EtcdRestoreSpec
	status *v1alpha1.EtcdRestoreStatus // points into plan
	uid    string
}

// Decide returns the next step.
func Decide(o Observed) Plan {
	d := &decision{Observed: o, spec: o.Restore.Spec, uid: string(o.Restore.UID)}
	d.plan.Status = *o.Restore.Status.DeepCopy()
	d.status = &d.plan.Status
	if phase.Finished(d.status.Phase) {
		d.cleanUp()
		return d.plan
	}
	result := d.advance()
	now := metav1.NewTime(o.Now.Truncate(time.Second))
	if result.Phase != d.status.Phase {
		d.status.PhaseStartTime = &now
	}
	d.status.Phase, d.plan.Conditions, d.plan.Recheck = result.Phase, result.Conditions, result.Recheck
	if d.spec.DryRun && slices.Contains(d.plan.Actions, Action{Verb: CreatePrepare}) {
		d.plan.Recheck = time.Millisecond // Quotas have to be checked while that pod counts, and it may be done in a second.
	}
	d.status.StartTime = cmp.Or(d.status.StartTime, &now)
	if phase.Finished(result.Phase) {
		d.status.CompletionTime = &now
	}
	return d.plan
}

func (d *decision) advance() phase.Result {
	if IsCopy(d.Restore) {
		return phase.Fail(AlreadyRunReason, "this is a copy of an EtcdRestore that has already run, so nothing was "+
			"changed; to restore again, create one without the annotation "+UIDAnnotation).Result(d.status.Phase)
	}
	if !d.deleted() && (!d.hasFinalizer() || d.Restore.Annotations[UIDAnnotation] == "") {
		d.do(AddFinalizer)
	}
	return phase.Machine{
		{Phase: v1alpha1.RestoreVerifying, Message: "verifying the request", Run: d.verify},
		{Phase: v1alpha1.RestoreStopping, Message: "stopping the members", Run: d.stop},
		{Phase: v1alpha1.RestoreSeeding, Message: "writing the data to a member's volume", Run: d.seed},
		{Phase: v1alpha1.RestoreStarting, Message: "starting the restored cluster", Run: d.start},
	}.Run(d.status.Phase)
}

// IsCopy reports whether the object was recreated from one that the controller had seen, as Velero does.
func IsCopy(r *v1alpha1.EtcdRestore) bool {
	original := r.Annotations[UIDAnnotation]
	return original != "" && original != string(r.UID)
}

// Done reports whether an EtcdRestore needs no further reconciles.
func Done(r *v1alpha1.EtcdRestore) bool {
	ended := phase.Finished(r.Status.Phase) || r.DeletionTimestamp != nil
	return ended && !slices.Contains(r.Finalizers, Finalizer)
}

// cleanUp runs after the final phase is stored.
func (d *decision) cleanUp() {
	if !d.hasFinalizer() {
		return
	}
	if d.ownsPrepare() {
		d.do(DeletePrepare)
	}
	if d.Seed.Exists && !d.Seed.Foreign {
		d.do(DeleteSeed)
	}
	if d.KMSCheck.Exists {
		d.do(DeleteKMSCheck)
	}
	if d.Preflight.Exists {
		d.do(DeletePreflight)
	}
	d.do(DeleteSecrets)
	if !d.status.KeepLock && d.holdOrRegainLock() {
		d.do(Unlock)
	}
	d.do(RemoveFinalizer)
}

func (d *decision) do(verb Verb) { d.doFor(verb, 0) }

func (d *decision) doFor(verb Verb, ordinal int32) {
	d.plan.Actions = append(d.plan.Actions, Action{verb, ordinal})
}

func (d *decision) ownsPrepare() bool { return d.Prepare.Exists && d.spec.Agent == nil }

func (d *decision) deleted() bool { return d.Restore.DeletionTimestamp != nil }

func (d *decision) hasFinalizer() bool { return slices.Contains(d.Restore.Finalizers, Finalizer) }

func (d *decision) holdsLock() bool {
	return d.Cluster != nil && d.Cluster.Status.Lock != nil && d.Cluster.Status.Lock.UID == d.uid
}

// holdOrRegainLock also takes a lock that a recreated EtcdCluster has only on its claims so far, so that it can be released.
func (d *decision) holdOrRegainLock() bool {
	saved := slices.ContainsFunc(d.Members[:], func(m Member) bool { return m.LockedBy == d.uid })
	if saved && d.Cluster != nil && d.Cluster.Status.Lock == nil {
		d.do(Lock)
		return true
	}
	return d.holdsLock()
}

// identity is the cluster's recorded identity, or the zero value.
func (d *decision) identity() v1alpha1.EtcdIdentity {
	return *cmp.Or(d.Cluster.Status.Identity, &v1alpha1.EtcdIdentity{})
}

func (d *decision) isTenant() bool { return d.Cluster.Spec.Tenant != nil }

// clusterServes reports whether the cluster is Ready, or would be if its spec could be applied.
func (d *decision) clusterServes() bool {
	s := d.Cluster.Status
	stalled := apimeta.FindStatusCondition(s.Conditions, v1alpha1.StalledCondition)
	workload := apimeta.FindStatusCondition(s.Conditions, v1alpha1.WorkloadReadyCondition)
	if stalled == nil || workload == nil || stalled.Reason != workload.Reason || isAboutData(stalled.Reason) {
		return apimeta.IsStatusConditionTrue(s.Conditions, v1alpha1.ReadyCondition)
	}
	hasAlarm := func(m v1alpha1.EtcdMember) bool { return len(m.Alarms) > 0 }
	return apimeta.IsStatusConditionTrue(s.Conditions, v1alpha1.AvailableCondition) && !slices.ContainsFunc(s.Members, hasAlarm)
}

func isAboutData(reason string) bool {
	return reason == v1alpha1.DataLostReason || reason == v1alpha1.WaitingForRestoreReason
}

// ordinal returns the ordinal of the member that gets the data.
func (d *decision) ordinal() int32 {
	ordinal, _ := d.Names.Ordinal(d.status.Member) // Only this package sets the name.
	return ordinal
}

func (d *decision) wait(format string, args ...any) phase.Outcome {
	return phase.Wait(d.status.Phase, fmt.Sprintf(format, args...))
}

// settling reports whether the phase is so new that the objects around it may not be up to date yet.
func (d *decision) settling() bool {
	return d.status.PhaseStartTime == nil || d.Now.Sub(d.status.PhaseStartTime.Time) < settleTime
}

// waitOrStall waits for another controller, and stalls if that takes too long.
func (d *decision) waitOrStall(reason, message string) phase.Outcome {
	return agentpod.Block(agentpod.Problem{Reason: reason, Message: message, Transient: d.settling()})
}

// fail ends the restore, and adds what that means for the cluster.
func (d *decision) fail(reason, format string, args ...any) phase.Outcome {
	message := fmt.Sprintf(format, args...)
	if d.status.KeepLock && d.holdsLock() {
		message += ". The members stay stopped, because their volumes may hold the data of different clusters; " +
			"create a new EtcdRestore"
	}
	return phase.Fail(reason, message)
}

// runCheck proceeds once a pod that changes nothing has succeeded.
func (d *decision) runCheck(task Task, create, remove Verb, progress string) phase.Outcome {
	switch {
	case task.Stale:
		d.do(remove)
	case task.Result != nil:
		return phase.Proceed()
	case task.Refusal.Reason != "":
		return d.fail(task.Refusal.Reason, "%s. The cluster was not changed", task.Refusal.Message)
	case task.Finished:
		return d.replaceFinished(task, remove)
	case task.Problem.Reason != "":
		return agentpod.Block(task.Problem)
	case !task.Exists:
		d.do(create)
	}
	return d.wait("%s", progress)
}

// replaceFinished handles a pod that has stopped without a result. One that was killed is replaced at once.
func (d *decision) replaceFinished(task Task, remove Verb) phase.Outcome {
	problem := cmp.Or(task.Refusal, task.Problem)
	if problem.Reason == "" || d.Now.Sub(task.Since) >= retryAfter {
		d.do(remove)
	}
	if problem.Reason == "" {
		return d.wait("replacing an agent pod that was interrupted")
	}
	return agentpod.Block(problem)
}

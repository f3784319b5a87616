package plan

import (
	"cmp"
	"fmt"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/operators/internal/agentpod"
	"github.com/metapilot/metapilot/operators/internal/phase"
	"github.com/metapilot/metapilot/operators/internal/restorefit"
)

// catchUpTimeout is how long a promotion waits for a standby that lags behind a reachable source.
const catchUpTimeout = 10 * time.Second

// mirror is the phase that replicates. It proceeds only when a promotion is requested, which must not need the source.
func (d *decision) mirror() phase.Outcome {
	waiting := d.runAgents(Run)
	r := d.agent.Report
	switch {
	case r == nil:
		return waiting
	case r.Promoted: // The EtcdMirror was recreated without its status.
		return phase.Proceed()
	case d.spec.Promote == nil:
		d.requestChecks()
		return phase.First(d.checkSetup, d.checkAdvancing, d.checkConsistent, d.checkFit, d.checkLag)
	}
	return phase.First(d.checkCopyExists, d.checkPromotable)
}

// checkCopyExists also stops a forced promotion, which could never finish.
func (d *decision) checkCopyExists() phase.Outcome {
	if d.agent.Report.NoCopy {
		return stall(v1alpha1.NoCopyReason, "there is nothing to promote: %s. Delete this EtcdMirror, or remove spec.promote, "+
			"so that a later, partial copy is not promoted", noCopyMessage)
	}
	return phase.Proceed()
}

func (d *decision) checkPromotable() phase.Outcome {
	if c := d.promotable(); c.Status != metav1.ConditionTrue && !d.forced() {
		return stall(c.Reason, "the promotion waits, because %s; set spec.promote.force to accept that, or remove "+
			"spec.promote", c.Message)
	}
	return phase.Proceed()
}

func (d *decision) forced() bool { return d.spec.Promote != nil && d.spec.Promote.Force }

func (d *decision) requestChecks() {
	revision := cmp.Or(d.spec.ConsistencyCheck, &v1alpha1.MirrorConsistencyCheck{}).Revision
	checked := cmp.Or(d.status.RevisionCheck, &v1alpha1.MirrorCheck{}).RequestedRevision
	switch {
	case d.spec.Learner != nil:
		d.status.LastHandledReconcileAt = d.Request
	case d.Request != "" && d.Request != d.status.LastHandledReconcileAt, revision != 0 && revision != checked:
		d.plan.Check = d.agent.Name
	}
}

func (d *decision) checkAdvancing() phase.Outcome {
	switch r := d.agent.Report; {
	case r.Refusal.Reason != "":
		d.steady = true
		return d.checkRefusal()
	case d.spec.Learner != nil && !d.isComplete():
		return phase.Wait(CopyingReason, fmt.Sprintf("the learner is receiving the database; if this persists, see the log "+
			"of container etcd in pod %s, and check that it and the members reach each other's peer URLs", d.agent.Name))
	case !d.isComplete():
		return phase.Wait(CopyingReason, fmt.Sprintf("copying the keys; %d so far", r.CopiedKeys))
	}
	return phase.Proceed()
}

func (d *decision) checkConsistent() phase.Outcome {
	switch {
	case !d.hasDifferences():
		return phase.Proceed()
	case d.spec.ConsistencyCheck != nil && d.spec.ConsistencyCheck.Repair:
		return phase.Wait(MismatchReason, d.differences()+"; waiting for a check after the repair")
	}
	return stall(MismatchReason, "%s; stop any client that writes to the target, and set spec.consistencyCheck.repair to true",
		d.differences())
}

func (d *decision) checkFit() phase.Outcome {
	if problem := d.fitProblem(); problem.Reason != "" {
		d.steady = true
		return phase.Stall(problem.Reason, problem.Message)
	}
	return phase.Proceed()
}

// fitProblem reports that a learner's data has outgrown the target, which stays empty until the promotion.
func (d *decision) fitProblem() (problem agentpod.Problem) {
	if d.spec.Learner == nil || d.Source == nil || d.Target == nil {
		return problem
	}
	var limits restorefit.Limits
	limits.ReadSpec(d.Target, nil)
	for _, m := range d.Source.Status.Members {
		problem = cmp.Or(problem, limits.Check(restorefit.Data{SizeBytes: m.DBSizeInUseBytes}))
	}
	if problem.Reason != "" {
		problem.Message = fmt.Sprintf("EtcdCluster %s is too small for a promotion: %s", d.Target.Name, problem.Message)
	}
	return problem
}

func (d *decision) checkLag() phase.Outcome {
	if limit := MaxLag(d.Mirror); d.status.Lag == nil || d.status.Lag.Duration > limit {
		return phase.Wait(LaggingReason, fmt.Sprintf("the standby is more than %s behind the source; check the link to "+
			"the source and the target's disks", limit))
	}
	d.inSync, d.steady = true, d.plan.Check == ""
	return d.wait("mirroring")
}

// catchUp waits for the writes that the source acknowledged before the promotion was requested.
func (d *decision) catchUp() phase.Outcome {
	d.runAgents(Run) // The next phase reports a missing agent.
	start := cmp.Or(d.status.PhaseStartTime, &metav1.Time{}).Time
	caughtUp := d.status.SyncedUntil != nil && d.status.SyncedUntil.After(start)
	if caughtUp || !d.status.SourceReachable || d.agent.Report != nil && d.agent.Report.Promoted || d.Now.Sub(start) >= catchUpTimeout {
		return phase.Proceed()
	}
	return d.wait("replaying the last changes")
}

func (d *decision) promote() phase.Outcome {
	if d.spec.Learner != nil {
		return d.promoteLearner()
	}
	waiting := d.runAgents(Run)
	r := d.agent.Report
	switch {
	case r == nil:
		return waiting
	case r.Promoted:
		d.status.TargetRevision = r.TargetRevision
		return d.completePromotion()
	}
	d.plan.Promote = d.agent.Name
	switch {
	case r.NoCopy:
		return d.checkCopyExists()
	case !r.Complete && !d.forced():
		return stall(IncompleteReason, "the promotion waits for a copy to finish; set spec.promote.force to accept an "+
			"incomplete one")
	case r.Refusal.Reason != "" && (r.RevisionTooLow || r.Refusal.Transient):
		return d.checkRefusal()
	}
	return d.wait("fencing the agents and activating the leases")
}

func (d *decision) promoteLearner() phase.Outcome {
	waiting := d.runAgents(Serve) // The learner's etcd stops, and its agent serves the database to an EtcdRestore.
	switch r := d.agent.Report; {
	case d.Restore != nil:
		d.status.TargetRevision = d.Restore.Status.NewRevision
		return phase.First(d.awaitRestore, d.completePromotion)
	case r == nil:
		return waiting
	case !r.Promoted && r.Started:
		return phase.First(d.checkSetup, func() phase.Outcome { return d.wait("stopping the learner") })
	}
	return phase.First(d.checkRefusal, func() phase.Outcome {
		return d.restore(v1alpha1.EtcdRestoreSpec{Agent: &v1alpha1.RestoreFromAgent{PodName: d.agent.Name}})
	})
}

func (d *decision) completePromotion() phase.Outcome {
	d.status.Leader = ""
	return phase.Succeed(v1alpha1.MirrorPromoted, fmt.Sprintf("EtcdCluster %s is ready for clients. Possible loss: %s",
		d.spec.Target.Name, d.status.PossibleLoss))
}

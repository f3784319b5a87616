package plan

import (
	"cmp"

	apimeta "k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/operators/internal/agentpod"
	"github.com/metapilot/metapilot/operators/internal/phase"
)

// preflight checks both clusters. It stalls instead of failing, so the mirror starts once the cause is removed.
func (d *decision) preflight() phase.Outcome {
	return phase.First(d.checkClusters, d.checkLearner, d.checkExclusive, d.checkSetup, d.awaitRestore,
		func() phase.Outcome { return d.runAgents(Run) }, d.awaitAgentStart)
}

func (d *decision) checkSetup() phase.Outcome { return agentpod.Block(d.SetupProblem) }

func (d *decision) checkClusters() phase.Outcome {
	switch {
	case d.Source == nil:
		return stall(ClusterUnavailableReason, "the source, EtcdCluster %s, does not exist; create it", d.spec.Source.Name)
	case d.Target == nil:
		return stall(ClusterUnavailableReason, "the target, EtcdCluster %s, does not exist; create it", d.spec.Target.Name)
	case d.Source.RoutedTo("") != "":
		return stall(UnsupportedClusterReason, "a migration has moved the data of %s to EtcdCluster %s; mirror that one",
			d.Source.Name, d.Source.RoutedTo(""))
	case d.Target.Spec.Tenant != nil:
		return stall(UnsupportedClusterReason, "the target %s belongs to a tenant, whose API servers write to it; use an "+
			"empty standalone or imported EtcdCluster", d.Target.Name)
	case isReadOnly(d.Target):
		return stall(UnsupportedClusterReason, "Metapilot may only read the target %s; set its "+
			"spec.imported.allowMaintenance to true", d.Target.Name)
	}
	return phase.Proceed()
}

func isReadOnly(ec *v1alpha1.EtcdCluster) bool {
	return ec.Spec.Imported != nil && !ec.Spec.Imported.AllowMaintenance
}

func (d *decision) checkLearner() phase.Outcome {
	switch {
	case d.spec.Learner == nil: // The checks apply only to a learner.
	case d.Source.Spec.Imported == nil:
		return stall(UnsupportedClusterReason, "a learner would block the replacement of members of %s, which Metapilot "+
			"runs; create the mirror without spec.learner", d.Source.Name)
	case isReadOnly(d.Source):
		return stall(UnsupportedClusterReason, "a learner joins the source %s, which Metapilot may only read; set its "+
			"spec.imported.allowMaintenance to true", d.Source.Name)
	case d.Target.Spec.Managed == nil:
		return stall(UnsupportedClusterReason, "a learner's promotion replaces the volumes of the target, and %s is "+
			"imported; use a standalone EtcdCluster", d.Target.Name)
	}
	return phase.Proceed()
}

func (d *decision) checkExclusive() phase.Outcome {
	stalled := apimeta.FindStatusCondition(d.Target.Status.Conditions, v1alpha1.StalledCondition)
	switch {
	case d.Conflict != "" && stalled != nil: // The lock of a failed restore does not end by itself.
		return stall(ClusterUnavailableReason, "EtcdCluster %s is stalled: %s", d.Target.Name, stalled.Message)
	case d.Conflict != "":
		return stall(OperationInProgressReason, "%s; the mirror starts when that has finished or is deleted", d.Conflict)
	}
	return phase.Proceed()
}

// awaitRestore proceeds if this phase has no EtcdRestore, or one that has succeeded.
func (d *decision) awaitRestore() phase.Outcome {
	if d.Restore == nil || d.Restore.Status.Phase == v1alpha1.RestoreSucceeded {
		return phase.Proceed()
	}
	name, conditions := d.Restore.Name, d.Restore.Status.Conditions
	message := cmp.Or(apimeta.FindStatusCondition(conditions, v1alpha1.ReadyCondition), &metav1.Condition{Message: "starting"}).Message
	switch {
	case d.Restore.Status.Phase == v1alpha1.RestoreFailed:
		return stall(RestoreFailedReason, "EtcdRestore %s has failed: %s; delete it to try again", name, message)
	case apimeta.IsStatusConditionTrue(conditions, v1alpha1.StalledCondition):
		return stall(RestoreFailedReason, "EtcdRestore %s is stalled: %s", name, message)
	}
	return d.wait("EtcdRestore %s is preparing the target: %s", name, message)
}

// awaitAgentStart waits for the agent's own checks, and restores a target whose revision is too low. The agent reports
// that only for an empty target that has passed all other checks, and only that cluster ID is replaced.
func (d *decision) awaitAgentStart() phase.Outcome {
	switch r := d.agent.Report; {
	case r.Started:
		return phase.Proceed()
	case !r.RevisionTooLow || d.Target.Spec.Managed == nil:
		return phase.First(d.checkRefusal, func() phase.Outcome { return d.wait("an agent is checking the source and the target") })
	case d.Restore == nil:
		return d.restore(v1alpha1.EtcdRestoreSpec{Empty: true})
	case r.TargetClusterID == d.Restore.Spec.ReplaceClusterID:
		return d.wait("waiting for the agents to see the target's new revision")
	}
	return stall(RestoreFailedReason, "the target's revision is too low again; delete EtcdRestore %s to raise it", d.Restore.Name)
}

func (d *decision) checkRefusal() phase.Outcome { return agentpod.Block(d.agent.Report.Refusal) }

// restore rebuilds the empty target above the source's revision.
func (d *decision) restore(spec v1alpha1.EtcdRestoreSpec) phase.Outcome {
	seen := d.agent.Report.TargetClusterID
	if d.Target == nil || d.Target.Status.Identity == nil || d.Target.Status.Identity.ClusterID != seen {
		return d.wait("waiting for EtcdCluster %s to serve", d.spec.Target.Name)
	}
	spec.ClusterRef, spec.ReplaceClusterID, spec.MinRevision = d.spec.Target, seen, d.status.SourceRevision+d.Headroom
	d.plan.Restore = &spec
	return d.wait("rebuilding the empty target with a revision above the source's")
}

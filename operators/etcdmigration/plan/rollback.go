package plan

import (
	"cmp"
	"fmt"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/operators/internal/phase"
)

// abort ends a migration that has moved no client. The agent stays while a restore downloads from it.
func (d *decision) abort() phase.Outcome {
	return phase.First(d.removeFence, d.endRestore, d.discard, func() phase.Outcome {
		if d.Gateway.Exists {
			d.do(RemoveBackend)
		}
		d.deleteBackups()
		message := "the clients have stayed with the source, which is unchanged; the target keeps what was copied"
		if d.Pods[DiscardRole].Result != nil {
			message = "the clients have stayed with the source, which is unchanged; the copy was deleted from the target"
		} else if d.status.Cutover != nil {
			message = "the source's v2 store is unchanged; what clients have written to the target cannot be copied to it"
		}
		return phase.Succeed(RolledBackReason, message)
	})
}

func (d *decision) endRestore() phase.Outcome {
	if d.Restore == nil {
		return phase.Proceed()
	}
	if d.Restore.DeletionTimestamp == nil {
		d.do(DeleteRestore)
	}
	return d.wait("waiting for EtcdRestore %s to end", d.Restore.Name)
}

// discard empties the target for another attempt, if it can. It does nothing for a deleted EtcdMigration, which must
// delete no data, or for a single resource's dedicated etcd, which its tenant removes.
func (d *decision) discard() phase.Outcome {
	task := d.Pods[DiscardRole]
	wanted := !d.deleted() && !d.isSplit() && d.status.Cutover == nil && d.status.Progress != nil
	if !wanted || task.Result != nil || task.Refusal.Reason != "" || d.phaseAge() >= settleTime {
		return phase.Proceed()
	}
	if d.deletePods(MigrateRole) {
		return d.wait("waiting for pod %s to terminate", PodName(d.Migration, MigrateRole))
	}
	return cmp.Or(d.runPod(DiscardRole), d.wait("deleting the copy from the target"))
}

func (d *decision) deleteBackups() {
	if d.Backups.Copied {
		d.do(DeleteBackups)
	}
}

func (d *decision) startRollback() phase.Result {
	d.status.Attempts, d.status.LastAbandoned, d.status.Progress = 0, nil, nil
	if d.spec.Mode == v1alpha1.MigrationV2ToV3 {
		return d.aborting().Run("")
	}
	return d.backward().Run("")
}

// copyBack copies changes to the source. It first deletes the forward agent, which would renew the target's leases.
func (d *decision) copyBack() phase.Outcome {
	if d.deletePods(MigrateRole) {
		return d.wait("waiting for pod %s to terminate", PodName(d.Migration, MigrateRole))
	}
	if source := d.Source.Object; source != nil && isReadOnly(source) {
		return phase.Stall(ClusterReadOnlyReason, readOnlyMessage(source))
	}
	return phase.First(d.runAgent, d.awaitCopy)
}

func (d *decision) finishRollback() phase.Outcome {
	if d.deleted() {
		return phase.First(d.removeOrigin, d.endRollback)
	}
	return phase.First(d.verify, d.endRollback)
}

// endRollback succeeds once the tenant's status shows the rollback. If it ended earlier, the tenant could miss it.
func (d *decision) endRollback() phase.Outcome {
	t, resource := d.Tenant, v1alpha1.DedicatedResource(d.spec.Resource)
	if d.isSplit() && t != nil && t.DeletionTimestamp == nil && t.DedicatedEtcdStatus(resource).Moved {
		return d.waitOrStall(d.status.Phase, "waiting for TenantCluster %s to record the rollback", t.Name)
	}
	d.deleteBackups()
	return phase.Succeed(RolledBackReason, fmt.Sprintf("EtcdCluster %s has the data again, with all that was written to %s",
		d.spec.Source.Name, d.spec.Target.Name))
}

// mayCancel reports whether a migration that is deleted after the cutover can end without a further step. A fence,
// the gateway rule that pauses clients, must first be replaced with its route if it has switched them.
func (d *decision) mayCancel() bool {
	if d.inPhase(v1alpha1.MigrationSwitching, v1alpha1.MigrationRollbackSwitching) {
		return !d.Gateway.Fence.Committed && !d.isRouted()
	}
	return !d.inPhase(v1alpha1.MigrationRollbackVerifying)
}

// cancelAfterCutover leaves the clients where they are, and deletes no data.
func (d *decision) cancelAfterCutover() phase.Outcome {
	if d.status.Fence != nil {
		d.status.Fence, d.plan.Urgent = nil, true
		return d.wait("removing the fence")
	}
	return phase.First(d.removeFence, d.removeOrigin, func() phase.Outcome {
		if Reversed(d.Migration) && d.Gateway.Exists { // An unused backend would block the deletion of its cluster.
			d.do(RemoveBackend)
		}
		return phase.Succeed(CanceledReason, "the EtcdMigration was deleted after its commit point; no data was deleted")
	})
}

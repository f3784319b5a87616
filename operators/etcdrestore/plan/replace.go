package plan

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	apimeta "k8s.io/apimachinery/pkg/api/meta"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/operators/internal/agentpod"
	"github.com/metapilot/metapilot/operators/internal/phase"
)

// stop takes the lock and waits until no member runs. No data changes, so releasing the lock undoes it.
func (d *decision) stop() phase.Outcome {
	if d.holdsLock() {
		return phase.First(d.checkCanceled, d.checkCluster, d.awaitStopped)
	}
	return phase.First(d.checkRequest, d.checkNotPaused, d.checkPrepared, d.checkKMS, d.takeLock)
}

// checkPrepared waits until an agent serves the verified data, so that the members are not stopped before that.
func (d *decision) checkPrepared() phase.Outcome {
	if d.spec.Agent != nil {
		return d.awaitAgent()
	}
	if d.spec.Backup == nil {
		return phase.Proceed()
	}
	return phase.First(d.runPrepare, func() phase.Outcome {
		if d.Prepare.Result.Hash != d.status.Hash {
			return phase.Stall(SourceChangedReason, fmt.Sprintf("revision %d of the backup has changed since it was "+
				"verified; delete this EtcdRestore and create a new one", d.status.Revision))
		}
		return phase.Proceed()
	})
}

// takeLock takes a free lock, or one that an earlier EtcdRestore has left. In that case it first stores KeepLock,
// because the volumes may be half replaced, and the lock must not be released without new data.
func (d *decision) takeLock() phase.Outcome {
	if d.Cluster.Status.Lock != nil && !d.status.KeepLock {
		d.status.KeepLock = true
	} else {
		d.do(Lock)
	}
	return d.wait("stopping the members")
}

// awaitStopped proceeds when no member can serve or write to the chosen volume. A pod on a node that is down never
// terminates, so it is ignored, unless its etcd still responds or its volume is the one to restore into.
func (d *decision) awaitStopped() phase.Outcome {
	if !d.Workload.Stopped {
		return d.awaitOwner(WorkloadMissingReason, "waiting for the members' StatefulSet to scale to zero")
	}
	for i, m := range d.Members {
		name := d.Names.PodName(int32(i))
		responds, hasChosenVolume := m.Revision > 0, name == d.status.Member
		switch {
		case !m.Pod.Exists: // This member has stopped.
		case !m.Pod.Terminating && !d.settling():
			return phase.Stall(PodStuckReason, fmt.Sprintf("pod %s has not been deleted; run kubectl -n %s describe statefulset %s "+
				"to find the policy or webhook that prevents it", name, d.Names.Namespace, d.Names.Name))
		case !m.Pod.Overdue:
			return d.wait("waiting for pod %s to terminate", name)
		case !m.NodeDown || responds || hasChosenVolume:
			return d.stuck(name, m.Pod)
		}
	}
	return phase.Proceed()
}

func (d *decision) stuck(name string, pod agentpod.State) phase.Outcome {
	return phase.Stall(PodStuckReason, fmt.Sprintf("pod %s on node %s does not terminate and may still use its volume; "+
		"repair the node, or power it off and run kubectl delete pod --force -n %s %s",
		name, pod.Node, d.Names.Namespace, name))
}

// seed replaces the data of one member, and only then deletes the other volumes.
func (d *decision) seed() phase.Outcome {
	return phase.First(d.checkAbandoned, d.checkCluster, d.keepLocked, d.awaitStopped, d.seedVolume, d.removeOldCluster)
}

// checkAbandoned lets a deleted EtcdRestore complete if it can, because the volume may already have been replaced.
func (d *decision) checkAbandoned() phase.Outcome {
	if !d.deleted() || d.Seed.Running && !d.Seed.Terminating {
		return phase.Proceed()
	}
	stalled := apimeta.FindStatusCondition(d.Restore.Status.Conditions, v1alpha1.StalledCondition)
	if stalled == nil && d.Now.Sub(d.Restore.DeletionTimestamp.Time) < finishTimeout {
		return phase.Proceed()
	}
	d.status.KeepLock = true
	return d.fail(CanceledReason, "the EtcdRestore was deleted while it was replacing the data, and could not complete")
}

// keepLocked takes the lock again if the EtcdCluster has lost its status.
func (d *decision) keepLocked() phase.Outcome {
	switch lock := d.Cluster.Status.Lock; {
	case d.holdsLock():
		return phase.Proceed()
	case lock != nil:
		return d.fail(OperationInProgressReason, "%s %s has taken over the cluster", lock.Kind, lock.Name)
	case d.Cluster.Status.Identity != nil && d.identity().ClusterID != d.status.Previous.ClusterID:
		return d.checkUnchanged()
	}
	d.do(Lock)
	return d.wait("stopping the members")
}

// seedVolume proceeds once the result of the seed pod is stored and the pod is gone.
func (d *decision) seedVolume() phase.Outcome {
	member, task := d.Members[d.ordinal()], d.Seed
	seeded := d.status.ClusterID != "" && member.HasClaim && member.RestoredBy == d.uid
	switch {
	case task.Overdue:
		return d.stuck(SeedName(d.Names), task.State)
	case task.Exists && (seeded || task.Foreign || task.Stale || !member.HasClaim):
		d.do(DeleteSeed)
		return d.wait("waiting for pod %s to terminate", SeedName(d.Names))
	case seeded:
		return phase.Proceed()
	case task.Result != nil:
		return d.recordSeed(task.Result)
	case task.Exists:
		return d.awaitSeed()
	}
	d.status.ClusterID, d.status.NewRevision = "", 0 // A seeded volume may have been lost.
	return phase.First(d.checkPrepared, d.createSeed)
}

func (d *decision) recordSeed(result *Result) phase.Outcome {
	d.doFor(MarkClaim, d.ordinal())
	if result.KMSPlugins != "" {
		d.do(RecordKMSPlugins)
	}
	d.status.ClusterID, d.status.NewRevision = result.ClusterID, result.NewRevision
	if d.spec.Survivor != nil {
		d.status.Revision = result.Revision
	}
	return d.wait("the volume of %s holds the restored data", d.status.Member)
}

// unboundClaims is in the scheduler's message for a pod whose claim has no volume.
const unboundClaims = "unbound immediate PersistentVolumeClaims"

func (d *decision) awaitSeed() phase.Outcome {
	task := d.Seed
	switch {
	case task.Terminating:
		return d.wait("waiting for pod %s to terminate", SeedName(d.Names))
	case task.Refusal.Reason != "":
		return d.fail(task.Refusal.Reason, "%s. The volume of %s was not changed", task.Refusal.Message, d.status.Member)
	case task.Finished:
		return d.replaceFinished(task, DeleteSeed)
	case task.Problem.Reason == v1alpha1.UnschedulableReason && d.hasBetterVolume():
		d.do(DeleteSeed)
		return d.wait("waiting for pod %s to terminate", SeedName(d.Names))
	case task.Problem.Reason == v1alpha1.UnschedulableReason && d.Members[d.ordinal()].Pinned:
		return d.checkVolume()
	case task.Problem.Reason == v1alpha1.UnschedulableReason && strings.Contains(task.Problem.Message, unboundClaims):
		task.Problem.Message = fmt.Sprintf("PersistentVolumeClaim %s gets no volume; run kubectl -n %s describe pvc %[1]s, and check "+
			"that its StorageClass exists and can provision one", d.Names.ClaimName(d.ordinal()), d.Names.Namespace)
	case task.Problem.Reason == v1alpha1.UnschedulableReason && d.spec.Survivor == nil:
		task.Problem.Message += fmt.Sprintf(". If the volume is bound to a lost node, delete PersistentVolumeClaim "+
			"%s/%s; the restore creates a new one", d.Names.Namespace, d.Names.ClaimName(d.ordinal()))
	}
	return cmp.Or(agentpod.Block(task.Problem), d.wait("writing the data to the volume of %s", d.status.Member))
}

func (d *decision) createSeed() phase.Outcome {
	switch {
	case d.hasBetterVolume(): // The choice changes only while there is no seed pod, whose result would be misattributed.
		d.status.Member = d.Names.PodName(d.chooseVolume())
		return d.wait("taking the volume of %s, because the node of the first choice takes no new pods", d.status.Member)
	case d.Members[d.ordinal()].HasClaim:
		d.doFor(CreateSeed, d.ordinal())
		return d.wait("writing the data to the volume of %s", d.status.Member)
	case d.spec.Survivor != nil:
		return d.fail(NoSurvivorReason, "the volume of %s was deleted; choose another member, or restore from a backup",
			d.status.Member)
	case d.Members[d.ordinal()].ClaimStuck:
		return phase.Stall(VolumeStuckReason, fmt.Sprintf("PersistentVolumeClaim %s was deleted but is still there; run kubectl "+
			"-n %s describe pvc %[1]s to find the pod or finalizer that holds it", d.Names.ClaimName(d.ordinal()), d.Names.Namespace))
	}
	d.doFor(CreateClaim, d.ordinal())
	return d.wait("creating a volume for %s", d.status.Member)
}

// removeOldCluster makes sure that the other members can neither form the old cluster again nor a new one.
func (d *decision) removeOldCluster() phase.Outcome {
	d.do(DeleteConfigMaps)
	for i, m := range d.Members {
		ordinal := int32(i)
		if ordinal != d.ordinal() && m.HasClaim {
			d.doFor(DeleteClaim, ordinal)
		}
		if m.Pod.Exists {
			d.doFor(ForceDeletePod, ordinal)
		}
	}
	return phase.Proceed()
}

// start hands the cluster back to the membership controller, and waits until it serves.
func (d *decision) start() phase.Outcome {
	return phase.First(d.checkCluster, d.handOver, d.awaitServing)
}

func (d *decision) handOver() phase.Outcome {
	if d.ownsPrepare() && !d.Prepare.Terminating {
		d.do(DeletePrepare)
	}
	if !d.holdOrRegainLock() {
		return phase.Proceed()
	}
	id := cmp.Or(d.status.Previous.ID, d.status.SourceID, d.Cluster.Namespace+"/"+d.Cluster.Name+"/"+d.uid)
	if d.isTenant() {
		id = d.Names.ClusterToken()
	}
	d.plan.Identity = v1alpha1.EtcdIdentity{ID: id, ClusterID: d.status.ClusterID, Revision: d.status.NewRevision}
	d.doFor(HandOver, d.ordinal())
	return d.wait("starting the restored cluster")
}

func (d *decision) awaitServing() phase.Outcome {
	serves := func(m Member) bool { return m.HasLeader && m.ClusterID == d.status.ClusterID }
	switch current := d.identity().ClusterID; {
	case current != "" && current != d.status.ClusterID:
		return d.fail(ClusterChangedReason, "the cluster ID is %s instead of the restored %s; create a new EtcdRestore "+
			"if it is still needed", current, d.status.ClusterID)
	case slices.ContainsFunc(d.Members[:], serves) && d.clusterServes():
		return phase.Succeed(RestoredReason, d.summary())
	case d.Cluster.Status.Hibernated:
		return phase.Succeed(RestoredReason, "the data was restored; the cluster serves it once its tenant wakes")
	case d.deleted():
		return phase.Succeed(RestoredReason, "the data was restored; the EtcdCluster reports when it serves")
	}
	return d.explainWait()
}

// explainWait reports why the restored cluster does not serve yet.
func (d *decision) explainWait() phase.Outcome {
	stalled := apimeta.FindStatusCondition(d.Cluster.Status.Conditions, v1alpha1.StalledCondition)
	available := apimeta.FindStatusCondition(d.Cluster.Status.Conditions, v1alpha1.AvailableCondition)
	switch problem := d.Members[d.ordinal()].Pod.Problem; {
	case problem.Reason == v1alpha1.UnschedulableReason:
		problem.Message = "the data was restored, but " + problem.Message
		return agentpod.Block(problem)
	case stalled != nil:
		return d.waitOrStall(ClusterUnavailableReason, "the data was restored, but the cluster is stalled: "+stalled.Message)
	case available != nil && available.Reason == v1alpha1.UnreachableReason:
		return d.waitOrStall(ClusterUnavailableReason, "the data was restored and a member is ready, but the operator does not "+
			"reach it yet; if this lasts, check the cluster DNS and NetworkPolicies")
	case d.settling(): // Members that are not ready yet are no problem to report.
		return d.wait("waiting for the restored cluster to serve")
	}
	return d.awaitOwner(ClusterUnavailableReason, "waiting for the restored cluster to serve")
}

func (d *decision) summary() string {
	what := fmt.Sprintf("restored revision %d", d.status.Revision)
	switch {
	case d.spec.Empty:
		what = "discarded all data"
	case d.spec.Survivor != nil:
		what += " from " + d.status.Member
	}
	what += fmt.Sprintf("; the cluster serves from revision %d", d.status.NewRevision)
	if stalled := apimeta.FindStatusCondition(d.Cluster.Status.Conditions, v1alpha1.StalledCondition); stalled != nil {
		what += ", but is stalled: " + stalled.Message
	}
	return what
}

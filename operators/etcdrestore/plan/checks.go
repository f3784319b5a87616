package plan

import (
	"fmt"
	"slices"

	apimeta "k8s.io/apimachinery/pkg/api/meta"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/operators/internal/agentpod"
	"github.com/metapilot/metapilot/operators/internal/etcdset"
	"github.com/metapilot/metapilot/operators/internal/phase"
)

// checkRequest fails a restore that is invalid or unsafe. It is repeated until the lock is taken.
func (d *decision) checkRequest() phase.Outcome {
	return phase.First(d.checkCanceled, d.checkCluster, d.checkMigrations, d.checkExclusive, d.checkUnchanged,
		d.awaitRetainedData, d.checkQuorum, d.checkConfirmed, d.awaitEarlier)
}

func (d *decision) checkCanceled() phase.Outcome {
	if d.deleted() {
		return d.fail(CanceledReason, "the EtcdRestore was deleted before it changed any data")
	}
	return phase.Proceed()
}

func (d *decision) checkCluster() phase.Outcome {
	name := d.spec.ClusterRef.Name
	switch {
	case d.Cluster == nil && d.status.Previous != nil, d.status.Namespace != "" && d.status.Namespace != d.Names.Namespace:
		return d.failForDeletion()
	case d.Cluster == nil:
		return d.waitOrStall(ClusterUnavailableReason, fmt.Sprintf(
			"EtcdCluster %s does not exist; create it or its TenantCluster, with initialData: Restore", name))
	case etcdset.IsBeingRemoved(d.Cluster): // The deletion may wait for a claim that the seed pod holds.
		return d.failForDeletion()
	}
	d.recordPrevious()
	return d.checkImported()
}

// recordPrevious stores the identity that the request is for. A recreated EtcdCluster may report the confirmed ID late.
func (d *decision) recordPrevious() {
	previous, given := d.status.Previous, d.spec.ReplaceClusterID
	if previous == nil || previous.ClusterID == "" && given != "" && given == d.identity().ClusterID {
		d.status.Previous = new(d.identity())
	}
}

func (d *decision) failForDeletion() phase.Outcome {
	message := "EtcdCluster " + d.spec.ClusterRef.Name + " was deleted during the restore"
	if d.status.Phase == v1alpha1.RestoreSeeding || d.status.Phase == v1alpha1.RestoreStarting {
		d.status.KeepLock = true
		message += fmt.Sprintf(". If its volumes were retained, that of %s may already have the restored data; while "+
			"they may differ, a new cluster of that name stays stopped until you create another EtcdRestore", d.status.Member)
	}
	return phase.Fail(ClusterUnavailableReason, message)
}

func (d *decision) checkImported() phase.Outcome {
	switch name := d.Cluster.Name; {
	case d.Cluster.Spec.Imported != nil && !d.spec.DryRun:
		return d.fail(ClusterImportedReason, "EtcdCluster %s is imported, so Metapilot cannot replace its data; export "+
			"a snapshot with metapilot etcd export, and restore it with etcdutl snapshot restore "+
			"--bump-revision 1000000000 --mark-compacted", name)
	case d.Cluster.Spec.Imported != nil && d.spec.Backup == nil:
		return d.fail(ClusterImportedReason, "EtcdCluster %s is imported; only a dry run of a backup is possible", name)
	}
	return phase.Proceed()
}

// ReplacesData is false for requests that leave etcd running.
func ReplacesData(r *v1alpha1.EtcdRestore) bool {
	return !r.Spec.DryRun && (r.Spec.Backup == nil || !r.Spec.Backup.CredentialsOnly)
}

// checkExclusive allows one operation at a time. A second one fails instead of waiting: it was requested for data that
// the first one replaces.
func (d *decision) checkExclusive() phase.Outcome {
	if other := d.otherRestore(); other != "" && ReplacesData(d.Restore) && !d.holdsLock() {
		return d.fail(OperationInProgressReason, "%s came first, and only one operation may replace the data; once it has "+
			"ended or is deleted, create a new EtcdRestore if it is still needed", other)
	}
	return phase.Proceed()
}

// otherRestore names the operation that is replacing the data. The lock of a restore that has ended may be taken over.
func (d *decision) otherRestore() string {
	lock := d.Cluster.Status.Lock
	for _, other := range d.Others {
		// Of two restores in Stopping, the one that gets the lock goes on.
		ahead := other.Status.Phase == v1alpha1.RestoreSeeding || other.Status.Phase == v1alpha1.RestoreStarting
		holder := lock != nil && lock.UID == string(other.UID)
		if (ahead || holder) && !phase.Finished(other.Status.Phase) {
			return LockKind + " " + other.Name
		}
	}
	if lock != nil && lock.Kind != LockKind {
		return lock.Kind + " " + lock.Name
	}
	return ""
}

// awaitEarlier keeps a restore from overtaking one that waits, so that users can tell which data they will get.
func (d *decision) awaitEarlier() phase.Outcome {
	earlier := d.earlierRestore()
	if earlier == nil || !ReplacesData(d.Restore) {
		return phase.Proceed()
	}
	return agentpod.Block(agentpod.Problem{
		Reason: OperationInProgressReason, Transient: !apimeta.IsStatusConditionTrue(earlier.Status.Conditions, v1alpha1.StalledCondition),
		Message: "EtcdRestore " + earlier.Name + " comes first, and this one runs only if that fails or is deleted",
	})
}

// earlierRestore returns an older restore that is still going to replace the data, or nil.
func (d *decision) earlierRestore() *v1alpha1.EtcdRestore {
	for i := range d.Others {
		if o := &d.Others[i]; ReplacesData(o) && !phase.Finished(o.Status.Phase) && o.DeletionTimestamp == nil && phase.CompareAge(o, d.Restore) < 0 {
			return o
		}
	}
	return nil
}

// checkMigrations protects a cluster that is being moved or mirrored into, and refuses a restore that no client would see.
func (d *decision) checkMigrations() phase.Outcome {
	switch moved := d.Cluster.RoutedTo(""); {
	case d.Writer != "" && ReplacesData(d.Restore):
		return d.fail(OperationInProgressReason, "%s is using this cluster; wait for it or delete it, then create a new "+
			"EtcdRestore", d.Writer)
	case moved != "" && d.spec.Backup != nil && !d.spec.Backup.CredentialsOnly:
		return d.fail(ClusterMovedReason, "a migration has moved the data to EtcdCluster %s, which serves this cluster's "+
			"clients; restore that one", moved)
	}
	return phase.Proceed()
}

func (d *decision) checkUnchanged() phase.Outcome {
	if now := d.identity().ClusterID; now != d.status.Previous.ClusterID && ReplacesData(d.Restore) {
		return d.fail(ClusterChangedReason, "the cluster had %s when this restore was requested, and has %s now; "+
			"create a new EtcdRestore if it is still needed", describeData(d.status.Previous.ClusterID), describeData(now))
	}
	return phase.Proceed()
}

func (d *decision) hasLeader() bool {
	return slices.ContainsFunc(d.Members[:], func(m Member) bool { return m.HasLeader })
}

func (d *decision) checkQuorum() phase.Outcome {
	switch {
	case d.spec.Survivor == nil:
		return phase.Proceed()
	case d.Cluster.Status.Hibernated:
		return d.fail(ClusterUnavailableReason, "the tenant hibernates, so its members cannot be compared; wake it, "+
			"and create a new EtcdRestore if the quorum does not return")
	case d.spec.Survivor.Member != "" && d.isCorrupt():
		return phase.Proceed()
	case !d.hasLeader() && !d.clusterServes():
		return d.checkNoPodIsReady()
	case !d.hasLeader() && d.settling():
		return d.wait("no member reports a leader; waiting for the EtcdCluster to confirm that quorum is lost")
	}
	return d.fail(ClusterHasQuorumReason, "the cluster has quorum, so recovery from one member could only lose writes; "+
		"failed members are replaced automatically")
}

// checkNoPodIsReady protects a quorum that the operator cannot reach. It waits first, because the pods of a node that has
// failed stay ready for up to a minute.
func (d *decision) checkNoPodIsReady() phase.Outcome {
	i := slices.IndexFunc(d.Members[:], func(m Member) bool { return m.Ready && !m.NodeDown })
	if i < 0 {
		return phase.Proceed()
	}
	evidence := "the pod of " + d.Names.PodName(int32(i)) + " is ready"
	if d.settling() {
		return d.wait("no member reports a leader, but %s; waiting for the kubelet to confirm that quorum is lost", evidence)
	}
	return d.fail(ClusterHasQuorumReason, "%s, so the cluster has quorum, and recovery from one member could only lose "+
		"writes; the operator cannot reach it, so check the cluster DNS and NetworkPolicies", evidence)
}

// isCorrupt reports whether the members have different data, and only a user can tell which is right.
func (d *decision) isCorrupt() bool {
	stalled := apimeta.FindStatusCondition(d.Cluster.Status.Conditions, v1alpha1.StalledCondition)
	return stalled != nil && stalled.Reason == v1alpha1.CorruptReason
}

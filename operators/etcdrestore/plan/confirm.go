package plan

import (
	"cmp"
	"slices"

	apimeta "k8s.io/apimachinery/pkg/api/meta"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/operators/internal/phase"
)

// awaitRetainedData holds a restore that came with its EtcdCluster, such as from Git, until the members have read their
// volumes. Its author cannot have seen that they fail to start.
func (d *decision) awaitRetainedData() phase.Outcome {
	settled := d.Cluster.CreationTimestamp.Add(settleTime)
	switch {
	case !ReplacesData(d.Restore) || !d.hasUnreadVolumes() || !d.Restore.CreationTimestamp.Time.Before(settled):
		return phase.Proceed()
	case d.settling() || d.Now.Before(settled):
		return d.wait("the EtcdCluster is new, but has volumes; waiting to see whether its members start with data")
	}
	return d.fail(ConfirmationRequiredReason, "the volumes may have data, but the members have not served yet (%s). If only CAs "+
		"are missing, restore them with spec.backup.credentialsOnly. To replace the data, create a new EtcdRestore with "+
		"spec.replaceClusterID: %q", cmp.Or(d.OwnerProblem, "see their pods"), UnknownClusterID)
}

// hasUnreadVolumes reports whether a cluster without an ID may have data.
func (d *decision) hasUnreadVolumes() bool {
	abandonedRebuild := d.Cluster.Status.Lock != nil && d.InitialData == v1alpha1.InitialDataRestore
	return d.identity().ClusterID == "" && !abandonedRebuild && !d.hasLostData() &&
		slices.ContainsFunc(d.Members[:], func(m Member) bool { return m.HasClaim && !m.Empty })
}

// checkConfirmed keeps a manifest that returns without its status from rolling back a cluster that has data.
func (d *decision) checkConfirmed() phase.Outcome {
	current := cmp.Or(d.identity().ClusterID, UnknownClusterID)
	switch given := d.spec.ReplaceClusterID; {
	case given == current:
		return phase.Proceed()
	case given != "":
		return d.fail(ClusterChangedReason, "spec.replaceClusterID is %s, but the cluster ID is %s, so this restore may "+
			"have run before; to discard the current data, create a new EtcdRestore with the current ID", given, current)
	case !ReplacesData(d.Restore) || !d.needsConfirmation():
		return phase.Proceed()
	case !d.hasLeader() && d.settling() && !d.Cluster.Status.Hibernated:
		return d.wait("spec.replaceClusterID is not set; waiting to see whether the EtcdCluster reports DataLost")
	}
	return d.fail(ConfirmationRequiredReason, "the cluster may still have data, which this restore would discard; to "+
		"confirm, create a new EtcdRestore with spec.replaceClusterID: %q", current)
}

// needsConfirmation reports whether the request would discard data that may be good.
func (d *decision) needsConfirmation() bool {
	return d.spec.Survivor == nil && !d.hasLostData() && (!d.awaitsRestore() || d.hasUnreadVolumes())
}

func (d *decision) hasLostData() bool {
	status := d.Cluster.Status
	if status.DataLoss != nil || d.NoVolumes && status.Identity != nil && !d.hasLeader() {
		return true
	}
	if status.Hibernated && !d.NoVolumes { // Volumes may have been brought back, and no member has read them yet.
		return false
	}
	stalled := apimeta.FindStatusCondition(status.Conditions, v1alpha1.StalledCondition)
	return stalled != nil && stalled.Reason == v1alpha1.DataLostReason && !d.servesRecordedData()
}

// servesRecordedData reports whether a member serves the recorded data, in which case DataLost is out of date.
func (d *decision) servesRecordedData() bool {
	id := d.identity()
	return slices.ContainsFunc(d.Members[:], func(m Member) bool {
		return m.HasLeader && (id.ClusterID == "" || m.ClusterID == id.ClusterID) && m.Revision >= id.Revision
	})
}

// awaitsRestore reports whether the cluster was created for a restore and has never had data. A missing identity alone
// does not prove that, because the EtcdCluster may have been recreated next to its volumes.
func (d *decision) awaitsRestore() bool {
	hasData := func(m Member) bool { return m.Revision > 0 || m.RestoredBy != "" }
	return d.InitialData == v1alpha1.InitialDataRestore && d.Cluster.Status.Identity == nil &&
		!slices.ContainsFunc(d.Members[:], hasData)
}

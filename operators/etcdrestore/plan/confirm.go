package plan

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	apimeta "k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/operators/internal/phase"
)

// confirmation returns the value of spec.replaceClusterID that matches only the data that the cluster has now.
func (d *decision) confirmation() string {
	return cmp.Or(d.identity().ClusterID, fmt.Sprintf("%s-%.8s", UnknownClusterID, d.Cluster.UID))
}

// awaitRetainedData holds a restore until the members have read their volumes.
func (d *decision) awaitRetainedData() phase.Outcome {
	switch {
	case !ReplacesData(d.Restore) || !d.endangersRetainedData():
		return phase.Proceed()
	case d.settling() || d.Now.Sub(d.Cluster.CreationTimestamp.Time) < settleTime:
		return d.wait("the EtcdCluster has volumes, but no cluster ID yet; waiting to see whether its members start with data")
	}
	return d.fail(ConfirmationRequiredReason, "%s", d.retainedDataAdvice())
}

// endangersRetainedData reports whether the request may be an old manifest, such as from Git, and the volumes may be
// intact. The CLI also sends UnknownClusterID, but its user has just confirmed.
func (d *decision) endangersRetainedData() bool {
	if !d.hasUnreadVolumes() || d.spec.ReplaceClusterID == d.confirmation() {
		return false
	}
	cameWithCluster := d.Restore.CreationTimestamp.Sub(d.Cluster.CreationTimestamp.Time) < settleTime
	return cameWithCluster || !isFromCLI(d.Restore) && !d.failsOnVolumes()
}

// isFromCLI reports whether the CLI has written the spec. Earlier releases of it set no field manager, so the API server
// uses the name of the binary, which may be kubectl-metapilot.
func isFromCLI(r *v1alpha1.EtcdRestore) bool {
	return r.GenerateName != "" && slices.ContainsFunc(r.ManagedFields, func(e metav1.ManagedFieldsEntry) bool {
		return strings.Contains(e.Manager, "metapilot") && e.FieldsV1 != nil && strings.Contains(e.FieldsV1.GetRawString(), `"f:spec"`)
	})
}

func (d *decision) retainedDataAdvice() string {
	return fmt.Sprintf("the volumes may have data, but the members have not served yet (%s). To keep the data, correct "+
		"that; spec.survivor recovers from one intact volume, and spec.backup.credentialsOnly restores missing CAs. To go "+
		"ahead anyway, create a new EtcdRestore with spec.replaceClusterID: %q, or use the CLI once the EtcdCluster is "+
		"two minutes old", cmp.Or(d.OwnerProblem, "see their pods"), d.confirmation())
}

// failsOnVolumes reports whether etcd has run on every volume, and found no usable data but that of survivors without quorum.
func (d *decision) failsOnVolumes() bool {
	var started, failed int
	for _, m := range d.Members {
		switch {
		case m.Revision > 0:
			started++
		case m.Empty || m.Damaged:
			failed++
		case m.HasClaim:
			return false
		}
	}
	return started == 0 || d.spec.Survivor != nil && failed >= started
}

// hasUnreadVolumes reports whether a cluster without an ID may have data.
func (d *decision) hasUnreadVolumes() bool {
	unread := 0
	for _, m := range d.Members {
		if m.HasClaim && !m.Empty {
			unread++
		}
	}
	if d.Cluster.Status.Lock != nil && d.InitialData == v1alpha1.InitialDataRestore {
		unread-- // An abandoned rebuild leaves the one volume that it was writing.
	}
	return unread > 0 && d.identity().ClusterID == "" && !d.hasLostData()
}

// checkConfirmed keeps a manifest that returns without its status from rolling back a cluster that has data.
func (d *decision) checkConfirmed() phase.Outcome {
	current := cmp.Or(d.identity().ClusterID, UnknownClusterID)
	switch given := d.spec.ReplaceClusterID; {
	case given == current, given == d.confirmation():
		return phase.Proceed()
	case given != "":
		return d.fail(ClusterChangedReason, "spec.replaceClusterID is %s, but the cluster has %s, so this restore may "+
			"have run before; to discard the current data, create a new EtcdRestore with spec.replaceClusterID: %q",
			given, describeData(d.identity().ClusterID), d.confirmation())
	case !ReplacesData(d.Restore) || !d.needsConfirmation():
		return phase.Proceed()
	case !d.hasLeader() && d.settling() && !d.Cluster.Status.Hibernated:
		return d.wait("spec.replaceClusterID is not set; waiting to see whether the EtcdCluster reports DataLost")
	}
	return d.fail(ConfirmationRequiredReason, "the cluster may still have data, which this restore would discard; to "+
		"confirm, create a new EtcdRestore with spec.replaceClusterID: %q", d.confirmation())
}

func describeData(clusterID string) string {
	if clusterID == "" {
		return "no recorded cluster ID"
	}
	return "data with the cluster ID " + clusterID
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

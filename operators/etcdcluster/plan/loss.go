package plan

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/operators/internal/etcdset"
)

const (
	defaultReplaceAfter = 10 * time.Minute
	// diagnosisGrace is the time that a member gets to restart, and to exit if it has no data.
	diagnosisGrace = 45 * time.Second
)

// checkIdentity records the cluster ID and revision (the identity), or reports that etcd has lost the recorded data.
func (c *cluster) checkIdentity(status *v1alpha1.EtcdClusterStatus) step {
	status.Identity = c.identity
	if loss := status.DataLoss; loss != nil && (c.identity == nil || loss.Expected != *c.identity) {
		status.DataLoss = nil
	}
	if c.quorumProbe != nil {
		c.updateIdentity(status)
	}
	if loss := status.DataLoss; loss != nil {
		return c.dataLost(fmt.Sprintf("etcd went back from revision %d to %d", loss.Expected.Revision, loss.Revision))
	}
	if c.quorumProbe != nil && c.identity != nil && !c.hasRecordedClusterID(c.quorumProbe) {
		return c.dataLost(fmt.Sprintf("etcd has cluster ID %s instead of %s", hex(c.quorumProbe.ClusterID), c.identity.ClusterID))
	}
	return step{}
}

// updateIdentity records the cluster ID and revision that the quorum serves, or sets DataLoss if the revision went back.
func (c *cluster) updateIdentity(status *v1alpha1.EtcdClusterStatus) {
	served := v1alpha1.EtcdIdentity{ClusterID: hex(c.quorumProbe.ClusterID), Revision: c.revision()}
	switch {
	case c.identity == nil:
		served.ID = c.newIdentityID()
		if served.ID == "" {
			return
		}
	case c.identity.ClusterID == "" || c.Cluster.Annotations[v1alpha1.AcceptDataLossAnnotation] == c.lossToken():
		served.ID, status.DataLoss = c.identity.ID, nil
	case status.DataLoss != nil || !c.hasRecordedClusterID(c.quorumProbe):
		return
	case served.Revision < c.identity.Revision:
		status.DataLoss = &v1alpha1.EtcdDataLoss{Expected: *c.identity, Revision: served.Revision}
		return
	default:
		served.ID = c.identity.ID
	}
	c.identity, status.Identity = &served, &served
}

// newIdentityID returns the ID to record, or "" while a new cluster waits for members: recording one ends bootstrap.
func (c *cluster) newIdentityID() string {
	if c.imported() {
		return fmt.Sprintf("%s/%s/%s", c.Cluster.Namespace, c.Cluster.Name, hex(c.quorumProbe.ClusterID))
	}
	if c.Workload.Bootstrapping && c.awaitsInitialMember() {
		return ""
	}
	return c.NewIdentityID
}

// awaitsInitialMember reports whether a member of --initial-cluster has never started, and still has time to. etcd
// lists such a member with its name, but without client URLs.
func (c *cluster) awaitsInitialMember() bool {
	_, unstarted := c.find(func(m member) bool { return len(m.ClientURLs) == 0 })
	return unstarted && !c.hasHadQuorumFor(etcdset.FormationGrace)
}

// revision returns the highest revision that a linearizable read has confirmed. Other members may just be lagging.
func (c *cluster) revision() int64 {
	var highest int64
	for _, p := range c.Probes {
		if p.Linearized && p.ClusterID == c.quorumProbe.ClusterID {
			highest = max(highest, p.Revision)
		}
	}
	return highest
}

// lossToken is the value of the annotation with which a user accepts this particular data loss.
func (c *cluster) lossToken() string {
	return fmt.Sprintf("%s-%d", c.identity.ClusterID, c.identity.Revision)
}

func (c *cluster) dataLost(evidence string) step {
	remedy := c.restoreRemedy()
	if c.imported() {
		remedy = "check spec.imported.endpoints, or restore the cluster where it runs"
	}
	return stall(v1alpha1.DataLostReason, fmt.Sprintf("%s, so data was lost; %s. To keep the data that etcd serves now, "+
		"annotate this EtcdCluster with %s=%s", evidence, remedy, v1alpha1.AcceptDataLossAnnotation, c.lossToken()))
}

func (c *cluster) restoreRemedy() string {
	return c.adviseRestore("spec.backup.name: <EtcdBackup>, or spec.empty: true to start without data")
}

// adviseRestore asks for an EtcdRestore with one of the given sources, unless there is one already.
func (c *cluster) adviseRestore(sources string) string {
	return etcdset.AdviseRestore(c.Cluster.Status.Conditions, fmt.Sprintf(
		"create an EtcdRestore in namespace %s with spec.clusterRef.name: %s and either %s", c.Cluster.Namespace, c.Cluster.Name, sources))
}

// withoutQuorum explains why no member served a linearizable read.
func (c *cluster) withoutQuorum() step {
	if c.quorumProbe != nil {
		return step{}
	}
	return firstOf(c.notStarted, c.unrecoverable, c.noMajority, c.stillUnrecoverable, c.unresolved, c.stuckClaim, c.waking,
		c.unavailable)
}

func (c *cluster) notStarted() step {
	switch {
	case c.identity != nil || c.imported():
		return step{}
	case c.AwaitsRestore:
		return progress(WaitingForRestoreReason, "initialData is Restore, so the cluster waits for an EtcdRestore")
	case !c.Workload.Exists && c.Unresolved == nil && !c.HadData:
		return progress(PendingReason, fmt.Sprintf("waiting for StatefulSet %s/%s", c.Names.Namespace, c.Names.Name))
	}
	return c.bootstrap()
}

// unrecoverable reports a cluster that cannot regain quorum by itself.
func (c *cluster) unrecoverable() step {
	if len(c.Workload.Slots) == 0 {
		return step{}
	}
	if c.hasLostAllClaims() {
		return stall(v1alpha1.DataLostReason, "the PersistentVolumeClaims of all members were deleted; bring them back, or "+
			c.restoreRemedy())
	}
	voters := c.presumedVoters()
	lost, causes := c.withCause(voters, c.whyDataGone)
	if len(lost) > 0 && len(lost) == len(voters) {
		return stall(v1alpha1.DataLostReason, fmt.Sprintf("no member has usable data (%s); %s", causes, c.restoreRemedy()))
	}
	if len(c.members) == 0 { // Any one of the pods may be a cluster of its own, as it is after a restore.
		return step{}
	}
	lost, causes = c.withCause(voters, c.whyLost)
	if len(voters)-len(lost) < c.quorum() {
		if slices.ContainsFunc(voters, c.isUndiagnosed) {
			return step{}
		}
		return c.quorumLost(lost, causes)
	}
	full := c.filter(func(m member) bool { return m.Pod.crashedWith(DiskFull) })
	if len(voters)-len(lost)-len(full) < c.quorum() {
		return c.diskFull(full)
	}
	return step{}
}

// isUndiagnosed reports whether it is still unknown if a member has its data. Pods that lose their volumes together
// restart one after the other, and the last of them must not be recommended as the source of a recovery.
func (c *cluster) isUndiagnosed(m member) bool {
	if c.whyLost(m) != "" || m.probe != nil && !isLosingVolume(m) {
		return false
	}
	return !c.hasElapsed(m.unhealthySince, diagnosisGrace) || m.Pod.running() && !c.hasElapsed(m.Pod.RunningSince, diagnosisGrace)
}

func (c *cluster) hasLostAllClaims() bool {
	hasClaim := slices.ContainsFunc(c.Workload.Slots, func(s Slot) bool { return s.Claim != nil })
	return !hasClaim && (c.identity != nil || c.HadData)
}

// presumedVoters returns the known voters. If there is no member list, it assumes one voter for each replica.
func (c *cluster) presumedVoters() []member {
	if len(c.members) > 0 {
		return c.voters()
	}
	var all []member
	for i, slot := range c.Workload.Slots[:min(int(c.Workload.Replicas), len(c.Workload.Slots))] {
		ordinal := int32(i)
		all = append(all, member{Slot: slot, ordinal: ordinal, name: c.Names.PodName(ordinal), endpoint: c.Names.ClientURL(ordinal)})
	}
	return all
}

func (c *cluster) withCause(members []member, cause func(member) string) (affected []member, summary string) {
	var causes []string
	for _, m := range members {
		if why := cause(m); why != "" {
			affected, causes = append(affected, m), append(causes, m.name+": "+why)
		}
	}
	return affected, strings.Join(causes, "; ")
}

func (c *cluster) quorumLost(lost []member, causes string) step {
	remedy := "bring the members back, or " + c.restoreRemedy()
	if len(lost) < len(c.voters()) {
		survivors := slices.DeleteFunc(names(c.voters()), func(name string) bool { return slices.Contains(names(lost), name) })
		remedy = c.adviseRestore("spec.survivor: {} to continue from the data of " + strings.Join(survivors, " or ") +
			", or spec.backup.name: <EtcdBackup>. Try it with spec.dryRun: true first")
	}
	return stall(v1alpha1.QuorumLostReason, fmt.Sprintf("%d of %d members are lost (%s), so the quorum cannot return; %s",
		len(lost), len(c.voters()), causes, remedy))
}

// stillUnrecoverable keeps a stored Stalled condition while crashing containers restart and briefly show no error.
func (c *cluster) stillUnrecoverable() step {
	stalled := c.storedCondition(v1alpha1.StalledCondition)
	unrecoverableReasons := []string{v1alpha1.DataLostReason, v1alpha1.QuorumLostReason, v1alpha1.NoSpaceReason}
	if !slices.Contains(unrecoverableReasons, stalled.Reason) || len(c.members) == 0 {
		return step{}
	}
	return stall(stalled.Reason, stalled.Message)
}

func (c *cluster) unresolved() step { return step{Problem: *cmp.Or(c.Unresolved, &Problem{})} }

func (c *cluster) unavailable() step {
	if voters := c.presumedVoters(); slices.ContainsFunc(voters, c.isUnreachable) {
		_, causes := c.withCause(voters, c.whyUnhealthy)
		suspects := "the cluster DNS and NetworkPolicies"
		if strings.Contains(causes, "tls: ") {
			suspects = "the members' certificates"
		}
		return progress(UnreachableReason, "etcd may still have quorum; check "+suspects+": "+causes)
	}
	if len(c.members) > 0 && !c.imported() {
		return progress(NoQuorumReason, "etcd has no quorum: "+c.unhealthySummary())
	}
	var failures []string
	for _, p := range c.Probes {
		if p.Error == "" {
			return progress(NoQuorumReason, "etcd has no quorum: "+p.Endpoint+" responds, but serves no linearizable read")
		}
		failures = append(failures, p.Endpoint+": "+p.Error)
	}
	if c.imported() {
		return progress(UnreachableReason, "no member responds: "+strings.Join(failures, "; "))
	}
	return progress(UnreachableReason, c.whyUnreachable())
}

// whyUnreachable explains a cluster without a member list, such as one that was recreated next to its volumes. etcd
// answers no request until it has had a quorum, so a survivor looks like a single member that is still starting.
func (c *cluster) whyUnreachable() string {
	voters := c.presumedVoters()
	if len(voters) == 0 {
		return "no member is running"
	}
	_, causes := c.withCause(voters, c.whyUnhealthy)
	if lost, _ := c.withCause(voters, c.whyDataGone); 2*len(lost) >= len(voters) {
		causes += "; if this lasts, continue from the remaining data with an EtcdRestore that has spec.survivor: {}"
	}
	return "no member responds: " + causes
}

// whyDataGone returns the evidence that a member's data no longer exists or cannot be used.
func (c *cluster) whyDataGone(m member) string {
	switch {
	case m.probe != nil || m.ordinal == noOrdinal:
		return ""
	case m.Pod.crashedWith(EmptyVolume):
		return "its volume is empty"
	case m.Pod.crashedWith(DamagedData) && m.Pod.Restarts > 0:
		return "its WAL or database is damaged"
	case c.identity == nil || m.ID == 0 || m.Pod.running():
		return "" // A claim that is missing may be one that is not created yet.
	}
	return whyVolumeGone(m.Claim)
}

func whyVolumeGone(claim *Claim) string {
	switch {
	case claim == nil || claim.Terminating:
		return "its PersistentVolumeClaim was deleted"
	case claim.Lost:
		return "its PersistentVolume was deleted"
	case !claim.Bound:
		return "its PersistentVolumeClaim is new"
	}
	return ""
}

// whyLost returns the evidence that a member will not come back by itself.
func (c *cluster) whyLost(m member) string {
	if why := c.whyDataGone(m); why != "" {
		return why
	}
	if m.probe == nil && m.Node.Down && c.hasElapsed(m.unhealthySince, c.replaceAfter()) {
		return fmt.Sprintf("its node %s has been down for more than %s", m.Node.Name, c.replaceAfter())
	}
	return ""
}

func (c *cluster) replaceAfter() time.Duration {
	return cmp.Or(c.Cluster.Spec.Maintenance.ReplaceAfter, &metav1.Duration{Duration: defaultReplaceAfter}).Duration
}

package plan

import (
	"fmt"
	"slices"
	"time"

	apimeta "k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/metapilot/metapilot/api/v1alpha1"
)

const (
	// rejoinGrace is the time that members get to reconnect after the quorum has returned.
	rejoinGrace = 30 * time.Second
	// clientGrace is the longest that a scale-down waits for the API servers to leave a member.
	clientGrace = 10 * time.Minute
)

// membership returns the next step toward the desired members. Lost voters go first, because etcd accepts no new
// member while it cannot reach the existing ones.
func (c *cluster) membership() step {
	if unknown, found := c.find(func(m member) bool { return m.ordinal == noOrdinal }); found {
		return progress(UnknownMemberReason, fmt.Sprintf("member %s has no pod in this cluster, so no members are added or "+
			"removed; remove it with: etcdctl member remove %s", unknown.name, hex(unknown.ID)))
	}
	if len(c.healthyVoters()) < c.quorum() || c.inconsistency().isSet() {
		return step{}
	}
	if len(c.alarms(CorruptAlarm)) > 0 { // A new member might copy corrupt data, and then outvote the good copy.
		return c.removeLost()
	}
	return c.whileRefused(firstOf(c.removeLost, c.freeCapacity, c.advanceLearner, c.addLearner, c.removeExcess, c.evacuate,
		c.restartForDiagnosis, c.fullVolumes, c.requestedMove))
}

func (c *cluster) removeLost() step {
	for _, m := range c.voters() {
		if why := c.whyReplace(m); why != "" {
			return c.replace(m, why)
		}
	}
	return step{}
}

// whyReplace returns why a voter must be replaced, or "". A crash for a cause other than its data or node, such
// as an invalid flag, an OOM kill or a failed image pull, does not count, because it would repeat on a new volume.
func (c *cluster) whyReplace(m member) string {
	if m.healthy {
		return ""
	}
	if why := c.whyDataGone(m); why != "" {
		return why
	}
	if m.Pod.crashedWith(DiskFull) && m.Pod.Restarts > 0 && c.fitsNewVolume(m) {
		return "its volume is full, although the database would fit"
	}
	if !c.hasHadQuorumFor(min(rejoinGrace, c.replaceAfter())) {
		return ""
	}
	if why := c.whyLost(m); why != "" {
		return why
	}
	return c.whyUnresponsive(m)
}

// whyUnresponsive returns why a running but unhealthy member is replaced. It is "" while a peer is losing its volume.
func (c *cluster) whyUnresponsive(m member) string {
	if _, atRisk := c.find(func(other member) bool { return other.ID != m.ID && isLosingVolume(other) }); atRisk {
		return ""
	}
	limit := c.replaceAfter()
	if m.Pod.running() && c.hasElapsed(m.Pod.RunningSince, limit) && c.hasElapsed(m.unhealthySince, limit) &&
		!c.isLeader(m) && !c.isUnreachable(m) {
		return fmt.Sprintf("it has been running but unhealthy for more than %s", limit)
	}
	return ""
}

func (c *cluster) hasHadQuorumFor(d time.Duration) bool {
	available := c.storedCondition(v1alpha1.AvailableCondition)
	return available.Status == metav1.ConditionTrue && c.hasElapsed(available.LastTransitionTime.Time, d)
}

// replace removes a voter. A later reconcile finds its ordinal missing, and adds a learner there.
func (c *cluster) replace(m member, why string) step {
	if !c.Workload.Joinable {
		return c.waitForTemplate()
	}
	others := without(c.healthyVoters(), m)
	// With two voters, both have every acknowledged write, so one may leave while it can vote for its own removal.
	if len(others) < c.quorum() && (len(others) != 1 || len(c.voters()) != 2 || !m.healthy) {
		return progress(MemberUnhealthyReason, fmt.Sprintf("%s has to be replaced, because %s; waiting for %d other healthy "+
			"members", m.name, why, c.quorum()))
	}
	return progress(v1alpha1.ReplacingMemberReason, fmt.Sprintf("replacing %s, because %s", m.name, why), c.remove(m, others))
}

// remove returns the next action to remove a voter. If the voter is the leader, it first hands over to others[0].
func (c *cluster) remove(m member, others []member) Action {
	if c.isLeader(m) && m.probe != nil {
		return moveLeader(m, others[0])
	}
	return Action{Operation: RemoveMember, Name: m.name, MemberID: m.ID, Endpoint: others[0].endpoint}
}

func moveLeader(from, to member) Action {
	return Action{Operation: MoveLeader, Name: to.name, MemberID: to.ID, Endpoint: from.endpoint}
}

func (c *cluster) waitForTemplate() step {
	return progress(WaitingForTemplateReason, fmt.Sprintf("waiting for StatefulSet %s/%s to get a pod template with which "+
		"a new member can join", c.Names.Namespace, c.Names.Name))
}

func (c *cluster) addLearner() step {
	for i, slot := range c.Workload.Slots[:c.Desired] {
		if c.isListed(int32(i)) {
			continue
		}
		if !c.Workload.Joinable {
			return c.waitForTemplate()
		}
		name := c.Names.PodName(int32(i))
		add := Action{Operation: AddLearner, Name: name, Value: slot.PeerURL, Endpoint: c.leaderEndpoint()}
		return progress(c.joinReason(), "adding "+name+" as a learner", add).needing(NeedsJoinConfigMap, int32(i))
	}
	return step{}
}

// joinReason distinguishes the second half of a replacement from a scale-up.
func (c *cluster) joinReason() string {
	if c.Cluster.Status.Disruption == v1alpha1.ReplacingMemberReason {
		return v1alpha1.ReplacingMemberReason
	}
	return v1alpha1.ScalingUpReason
}

// removeExcess removes one voter whose ordinal is not desired: a failed one if there is one, or else the highest.
func (c *cluster) removeExcess() step {
	excess := c.filter(func(m member) bool { return !m.Learner && m.ordinal >= c.Desired })
	if _, atRisk := c.find(isLosingVolume); atRisk || len(excess) == 0 { // evacuate handles a deleted volume first.
		return step{}
	}
	m := excess[len(excess)-1]
	switch failed := slices.IndexFunc(excess, func(m member) bool { return !m.healthy && !c.isUnreachable(m) }); {
	case failed >= 0:
		m = excess[failed]
	case len(c.healthyVoters()) < len(c.voters()):
		return progress(MemberUnhealthyReason, "the scale-down waits for all members to be healthy: "+c.unhealthySummary())
	case c.awaitsClients():
		return progress(WaitingForClientsReason, "waiting for the API servers to stop using "+m.name)
	}
	return progress(v1alpha1.ScalingDownReason, "removing "+m.name, c.remove(m, without(c.healthyVoters(), m)))
}

// freeCapacity lets a scale-down go ahead of a join while three voters remain, because the learner may need the capacity.
func (c *cluster) freeCapacity() step {
	if len(c.healthyVoters()) <= 3 {
		return step{}
	}
	if s := c.removeExcess(); len(s.actions) > 0 {
		return s
	}
	return step{}
}

func (c *cluster) awaitsClients() bool {
	reconciling := c.storedCondition(v1alpha1.ReconcilingCondition)
	return c.MembersInUse > c.Desired && (reconciling.Status == "" || !c.hasElapsed(reconciling.LastTransitionTime.Time, clientGrace))
}

// isLosingVolume reports whether a member will lose its data when its pod ends.
func isLosingVolume(m member) bool { return m.Claim != nil && (m.Claim.Terminating || m.Claim.Lost) }

// evacuate replaces a member that still runs on a deleted volume, while the others can supply its data.
func (c *cluster) evacuate() step {
	m, found := c.find(isLosingVolume)
	if !found || len(c.members) == 1 || len(c.healthyVoters()) < len(c.members) {
		return step{}
	}
	return c.withSuccessor(c.replace(m, "its volume is being deleted"), m)
}

// withSuccessor keeps a member that still serves until it can be replaced. A failed one is removed in any case.
func (c *cluster) withSuccessor(s step, m member) step {
	if m.ordinal >= c.Desired {
		return s
	}
	return s.needing(NeedsReplacement, m.ordinal)
}

// lastCopyAtRisk reports an only voter that runs on a deleted volume, until a second member has its data.
func (c *cluster) lastCopyAtRisk() step {
	voters := c.voters()
	if len(voters) != 1 || !isLosingVolume(voters[0]) {
		return step{}
	}
	remedy := fmt.Sprintf("raise %s to 3 now, so that the data is copied", c.specField("members"))
	if c.Desired > 1 {
		remedy = "keep the pod until a second member has joined, which MembersHealthy reports"
	}
	if c.Tenant != nil && apimeta.IsStatusConditionTrue(c.Tenant.Status.Conditions, v1alpha1.PausedCondition) {
		remedy = "resume the tenant, because it gets no new member while it is paused, and " + remedy
	}
	return stall(v1alpha1.VolumeDeletedReason, fmt.Sprintf(
		"the volume of %s is being deleted, and its data will be lost when the pod ends; %s", voters[0].name, remedy))
}

// restartForDiagnosis recreates a crashing pod that predates the join ConfigMap. It may report no termination message,
// and with an empty volume it could bootstrap a second cluster.
func (c *cluster) restartForDiagnosis() step {
	m, found := c.find(func(m member) bool {
		return !m.healthy && m.Pod.crashedWith(OtherFault) && m.Pod.Restarts > 1 && !m.Pod.Joinable && !m.Pod.Terminating
	})
	if !found || !c.Workload.Joinable {
		return step{}
	}
	return progress(MemberUnhealthyReason, "recreating the crashing pod "+m.name+" from the current template",
		Action{Operation: DeletePod, Name: m.name, UID: m.Pod.UID})
}

// cleanUp deletes the claims of members that a scale-down has removed.
func (c *cluster) cleanUp() step {
	if !c.allDesiredHealthy() {
		return step{}
	}
	for i := c.Desired; int(i) < len(c.Workload.Slots); i++ {
		slot := c.Workload.Slots[i]
		switch {
		case c.isListed(i): // The ordinal is still a member, so its volume stays.
		case i < c.Workload.Replicas:
			return progress(v1alpha1.ScalingDownReason, "waiting for the StatefulSet to remove "+c.Names.PodName(i))
		case slot.Claim != nil && !slot.Claim.Terminating:
			return progress(CleaningUpReason, "deleting the volume of the removed member "+c.Names.PodName(i),
				Action{Operation: DeleteClaim, Name: c.Names.ClaimName(i), UID: slot.Claim.UID})
		}
	}
	return step{}
}

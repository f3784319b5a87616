package plan

import (
	"fmt"
	"strings"
	"time"

	"github.com/metapilot/metapilot/api/v1alpha1"
)

const (
	// joinRetry is the least time between two attempts to join.
	joinRetry = 15 * time.Second
	// joinTimeout is the least time that a learner gets to receive the database.
	joinTimeout = 10 * time.Minute
	// podRetry is the minimum age at which a learner's pod is recreated to skip the kubelet's back-off. That is done
	// for podRetryPeriod after the creation of the join ConfigMap (the grant), which lets the learner start empty.
	podRetry       = 4 * time.Second
	podRetryPeriod = 2 * time.Minute
)

func (c *cluster) isGranted(m member) bool {
	return c.Workload.Grant != nil && c.Workload.Grant.MemberID == m.ID
}

func (c *cluster) revoke() []Action {
	if c.Workload.Grant == nil {
		return nil
	}
	return []Action{{Operation: RevokeJoin, Name: c.Names.JoinConfigMap(), UID: c.Workload.Grant.UID}}
}

// staleGrant deletes a join ConfigMap that does not belong to the current learner.
func (c *cluster) staleGrant() step {
	if learner, found := c.learner(); c.Workload.Grant == nil || (found && c.isGranted(learner)) {
		return step{}
	}
	return progress(c.joinReason(), "deleting the unused ConfigMap "+c.Names.JoinConfigMap(), c.revoke()...)
}

// advanceLearner returns the next step toward promoting the learner, or removes a failed one so that the join restarts.
func (c *cluster) advanceLearner() step {
	m, found := c.learner()
	if !found {
		return step{}
	}
	reason := c.joinReason()
	request := Action{Name: m.name, MemberID: m.ID, Endpoint: c.leaderEndpoint()}
	if why := c.joinFailure(m); why != "" {
		request.Operation = RemoveMember
		return progress(reason, fmt.Sprintf("removing the learner %s, because %s", m.name, why), append(c.revoke(), request)...)
	}
	switch {
	case m.Name == "" && !c.isGranted(m): // etcd lists a member without a name until it has started once.
		s := progress(reason, "giving the learner "+m.name+" a new volume", append(c.wipe(m), c.grant(m))...)
		return s.needing(NeedsJoinConfigMap, m.ordinal) // Or each new pod and claim would be deleted again.
	case m.healthy && m.Name != "" && !isLosingVolume(m):
		request.Operation = Promote
		return progress(reason, "promoting the learner "+m.name, append(c.revoke(), request)...)
	case m.Pod.crashedWith(DiskFull) && c.staysTooSmall(m):
		return c.diskFull([]member{m})
	}
	return progress(reason, fmt.Sprintf("waiting for the learner %s: %s", m.name, c.whyUnhealthy(m)), c.unblockPod(m)...)
}

// joinFailure returns why a learner will not be promoted.
func (c *cluster) joinFailure(m member) string {
	switch {
	case m.ordinal >= c.Desired:
		return "it is no longer desired"
	case m.Name != "" && isLosingVolume(m):
		return "its volume is being deleted"
	case m.healthy || !c.hasElapsed(m.unhealthySince, joinRetry):
		return ""
	case c.hasJoinTimedOut(m):
		return "it has not caught up in time"
	case isInconsistent(m):
		return "its data differs from that of the voters"
	case m.Name != "": // etcd's leader remembers what a learner has stored, so it cannot start empty a second time.
		return c.whyLost(m)
	case c.isGranted(m) && m.Pod.crashedWith(DamagedData):
		return "its WAL or database is damaged"
	}
	return ""
}

func (c *cluster) hasJoinTimedOut(learner member) bool {
	return c.hasElapsed(learner.unhealthySince, max(joinTimeout, c.replaceAfter()))
}

// whileJoinFails stalls a join that has timed out, or whose pod does not run after joinTimeout, until a learner has caught up.
// It is still retried. A stalled workload names a more specific cause.
func (c *cluster) whileJoinFails(s step) step {
	m, found := c.learner()
	if s.Stalled || s.Reason != c.joinReason() || m.healthy || c.workloadProblem().Stalled {
		return s
	}
	overdue := found && c.hasHadQuorumFor(joinTimeout) &&
		(c.hasJoinTimedOut(m) || !m.Pod.running() && c.hasElapsed(m.unhealthySince, joinTimeout))
	if overdue || c.storedCondition(v1alpha1.StalledCondition).Reason == JoinFailingReason {
		s.Stalled, s.Reason = true, JoinFailingReason
		s.Message = fmt.Sprintf("a new member has failed to join for more than ten minutes (%s); check the events and logs of its pod "+
			"in namespace %s. The join is retried", s.Message, c.Names.Namespace)
	}
	return s
}

// wipe deletes the claim and pod that an earlier member has left at the learner's ordinal. It runs only before the join
// ConfigMap exists, so repeating it cannot destroy the learner's own data.
func (c *cluster) wipe(m member) []Action {
	var actions []Action
	if m.Claim != nil && !m.Claim.Terminating {
		actions = append(actions, Action{Operation: DeleteClaim, Name: c.Names.ClaimName(m.ordinal), UID: m.Claim.UID})
	}
	if m.Pod != nil {
		actions = append(actions, deleteLearnerPod(m))
	}
	return actions
}

// deleteLearnerPod does not wait for a node that is down. A process that survives there has no vote.
func deleteLearnerPod(m member) Action {
	return Action{Operation: DeletePod, Name: m.name, UID: m.Pod.UID, Force: m.Node.Down}
}

// grant creates the join ConfigMap with the learner's --initial-cluster. etcd requires its own name in that list and
// matches the other members by URL, so placeholder names keep any other empty member from starting with it.
func (c *cluster) grant(learner member) Action {
	var peers []string
	for _, m := range c.members {
		name := "member-" + hex(m.ID) + ".existing"
		if m.ID == learner.ID {
			name = learner.name
		}
		for _, url := range m.PeerURLs {
			peers = append(peers, name+"="+url)
		}
	}
	return Action{Operation: GrantJoin, Name: learner.name, MemberID: learner.ID, Value: strings.Join(peers, ",")}
}

// unblockPod deletes a learner's pod that holds on to the old claim, has no claim, or is in back-off because it started
// before it could join.
func (c *cluster) unblockPod(m member) []Action {
	if m.Pod == nil || m.Name != "" || !c.isPodBlocked(m) {
		return nil
	}
	return []Action{deleteLearnerPod(m)}
}

func (c *cluster) isPodBlocked(m member) bool {
	switch {
	case m.Pod.Terminating:
		return m.Node.Down
	case !c.hasElapsed(m.Pod.Created, podRetry):
		return false
	case m.Claim == nil || m.Claim.Terminating:
		return true
	}
	return m.Pod.crashedWith(EmptyVolume) && !c.hasElapsed(c.Workload.Grant.Created, podRetryPeriod)
}

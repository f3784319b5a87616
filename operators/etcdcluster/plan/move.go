package plan

import (
	"fmt"
	"slices"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/contract/drainapi"
	"github.com/metapilot/metapilot/internal/controller/disruption"
)

// EvictPod evicts the pod of a voter, which its PodDisruptionBudget may refuse for now.
const EvictPod Operation = "EvictPod"

// WaitingToMoveReason means that a NodeOperation has asked for a member to be moved, which is not safe yet.
const WaitingToMoveReason = "WaitingToMove"

// requestedMove takes a member off its node for a NodeOperation. The pod is evicted before the member is removed: the
// budget then accounts for it, so that a concurrent kubectl drain cannot evict a second member.
func (c *cluster) requestedMove() step {
	request := drainapi.MoveOf(c.Cluster)
	if request == nil {
		return step{}
	}
	m, found := c.find(func(m member) bool { return hex(m.ID) == request.MemberID && !m.Learner })
	if !found {
		return step{}
	}
	why := "NodeOperation " + request.Operation + " is draining its node"
	hasOriginalPod := m.Pod != nil && m.Pod.UID == request.PodUID && !m.Pod.Terminating
	switch {
	case request.Replace && !m.healthy && (!hasOriginalPod || !m.Pod.running() || m.Node.Down):
		return c.replace(m, why)
	case hasOriginalPod:
		return c.evict(m, *request, why)
	}
	return step{}
}

func (c *cluster) evict(m member, request drainapi.Move, why string) step {
	if wait := c.whyNotEvict(m, request); wait != "" {
		return progress(WaitingToMoveReason, fmt.Sprintf("%s has to move, because %s; %s", m.name, why, wait))
	}
	s := progress(v1alpha1.ReplacingMemberReason, fmt.Sprintf("moving %s, because %s", m.name, why))
	switch {
	case c.Cluster.Status.Disruption != s.Reason: // First store status.disruption, which stops resizes and rollouts.
	case c.isLeader(m):
		s.actions = []Action{moveLeader(m, c.successorOf(m))}
	default:
		s.actions = []Action{{Operation: EvictPod, Name: m.name, UID: m.Pod.UID}}
	}
	switch {
	case !m.healthy:
		return s
	case request.Replace:
		return c.withSuccessor(s, m)
	}
	return s.needing(NeedsPod, m.ordinal)
}

func (c *cluster) whyNotEvict(m member, request drainapi.Move) string {
	switch {
	case len(c.voters()) < drainapi.GrownMembers:
		return "waiting for the cluster to have three members"
	case request.Replace && !c.Workload.Joinable:
		return c.waitForTemplate().Message
	}
	op := disruption.Eviction
	if request.Grow {
		op = disruption.EvictionSingle
	}
	if wait := c.runningOperations().WaitMessage(op); wait != "" {
		return wait
	}
	var candidates []disruption.Member
	for _, other := range c.members {
		candidates = append(candidates, disruption.Member{Name: other.name, Outdated: other.ID == m.ID, Healthy: other.healthy})
	}
	return disruption.Next(candidates).Wait
}

// successorOf picks the next leader. It prefers a member on another node, which the same drain will not move.
func (c *cluster) successorOf(leader member) member {
	others := without(c.healthyVoters(), leader)
	elsewhere := slices.IndexFunc(others, func(m member) bool { return m.Node.Name != leader.Node.Name })
	return others[max(0, elsewhere)] // If all share the node, take the first.
}

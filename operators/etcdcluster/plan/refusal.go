package plan

import (
	"fmt"
	"slices"
	"time"
)

const (
	// refusalTurn is how long one member is asked to add a learner. etcd refuses that for 5 seconds after a peer has connected.
	refusalTurn = 10 * time.Second
	// refusalTimeout gives every member its turns.
	refusalTimeout = 2 * time.Minute
)

// whileRefused handles a change of members that etcd keeps refusing. A member counts a peer as inactive if a dial of the
// peer's previous address fails after they have connected, and corrects that only when they connect again.
func (c *cluster) whileRefused(s step) step {
	if c.History.RefusedSince.IsZero() || len(s.actions) != 1 {
		return s
	}
	action, elapsed := &s.actions[0], c.Now.Sub(c.History.RefusedSince)
	others := keep(c.healthyVoters(), func(m member) bool { return m.name != action.Name })
	if len(others) == 0 || !slices.Contains([]Operation{AddLearner, RemoveMember}, action.Operation) {
		return s
	}
	if action.Operation == AddLearner && elapsed >= refusalTurn { // Each member has its own view of its peers.
		action.Endpoint = others[int(elapsed/refusalTurn)%len(others)].endpoint
	}
	if elapsed >= refusalTimeout {
		c.disruption = s.Reason // Rollouts and resizes keep waiting.
		s.Stalled, s.Reason = true, ChangeRefusedReason
		s.Message = fmt.Sprintf("etcd refuses the next step (%s), because it counts a member as inactive; check that all members reach "+
			"each other, then delete pod %s; with only two voters, etcd serves nothing until it is back", s.Message, others[0].name)
	}
	return s
}

// whileRejected stalls a step that admission keeps rejecting. It is still retried, and the last error is added to the message.
func (c *cluster) whileRejected(s step) step {
	if since := c.History.RejectedSince; len(s.actions) > 0 && !s.Stalled && !since.IsZero() && c.hasElapsed(since, refusalTimeout) {
		s.Stalled, s.Reason = true, ChangeRefusedReason
		s.Message = fmt.Sprintf("the next step is blocked (%s); change or repair the quota, policy, webhook or StorageClass", s.Message)
	}
	return s
}

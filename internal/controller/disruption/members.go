package disruption

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/metapilot/metapilot/api/v1alpha1"
)

// Member is one member of a quorum, such as an etcd pod.
type Member struct {
	Name     string
	Outdated bool // it needs a restart
	Healthy  bool // it is known to serve
	Broken   bool // it is known not to serve; a member that could not be probed is neither
	Leader   bool
	Ending   bool // its pod is terminating or missing

	// Only MembersToRescue, HasQuorumWithout and a SpaceRecovery read these.
	Ready   bool // its pod is ready, whether or not it could be probed
	Stuck   bool // it runs, but cannot become ready without a restart
	Learner bool // it has no vote, although its pod can be ready
}

// Step is the next thing to do. At most one of Restart and Wait is set; both are empty when nothing is left to do.
type Step struct {
	Restart    string // the member to restart
	MoveLeader bool   // another member has to become the leader first
	Wait       string // why nothing may be restarted now, for a status message
}

// Next picks the outdated member to restart next. A broken member is restarted regardless of the others' health, since
// it serves no clients and may need the restart to recover. Any other is restarted only while the rest are healthy.
func Next(members []Member) Step {
	outdated := slices.DeleteFunc(slices.Clone(members), func(m Member) bool { return !m.Outdated })
	if len(outdated) == 0 {
		return Step{}
	}
	next := slices.MinFunc(outdated, func(a, b Member) int {
		return cmp.Or(cmp.Compare(rank(a), rank(b)), cmp.Compare(a.Name, b.Name))
	})
	for _, m := range members {
		switch {
		case m.Ending:
			return Step{Wait: fmt.Sprintf("waiting for %s to be recreated", cmp.Or(m.Name, "a missing pod"))}
		case m.Name != next.Name && !m.Healthy && !next.Broken:
			return Step{Wait: fmt.Sprintf("waiting for %s to be healthy before %s is restarted", m.Name, next.Name)}
		}
	}
	return Step{Restart: next.Name, MoveLeader: next.Leader && !next.Broken && len(members) > 1}
}

// Next is like the function Next, but waits while a running operation blocks op. A broken member counts as a Rescue.
// A SpaceRecovery does not wait for unhealthy members, which may be down for lack of space, or never return.
func (r Running) Next(op Operation, members []Member) Step {
	if op == SpaceRecovery {
		members = slices.DeleteFunc(slices.Clone(members), func(m Member) bool { return !m.Healthy || m.Learner })
	}
	step := Next(members)
	if slices.ContainsFunc(members, func(m Member) bool { return m.Name == step.Restart && m.Broken }) {
		op = Rescue
	}
	if wait := r.WaitMessage(op); wait != "" && step != (Step{}) {
		return Step{Wait: wait}
	}
	return step
}

// MembersToRescue returns the outdated members that serve no clients, which may all be restarted at once. With
// protectQuorum, a stuck member may still be voting, so it is included only if its restart cannot break the quorum.
func (r Running) MembersToRescue(members []Member, protectQuorum bool) (names []string) {
	for _, m := range members {
		if m.Outdated && (m.Broken || m.Stuck && (!protectQuorum || canRestartStuckMember(m, members))) && r.WaitMessage(Rescue) == "" {
			names = append(names, m.Name)
		}
	}
	return names
}

// canRestartStuckMember reports whether a stuck member may be restarted: it may if the others are a quorum. If no voter
// is ready, quorum is already lost, and stuck members are restarted one at a time, in the order of their names.
func canRestartStuckMember(stuck Member, members []Member) bool {
	holdsBack := func(m Member) bool { return m.Ready && !m.Learner || m.Ending || m.Stuck && m.Name < stuck.Name }
	return HasQuorumWithout(members, stuck.Name) || !slices.ContainsFunc(members, holdsBack)
}

// HasQuorumWithout reports whether the ready voters other than the named member are a majority.
func HasQuorumWithout(members []Member, name string) bool {
	var voters, ready int
	for _, m := range members {
		if m.Learner {
			continue
		}
		voters++
		if m.Ready && !m.Ending && m.Name != name {
			ready++
		}
	}
	return ready > voters/2
}

// OthersHealthy reports whether, according to the cluster's status, all members except the named one are healthy
// voters. It is the precondition of Next, for callers that do not probe the members.
func OthersHealthy(ec *v1alpha1.EtcdCluster, except string) bool {
	return !slices.ContainsFunc(ec.Status.Members, func(m v1alpha1.EtcdMember) bool {
		return m.Name != except && (!m.Healthy || m.Role == "Learner")
	})
}

// IsLearner reports whether the cluster's status lists a member without a vote. Its pod can be ready all the same.
func IsLearner(ec *v1alpha1.EtcdCluster, name string) bool {
	return slices.ContainsFunc(ec.Status.Members, func(m v1alpha1.EtcdMember) bool { return m.Name == name && m.Role == "Learner" })
}

// rank puts broken members first and the leader last. A member of unknown health blocks all others, so it comes second.
func rank(m Member) int {
	switch {
	case m.Broken:
		return 0
	case !m.Healthy:
		return 1
	case !m.Leader:
		return 2
	}
	return 3
}

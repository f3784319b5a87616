package plan

import (
	"cmp"
	"slices"
	"strconv"
	"time"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/operators/internal/etcdset"
)

const (
	// maxLearnerLag is the number of log entries by which a learner may trail and count as caught up.
	maxLearnerLag = 1000
	// noOrdinal is the ordinal of a member that has no pod here.
	noOrdinal = -1
)

// cluster is the view on which all decisions work: the observations, with probes, pods and claims matched to members.
type cluster struct {
	Observed
	identity *v1alpha1.EtcdIdentity
	// quorumProbe is the most advanced probe that served a linearizable read. It is nil without quorum.
	quorumProbe *Probe
	// members is etcd's member list, or without quorum the last known one.
	members []member
	// disruption is the new value of status.disruption. chooseMostUrgentStep sets it.
	disruption string
	// readyMessageSuffix is appended to the message of the Ready condition.
	readyMessageSuffix string
}

// member is an entry of etcd's member list with its pod, claim, probe and stored status.
type member struct {
	Member
	Slot
	ordinal  int32
	name     string
	endpoint string
	// probe is the response that carried this member's ID, or nil if there is none.
	probe          *Probe
	healthy        bool
	unhealthySince time.Time
	stored         v1alpha1.EtcdMember
}

func newCluster(o Observed) *cluster {
	c := &cluster{Observed: o, identity: etcdset.KnownIdentity(o.Cluster, o.IdentityCopy).DeepCopy()}
	c.quorumProbe = c.chooseQuorumProbe()
	for _, listed := range c.memberList() {
		c.members = append(c.members, c.buildMember(listed))
	}
	slices.SortFunc(c.members, func(a, b member) int { return cmp.Compare(a.name, b.name) })
	return c
}

func hex(id uint64) string { return strconv.FormatUint(id, 16) }

func (c *cluster) imported() bool { return c.Cluster.Spec.Imported != nil }

// hasRecordedClusterID reports whether a probe comes from the cluster whose identity is recorded.
func (c *cluster) hasRecordedClusterID(p *Probe) bool {
	return c.identity != nil && c.identity.ClusterID == hex(p.ClusterID)
}

func (c *cluster) chooseQuorumProbe() *Probe {
	var best *Probe
	for i := range c.Probes {
		p := &c.Probes[i]
		switch {
		case !p.Linearized: // A member that served no linearizable read may have an outdated view.
		case best == nil, c.hasRecordedClusterID(p) && !c.hasRecordedClusterID(best):
			best = p
		case p.ClusterID == best.ClusterID && p.AppliedIndex > best.AppliedIndex:
			best = p
		}
	}
	return best
}

func (c *cluster) memberList() []Member {
	if c.quorumProbe != nil {
		return c.quorumProbe.Members
	}
	var list []Member
	for _, stored := range c.Cluster.Status.Members {
		id, _ := strconv.ParseUint(stored.ID, 16, 64) // An edited ID matches no probe.
		m := Member{ID: id, Name: stored.Name, ClientURLs: []string{stored.Endpoint}, Learner: stored.Role == learnerRole}
		if i, ok := c.Names.Ordinal(stored.Name); ok && int(i) < len(c.Workload.Slots) {
			m.PeerURLs = []string{c.Workload.Slots[i].PeerURL}
		}
		list = append(list, m)
	}
	if i := slices.IndexFunc(c.Probes, func(p Probe) bool { return len(p.Members) > 0 }); list == nil && i >= 0 {
		return c.Probes[i].Members
	}
	return list
}

func (c *cluster) buildMember(listed Member) member {
	m := member{Member: listed, name: cmp.Or(listed.Name, hex(listed.ID))}
	m.ordinal = int32(slices.IndexFunc(c.Workload.Slots, func(s Slot) bool {
		return slices.Contains(listed.PeerURLs, s.PeerURL)
	}))
	for _, stored := range c.Cluster.Status.Members {
		if stored.ID == hex(listed.ID) {
			m.stored = stored
		}
	}
	m.probe = c.probeOf(listed.ID)
	switch {
	case m.ordinal != noOrdinal:
		m.Slot, m.name, m.endpoint = c.Workload.Slots[m.ordinal], c.Names.PodName(m.ordinal), c.Names.ClientURL(m.ordinal)
	case m.probe != nil:
		m.endpoint = m.probe.Endpoint
	case len(listed.ClientURLs) > 0:
		m.endpoint = cmp.Or(m.stored.Endpoint, listed.ClientURLs[0])
	}
	m.healthy, m.unhealthySince = c.isHealthy(m), c.Now
	if since := m.stored.UnhealthySince; since != nil {
		m.unhealthySince = since.Time
	}
	return m
}

func (c *cluster) probeOf(id uint64) *Probe {
	for i := range c.Probes {
		p := &c.Probes[i]
		if p.Error == "" && p.MemberID == id && (c.quorumProbe == nil || p.ClusterID == c.quorumProbe.ClusterID) {
			return p
		}
	}
	return nil
}

func (c *cluster) isHealthy(m member) bool {
	if m.probe == nil || c.quorumProbe == nil || (m.Pod != nil && m.Pod.Terminating) {
		return false
	}
	if m.Learner { // A learner serves no linearizable reads.
		return m.probe.LeaderID != 0 && m.probe.AppliedIndex+maxLearnerLag >= c.quorumProbe.AppliedIndex
	}
	return m.probe.Linearized
}

// isUnreachable reports whether a member serves the kubelet, but not the operator. The fault is then on the way to it, such
// as in the cluster's DNS, and says nothing about the member or the quorum.
func (c *cluster) isUnreachable(m member) bool {
	failed := func(p Probe) bool { return p.Endpoint == m.endpoint && p.Error != "" }
	return m.Pod != nil && m.Pod.Ready && whyNotRunning(m) == "" && slices.ContainsFunc(c.Probes, failed)
}

func keep(members []member, match func(member) bool) []member {
	return slices.DeleteFunc(slices.Clone(members), func(m member) bool { return !match(m) })
}

func without(members []member, m member) []member {
	return keep(members, func(other member) bool { return other.ID != m.ID })
}

func (c *cluster) filter(match func(member) bool) []member { return keep(c.members, match) }

func (c *cluster) find(match func(member) bool) (member, bool) {
	if i := slices.IndexFunc(c.members, match); i >= 0 {
		return c.members[i], true
	}
	return member{}, false
}

func (c *cluster) voters() []member { return c.filter(func(m member) bool { return !m.Learner }) }

func (c *cluster) healthyVoters() []member {
	return c.filter(func(m member) bool { return !m.Learner && m.healthy })
}

func (c *cluster) learner() (member, bool) { return c.find(func(m member) bool { return m.Learner }) }

func (c *cluster) isListed(ordinal int32) bool {
	_, found := c.find(func(m member) bool { return m.ordinal == ordinal })
	return found
}

func (c *cluster) quorum() int { return len(c.voters())/2 + 1 }

func (c *cluster) isLeader(m member) bool {
	return c.quorumProbe != nil && c.quorumProbe.LeaderID == m.ID
}

// allDesiredHealthy reports whether exactly the desired members exist, and all of them vote and are healthy.
func (c *cluster) allDesiredHealthy() bool {
	healthy := len(c.healthyVoters())
	return healthy > 0 && healthy == len(c.members) && healthy == c.desiredCount()
}

func (c *cluster) desiredCount() int {
	if c.imported() && len(c.members) > 0 {
		return len(c.voters())
	}
	return int(c.Desired)
}

// leaderEndpoint is where to send membership changes.
func (c *cluster) leaderEndpoint() string {
	if leader, found := c.find(c.isLeader); found && leader.healthy {
		return leader.endpoint
	}
	return c.quorumProbe.Endpoint
}

func (c *cluster) alarms(alarmType string) []Alarm {
	if c.quorumProbe == nil {
		return nil
	}
	return slices.DeleteFunc(slices.Clone(c.quorumProbe.Alarms), func(a Alarm) bool { return a.Type != alarmType })
}

func (c *cluster) hasElapsed(since time.Time, d time.Duration) bool { return c.Now.Sub(since) >= d }

func names(members []member) []string {
	all := make([]string, 0, len(members))
	for _, m := range members {
		all = append(all, m.name)
	}
	return all
}

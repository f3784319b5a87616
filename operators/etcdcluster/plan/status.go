package plan

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/metapilot/metapilot/api/v1alpha1"
)

// Roles of a member.
const (
	leaderRole   = "Leader"
	followerRole = "Follower"
	learnerRole  = "Learner"
	unknownRole  = "Unknown"
)

func (c *cluster) report(p *Plan, s step) {
	status := &p.Status
	status.Members, status.Endpoints, status.Leader = nil, nil, ""
	for _, m := range c.members {
		status.Members = append(status.Members, c.memberStatus(m, status.Lock != nil || status.Hibernated))
		if !m.Learner && m.endpoint != "" {
			status.Endpoints = append(status.Endpoints, m.endpoint)
		}
		if c.isLeader(m) {
			status.Leader = m.name
		}
	}
	status.Version, status.VolumeSize, p.Quota = lowestVersion(status.Members), c.smallestVolume(), c.smallestQuota()
	p.HealthyMembers, p.DesiredMembers = len(c.healthyVoters()), c.desiredCount()
	status.ReadyMembers = fmt.Sprintf("%d/%d", p.HealthyMembers, p.DesiredMembers)
	status.DesiredMembers, status.Disruption = int32(p.DesiredMembers), c.disruption
	if c.imported() {
		status.Endpoints = slices.Clone(c.Cluster.Spec.Imported.Endpoints)
	} else {
		status.Namespace = cmp.Or(c.Names.Namespace, status.Namespace)
	}
	p.Conditions, p.ApplyingSpec = c.conditions(s), c.isApplyingSpec()
}

// memberStatus keeps the last known version and sizes of a member that does not respond.
func (c *cluster) memberStatus(m member, stopped bool) v1alpha1.EtcdMember {
	status := v1alpha1.EtcdMember{
		Name: m.name, ID: hex(m.ID), Endpoint: m.endpoint, Role: c.role(m), Healthy: m.healthy,
		Version: m.stored.Version, DBSizeBytes: m.stored.DBSizeBytes, DBSizeInUseBytes: m.stored.DBSizeInUseBytes,
		Node: m.Node.Name, Zone: m.Node.Zone,
	}
	if p := m.probe; p != nil {
		status.Version, status.DBSizeBytes, status.DBSizeInUseBytes = p.Version, p.Size, p.SizeInUse
	}
	for _, alarmType := range []string{CorruptAlarm, NoSpaceAlarm} {
		if slices.Contains(c.alarms(alarmType), Alarm{m.ID, alarmType}) {
			status.Alarms = append(status.Alarms, alarmType)
		}
	}
	if !m.healthy {
		status.Message = c.whyUnhealthy(m)
		if !stopped { // Time spent stopped must not lead to a replacement.
			status.UnhealthySince = &metav1.Time{Time: m.unhealthySince.Truncate(time.Second)}
		}
	}
	return status
}

func (c *cluster) role(m member) string {
	switch {
	case m.Learner:
		return learnerRole
	case c.isLeader(m):
		return leaderRole
	case m.healthy:
		return followerRole
	}
	return unknownRole
}

// whyUnhealthy explains a member's state. The text must be stable between probes, because a change writes the status.
func (c *cluster) whyUnhealthy(m member) string {
	if why := c.whyDataGone(m); why != "" && !m.Learner {
		return why
	}
	return cmp.Or(whyNotRunning(m), c.whyNotResponding(m))
}

func whyNotRunning(m member) string {
	switch {
	case m.ordinal == noOrdinal: // It has no pod here.
	case m.Node.Down:
		return "its node " + m.Node.Name + " is down"
	case m.Pod == nil:
		return "its pod does not exist"
	case m.Pod.Terminating:
		return "its pod is terminating"
	case m.Pod.crashedWith(DiskFull):
		return "its volume is full"
	case isInconsistent(m):
		return "it refuses to start because a peer has different data"
	case !m.Pod.running():
		return "its pod is not running: " + m.Pod.State
	}
	return ""
}

func (c *cluster) whyNotResponding(m member) string {
	i := slices.IndexFunc(c.Probes, func(p Probe) bool { return p.Endpoint == m.endpoint })
	switch {
	case m.probe != nil && m.Learner:
		return "it is catching up"
	case m.probe != nil:
		return "it responds, but serves no linearizable read"
	case c.Unresolved != nil:
		return "it cannot be probed"
	case i < 0 && c.imported():
		return "it does not respond at any of spec.imported.endpoints"
	case i < 0:
		return "it was not probed"
	case c.Probes[i].Error == "":
		return "another member or cluster responds at its endpoint"
	case c.isUnreachable(m):
		return "its pod is ready, but the operator cannot reach it: " + c.Probes[i].Error
	}
	return "it does not respond: " + c.Probes[i].Error
}

func (c *cluster) unhealthySummary() string {
	_, summary := c.withCause(c.filter(func(m member) bool { return !m.healthy }), c.whyUnhealthy)
	return summary
}

func (c *cluster) smallestQuota() int64 {
	var smallest int64
	for _, p := range c.Probes {
		if p.Quota > 0 && (smallest == 0 || p.Quota < smallest) {
			smallest = p.Quota
		}
	}
	return smallest
}

// lowestVersion returns "" if no member has reported its version.
func lowestVersion(members []v1alpha1.EtcdMember) (lowest string) {
	numerically := func(x, y string) int { return cmp.Or(cmp.Compare(len(x), len(y)), cmp.Compare(x, y)) }
	for _, m := range members {
		isLower := slices.CompareFunc(strings.Split(m.Version, "."), strings.Split(lowest, "."), numerically) < 0
		if lowest == "" || m.Version != "" && isLower {
			lowest = m.Version
		}
	}
	return lowest
}

// WithoutDrift returns the current status with the stored revision and database sizes if those changed only a little,
// which happens all the time and is not worth a write. A revision that has doubled is kept, so that even a young cluster
// can be distinguished from an empty one.
func WithoutDrift(stored, current v1alpha1.EtcdClusterStatus) v1alpha1.EtcdClusterStatus {
	masked := current.DeepCopy()
	if before, now := stored.Identity, masked.Identity; before != nil && now != nil {
		if now.Revision >= before.Revision && now.Revision < 2*before.Revision {
			now.Revision = before.Revision
		}
	}
	for i := range min(len(stored.Members), len(masked.Members)) {
		before, now := stored.Members[i], &masked.Members[i]
		if isClose(before.DBSizeBytes, now.DBSizeBytes) {
			now.DBSizeBytes, now.DBSizeInUseBytes = before.DBSizeBytes, before.DBSizeInUseBytes
		}
	}
	return *masked
}

func isClose(before, now int64) bool {
	return max(before-now, now-before) <= max(before/5, mebibyte)
}

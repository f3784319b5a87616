package plan

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/controller/disruption"
	"github.com/metapilot/metapilot/operators/internal/etcdflags"
)

const (
	mebibyte = 1 << 20
	// largestRequest is etcd's default limit for one request.
	largestRequest = 3 * mebibyte / 2
	// minWaste is the least unused space in a database that justifies blocking a member for a defragmentation.
	minWaste            = 16 * mebibyte
	defaultWastePercent = 50
	// defragmentRetry and recoveryRetry space out attempts on one member, routinely and during a NOSPACE alarm.
	defragmentRetry = 10 * time.Minute
	recoveryRetry   = time.Minute
)

func (c *cluster) readOnly() bool { return c.imported() && !c.Cluster.Spec.Imported.AllowMaintenance }

// defragmentation defragments members whose database file is mostly unused.
func (c *cluster) defragmentation() step {
	if c.readOnly() || !c.allDesiredHealthy() || len(c.quorumProbe.Alarms) > 0 {
		return step{}
	}
	percent := int64(cmp.Or(c.Cluster.Spec.Maintenance.DefragmentAbovePercent, defaultWastePercent))
	return c.defragmentNext(disruption.Defragmentation, func(m member) bool {
		waste := m.probe.Size - m.probe.SizeInUse
		return waste >= minWaste && waste*100 > m.probe.Size*percent && hasSpaceToDefragment(m) &&
			c.hasElapsed(c.History.Defragmented[m.ID], defragmentRetry)
	})
}

// defragmentNext defragments one of the healthy members that is due, and the leader last. A member serves nothing
// meanwhile, so the rules for rolling restarts pick it: Outdated stands for "due", and Restart for "defragment".
func (c *cluster) defragmentNext(op disruption.Operation, due func(member) bool) step {
	var candidates []disruption.Member
	for _, m := range c.members {
		candidates = append(candidates, disruption.Member{
			Name: hex(m.ID), Outdated: m.healthy && due(m), Healthy: m.healthy, Leader: c.isLeader(m), Learner: m.Learner,
		})
	}
	next := c.runningOperations().Next(op, candidates)
	if next.Wait != "" {
		c.readyMessageSuffix = "; a defragmentation is " + next.Wait
	}
	m, found := c.find(func(m member) bool { return hex(m.ID) == next.Restart })
	if !found {
		return step{}
	}
	action := Action{Operation: Defragment, Name: m.name, MemberID: m.ID, Endpoint: m.endpoint}
	if next.MoveLeader {
		action = moveLeader(m, without(c.healthyVoters(), m)[0])
	}
	return progress(v1alpha1.DefragmentingReason, "defragmenting "+m.name, action)
}

// noSpace recovers from a NOSPACE alarm: compact if the history is in the way, defragment, disarm.
func (c *cluster) noSpace() step {
	alarms, members := c.alarms(NoSpaceAlarm), c.healthyVoters()
	if len(alarms) == 0 || len(members) == 0 || len(c.alarms(CorruptAlarm)) > 0 {
		return step{}
	}
	if c.readOnly() {
		return stall(v1alpha1.NoSpaceReason, "etcd has raised a NOSPACE alarm and rejects writes; set "+
			"spec.imported.allowMaintenance to true, or compact, defragment and disarm it with etcdctl")
	}
	oversized := keep(members, func(m member) bool { return !fitsQuota(m, m.probe.Size) })
	if len(oversized) == 0 {
		return progress(ClearingAlarmReason, "clearing the NOSPACE alarm, because the database fits its quota", c.disarm(alarms)...)
	}
	s := firstOf(
		func() step { return c.compaction(oversized) },
		func() step { return c.defragmentNext(disruption.SpaceRecovery, c.needsShrinking) })
	wasStalled := c.storedCondition(v1alpha1.StalledCondition).Reason == v1alpha1.NoSpaceReason
	if !s.isSet() || (wasStalled && slices.ContainsFunc(oversized, liveDataExceedsQuota)) {
		s.Problem = c.quotaExceeded(oversized[0]).Problem
	}
	return s
}

// fitsQuota reports whether a database of the given size leaves enough headroom that the alarm does not return at once.
func fitsQuota(m member, size int64) bool {
	quota := cmp.Or(m.probe.Quota, etcdflags.DefaultQuota)
	return quota < 0 || size <= quota-min(quota/2, max(quota/20, largestRequest))
}

func liveDataExceedsQuota(m member) bool { return !fitsQuota(m, m.probe.SizeInUse) }

// compaction drops the history if defragmenting alone is not enough. It is sent to every member, because a request
// waits only for the compaction on the member that receives it.
func (c *cluster) compaction(oversized []member) step {
	if !slices.ContainsFunc(oversized, liveDataExceedsQuota) || c.revision() == c.History.CompactedRevision ||
		!c.hasElapsed(c.History.Compacted, recoveryRetry) {
		return step{}
	}
	var actions []Action
	for _, m := range c.healthyVoters() {
		actions = append(actions, Action{Operation: Compact, Name: m.name, Endpoint: m.endpoint, Number: c.revision()})
	}
	return progress(ClearingAlarmReason, "compacting the history, because etcd has raised a NOSPACE alarm", actions...)
}

// needsShrinking reports whether to defragment a member during a NOSPACE alarm. It is true once after each compaction
// even if the data seems too large, because etcd updates the size in use only with later writes.
func (c *cluster) needsShrinking(m member) bool {
	if fitsQuota(m, m.probe.Size) || !hasSpaceToDefragment(m) {
		return false
	}
	last := c.History.Defragmented[m.ID]
	return last.Before(c.History.Compacted) || (!liveDataExceedsQuota(m) && c.hasElapsed(last, recoveryRetry))
}

func (c *cluster) quotaExceeded(m member) step {
	const alarm = "etcd has raised a NOSPACE alarm and rejects writes"
	if !hasSpaceToDefragment(m) {
		return stall(v1alpha1.NoSpaceReason, fmt.Sprintf("%s, and the volume of %s is too small to defragment it; raise %s",
			alarm, m.name, c.specField("storage.size")))
	}
	remedy := "raise quota-backend-bytes in " + c.specField("extraArgs")
	if c.imported() {
		remedy = "restart the members with a higher --quota-backend-bytes"
	}
	return stall(v1alpha1.NoSpaceReason, fmt.Sprintf("%s, and compacting and defragmenting did not bring %s far enough below "+
		"its quota of %d bytes; %s, or delete data. The alarm is then cleared automatically",
		alarm, m.name, cmp.Or(m.probe.Quota, etcdflags.DefaultQuota), remedy))
}

// specField names a field where the user sets it.
func (c *cluster) specField(field string) string {
	if c.Cluster.Spec.Tenant != nil {
		return "spec.etcd." + field + " of the TenantCluster"
	}
	return "spec.managed." + field
}

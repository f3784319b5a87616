package plan

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/controller/disruption"
)

// Requeue intervals for a cluster that is unhealthy or has work pending.
const (
	recheckAfterAction = 200 * time.Millisecond
	recheckFast        = time.Second
	recheckSlow        = 10 * time.Second
	// fastPeriod is how long after the last change of a condition a cluster is observed at recheckFast.
	fastPeriod = 3 * time.Minute
)

// disruptions are the reasons that are copied to status.disruption, even if the conditions report another problem.
var disruptions = []string{
	v1alpha1.ScalingUpReason, v1alpha1.ScalingDownReason, v1alpha1.ReplacingMemberReason, v1alpha1.DefragmentingReason,
}

// Decide returns the status of a cluster and the next actions.
func Decide(o Observed) Plan {
	c := newCluster(o)
	p := Plan{Status: *o.Cluster.Status.DeepCopy()}
	c.recordWake(&p.Status)
	c.recoverLock(&p.Status)
	if p.Status.Lock != nil {
		return c.locked(p)
	}
	dataLoss := c.checkIdentity(&p.Status)
	if p.Status.Hibernated || c.mayHibernate() {
		return c.hibernated(p, dataLoss)
	}
	s := firstOf(func() step { return dataLoss }, c.withoutQuorum, c.bootstrap, c.nextChange)
	s = c.whileJoinFails(c.whileRejected(s))
	p.Actions, p.Expansions = s.actions, c.expansions()
	p.Status.Replicas = c.replicas(dataLoss.isSet())
	c.report(&p, s)
	p.AtRest = !s.isSet() && c.allDesiredHealthy() && len(p.Expansions) == 0 && len(c.growingClaims()) == 0
	p.Recheck = c.recheck(p, s)
	return p
}

// recoverLock takes the lock from the claims if the EtcdCluster was recreated during a restore. It stops no running member.
func (c *cluster) recoverLock(status *v1alpha1.EtcdClusterStatus) {
	for _, slot := range c.Workload.Slots {
		if saved := slot.SavedLock; saved != nil && status.Lock == nil && c.Workload.Replicas == 0 {
			status.Lock, status.Identity = saved.Lock, cmp.Or(status.Identity, saved.Identity)
		}
	}
}

// locked returns the plan while an EtcdRestore holds status.lock: scale to zero, and take no other action.
func (c *cluster) locked(p Plan) Plan {
	lock := p.Status.Lock
	s := progress(RestoringReason, fmt.Sprintf("%s %s has stopped the members to replace their data", lock.Kind, lock.Name))
	if c.quorumProbe != nil {
		s.Message = fmt.Sprintf("%s %s is stopping the members, which still serve", lock.Kind, lock.Name)
		workload := c.storedCondition(v1alpha1.WorkloadReadyCondition)
		if workload.Status == metav1.ConditionFalse && workload.Reason != ProgressingReason {
			s.Message += ": " + workload.Message
		}
	}
	if c.LockAbandoned {
		s = stall(RestoreAbandonedReason, fmt.Sprintf("%s %s was deleted or failed while it replaced the data, so the "+
			"members stay stopped; create a new EtcdRestore, from a backup or from a survivor that has the old data", lock.Kind, lock.Name))
	}
	p.Status.Replicas = new(int32)
	c.report(&p, s)
	p.Recheck = recheckSlow
	return p
}

// bootstrap waits until the workload controller has deleted the bootstrap ConfigMap, which lets members start empty.
func (c *cluster) bootstrap() step {
	if !c.Workload.Bootstrapping {
		return step{}
	}
	return progress(BootstrappingReason, "the members are forming a new cluster")
}

// nextChange returns the most urgent step for a cluster that has quorum and its data.
func (c *cluster) nextChange() step {
	if wait := c.runningOperations().WaitMessage(disruption.Membership); wait != "" {
		return progress(PendingReason, wait)
	}
	return firstOf(c.chooseMostUrgentStep, c.unhealthyMember)
}

func (c *cluster) chooseMostUrgentStep() step {
	checks := []func() step{c.corruption, c.noSpace, c.defragmentation}
	if !c.imported() {
		checks = []func() step{
			c.lastCopyAtRisk, c.staleGrant, c.corruption, c.noSpace, c.stuckClaim, c.membership, c.cleanUp, c.defragmentation,
		}
	}
	// The first check with actions wins. One that only waits must not block a later one, which may resolve it.
	var toReport step
	for _, check := range checks {
		s := c.unlessPaused(check())
		if slices.Contains(disruptions, s.Reason) && (c.disruption == "" || len(s.actions) > 0) {
			c.disruption = s.Reason
		}
		if len(s.actions) > 0 {
			if toReport.Stalled {
				s.Problem = toReport.Problem
			}
			return s
		}
		if !toReport.isSet() || (s.Stalled && !toReport.Stalled) {
			toReport = s
		}
	}
	return toReport
}

func (c *cluster) unlessPaused(s step) step {
	switch {
	case !c.Cluster.Spec.Maintenance.Paused || len(s.actions) == 0:
		return s
	case s.Stalled:
		return step{Problem: s.Problem}
	case len(c.quorumProbe.Alarms) == 0 && (s.Reason == v1alpha1.DefragmentingReason || s.Reason == CleaningUpReason):
		return step{}
	}
	message := "spec.maintenance.paused blocks the next step: " + s.Message
	switch {
	case len(c.alarms(CorruptAlarm)) > 0:
		return stall(v1alpha1.CorruptReason, "etcd has raised a CORRUPT alarm and rejects writes, and "+message)
	case len(c.alarms(NoSpaceAlarm)) > 0:
		return stall(v1alpha1.NoSpaceReason, "etcd has raised a NOSPACE alarm and rejects writes, and "+message)
	}
	return progress(PausedReason, message)
}

func (c *cluster) unhealthyMember() step {
	if c.imported() || len(c.healthyVoters()) == len(c.voters()) {
		return step{}
	}
	return progress(MemberUnhealthyReason, c.unhealthySummary())
}

// replicas is the number of pods that the members need.
func (c *cluster) replicas(dataLost bool) *int32 {
	stored := c.Cluster.Status.Replicas
	if c.imported() || (stored == nil && c.identity == nil) {
		return nil
	}
	current := *cmp.Or(stored, &c.Workload.Replicas)
	needed := c.neededReplicas()
	switch {
	case c.quorumProbe != nil && !dataLost: // With quorum the member list is current, so pods of non-members may be removed.
		needed = max(needed, min(current, c.Desired))
	case current > 0: // Without quorum the member list may be outdated, so no pod is given up.
		needed = max(needed, current)
	default:
		needed = max(needed, c.Desired)
	}
	return &needed
}

// neededReplicas counts the pods for all voters, and for a learner once it may join. Earlier, its pod would only crash.
func (c *cluster) neededReplicas() int32 {
	var needed int32
	for _, m := range c.members {
		if !m.Learner || m.Name != "" || c.isGranted(m) {
			needed = max(needed, m.ordinal+1)
		}
	}
	return needed
}

func (c *cluster) recheck(p Plan, s step) time.Duration {
	if len(p.Actions)+len(p.Expansions) > 0 {
		return recheckAfterAction
	}
	hasPod := slices.ContainsFunc(c.Workload.Slots, func(slot Slot) bool { return slot.Pod != nil })
	if s.Stalled || !s.isSet() || !hasPod { // The pod watch reports the first pod.
		return recheckSlow
	}
	for _, stored := range c.Cluster.Status.Conditions {
		if !c.hasElapsed(stored.LastTransitionTime.Time, fastPeriod) {
			return recheckFast
		}
	}
	if g := c.Workload.Grant; g != nil && !c.hasElapsed(g.Created, fastPeriod) {
		return recheckFast
	}
	return recheckSlow
}

// runningOperations returns the operations that are under way on the cluster and on its tenant.
func (c *cluster) runningOperations() disruption.Running {
	r := disruption.Of(c.Tenant, c.Cluster)
	if c.RollingOut {
		return r.With(disruption.Rollout, "the rollout")
	}
	return r
}

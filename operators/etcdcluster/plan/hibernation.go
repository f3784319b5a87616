package plan

import (
	"slices"
	"strings"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/metapilot/metapilot/api/v1alpha1"
)

// recordWake ends the hibernation in the status, unless the tenant could not be read (Names is empty).
func (c *cluster) recordWake(status *v1alpha1.EtcdClusterStatus) {
	if status.Hibernated && !c.Hibernate && c.Names.Name != "" {
		status.Hibernated, status.WakeTime = false, &metav1.Time{Time: c.Now.Truncate(time.Second)}
	}
}

// mayHibernate reports whether to stop the members. It is false while a pod is all that keeps a deleted volume alive.
// Any other change survives an interruption, as it would a power failure, and resumes after the tenant wakes.
func (c *cluster) mayHibernate() bool {
	_, atRisk := c.find(func(m member) bool { return isLosingVolume(m) && m.Pod != nil })
	return c.Hibernate && !atRisk && !c.Workload.Bootstrapping
}

// hibernated is the plan for stopped members. It takes no action, and keeps status.replicas so that all wake together.
func (c *cluster) hibernated(p Plan, dataLoss step) Plan {
	const message = "the members are stopped while the tenant hibernates"
	p.Status.Hibernated = true
	s := firstOf(func() step { return dataLoss }, c.lostWhileStopped)
	c.report(&p, s)
	if !s.isSet() {
		for i := range p.Status.Members {
			if m := &p.Status.Members[i]; !m.Healthy {
				m.Message = "it is stopped"
			}
		}
		p.Conditions = []metav1.Condition{
			trueCondition(v1alpha1.ReadyCondition, v1alpha1.HibernatedReason, message),
			falseCondition(v1alpha1.AvailableCondition, v1alpha1.HibernatedReason, message),
			falseCondition(v1alpha1.MembersHealthyCondition, v1alpha1.HibernatedReason, message),
		}
	}
	// AtRest (nothing to do) stays false until Hibernated is stored, so that the controller rereads the PVCs first.
	p.AtRest = c.Cluster.Status.Hibernated && !slices.ContainsFunc(c.Workload.Slots, func(s Slot) bool { return s.Pod != nil })
	p.ApplyingSpec, p.Recheck = false, recheckSlow
	return p
}

func (c *cluster) lostWhileStopped() step {
	if c.Unresolved != nil || c.quorumProbe != nil {
		return c.unresolved()
	}
	return firstOf(c.unrecoverable, func() step {
		const prefix = "the volumes are checked again when the tenant wakes; the last finding was: "
		last := c.stillUnrecoverable()
		if last.isSet() {
			last.Message = prefix + strings.TrimPrefix(last.Message, prefix)
		}
		return last
	})
}

// waking reports members that have not served since their hibernation ended, for as long as a start may take.
func (c *cluster) waking() step {
	const startTimeout = 5 * time.Minute
	status := c.Cluster.Status
	starting := c.storedCondition(v1alpha1.AvailableCondition).Reason == StartingReason &&
		status.WakeTime != nil && !c.hasElapsed(status.WakeTime.Time, startTimeout)
	if starting || status.Hibernated && !c.Hibernate {
		return progress(StartingReason, "the members are starting after the tenant's hibernation")
	}
	return step{}
}

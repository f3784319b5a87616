package plan

import (
	"time"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/hibernation"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/tenant"
)

// scheduleState is the hibernation schedule as it is now.
type scheduleState struct {
	status *v1alpha1.HibernationScheduleStatus
	fault  tenant.Fault
	// changed is true if a window has opened or closed since the status was stored.
	changed bool
	// onlyCause is true if the tenant hibernates because of the schedule, and not because of spec.hibernate.
	onlyCause bool
}

// withScheduledHibernation folds the schedule into spec.hibernate. It follows the stored status, so that other
// controllers and the start queue see a change before any pod stops or starts.
func withScheduledHibernation(o Observed) Observed {
	t := *o.Tenant
	o.schedule.status, o.schedule.fault = hibernation.Evaluate(t.Spec.HibernationSchedule, o.Now)
	stored := t.Status.HibernationSchedule.IsActive()
	o.schedule.changed = stored != o.schedule.status.IsActive()
	missed := o.schedule.changed && t.Status.Hibernation == nil // The window closed before the hibernation could begin.
	o.schedule.onlyCause = stored && !missed && !t.Spec.Hibernate
	t.Spec.Hibernate, t.Status.HibernationSchedule = t.Spec.Hibernate || o.schedule.onlyCause, nil
	o.Tenant = &t
	return o
}

// scheduleRecheck shortens the time until the next reconcile to the schedule's next transition.
func scheduleRecheck(o Observed, recheck time.Duration) time.Duration {
	switch s := o.schedule; {
	case s.changed:
		return startPeriod / 10
	case s.status != nil:
		return min(recheck, max(s.status.NextTransitionTime.Sub(o.Now), startPeriod))
	}
	return recheck
}

// wakeHint explains what ends a hibernation.
func wakeHint(o Observed) string {
	if s := o.schedule; s.onlyCause && s.status.IsActive() {
		return "spec.hibernationSchedule wakes the tenant at " + s.status.NextTransitionTime.UTC().Format(time.RFC3339) +
			", and metapilot wake does so now"
	}
	return "unset spec.hibernate to wake the tenant"
}

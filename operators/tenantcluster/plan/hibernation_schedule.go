package plan

import (
	"cmp"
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
	// idle is true if the tenant was found idle, and has not been woken since.
	idle bool
}

// withScheduledHibernation folds the schedule into spec.hibernate. It follows the stored status, so that other
// controllers and the start queue see a change before any pod stops or starts.
func withScheduledHibernation(o Observed) Observed {
	t := *o.Tenant
	o.schedule.status, o.schedule.fault = hibernation.Evaluate(t.Spec.HibernationSchedule, o.Now)
	o.schedule.idle = t.Status.Idle.Hibernates(t.Spec.HibernationSchedule) && o.schedule.fault.Reason == ""
	if o.schedule.idle {
		o.schedule.status = cmp.Or(o.schedule.status, &v1alpha1.HibernationScheduleStatus{})
		o.schedule.status.Active = true
	}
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
	case s.status != nil && !s.status.NextTransitionTime.IsZero():
		return min(recheck, max(s.status.NextTransitionTime.Sub(o.Now), startPeriod))
	}
	return recheck
}

// wakeHint explains what ends a hibernation.
func wakeHint(o Observed) string {
	switch s := o.schedule; {
	case s.idle:
		return "it was idle for spec.hibernationSchedule.idleAfter, and metapilot wake starts it"
	case s.onlyCause && s.status.IsActive():
		return "spec.hibernationSchedule wakes the tenant at " + s.status.NextTransitionTime.UTC().Format(time.RFC3339) +
			", and metapilot wake does so now"
	case s.onlyCause:
		return "the tenant is about to wake"
	}
	return "unset spec.hibernate to wake the tenant"
}

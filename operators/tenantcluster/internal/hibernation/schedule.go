// Package hibernation evaluates a tenant's hibernation schedule, and stops and starts its components in order.
package hibernation

import (
	"cmp"
	"fmt"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/format/cronspec"
	"github.com/metapilot/metapilot/internal/format/timeutil"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/tenant"
)

// maxOverlaps is how many windows may follow each other without a gap before they count as endless.
const maxOverlaps = 1000

// Evaluate returns the state of a schedule, or nil if it has no windows. An invalid schedule keeps the tenant awake.
func Evaluate(spec *v1alpha1.HibernationSchedule, now time.Time) (*v1alpha1.HibernationScheduleStatus, tenant.Fault) {
	if spec == nil || len(spec.Windows) == 0 {
		return nil, tenant.Fault{}
	}
	from := now
	if spec.ResumeTime != nil && spec.ResumeTime.After(now) {
		from = spec.ResumeTime.Time
	}
	windows := make([]*cronspec.Window, len(spec.Windows))
	for i := range windows {
		windows[i] = cronspec.NewWindow(spec.Windows[i])
		if windowErr := windows[i].At(from).Wrong; windowErr != "" {
			return nil, invalid(fmt.Sprintf("windows[%d]: %s", i, windowErr))
		}
	}
	start := nextStart(windows, from)
	end, ends := nextEnd(windows, start)
	if !ends {
		return nil, invalid("windows leave no gap, so the tenant would never wake; shorten them, or use spec.hibernate")
	}
	if start.After(now) {
		return &v1alpha1.HibernationScheduleStatus{NextTransitionTime: metav1.NewTime(start)}, tenant.Fault{}
	}
	return &v1alpha1.HibernationScheduleStatus{Active: true, InWindow: true, NextTransitionTime: metav1.NewTime(end)}, tenant.Fault{}
}

func invalid(problem string) tenant.Fault {
	return tenant.Stall(v1alpha1.InvalidHibernationScheduleReason, "spec.hibernationSchedule."+problem)
}

// nextStart returns the first time, no earlier than from, at which a window is open.
func nextStart(windows []*cronspec.Window, from time.Time) (start time.Time) {
	for _, w := range windows {
		state := w.At(from)
		if state.Open {
			return from
		}
		if start.IsZero() || !state.Next.IsZero() && state.Next.Before(start) {
			start = state.Next
		}
	}
	return start
}

// nextEnd returns the first time, no earlier than from, at which all windows are closed.
func nextEnd(windows []*cronspec.Window, from time.Time) (end time.Time, found bool) {
	for range maxOverlaps {
		end = from
		for _, w := range windows {
			state := w.At(from)
			if state.Endless {
				return end, false
			}
			end = timeutil.Later(end, state.Until)
		}
		if end.Equal(from) {
			return end, true
		}
		from = end
	}
	return end, false
}

// Schedule is the hibernation schedule as it is now.
type Schedule struct {
	status *v1alpha1.HibernationScheduleStatus
	Fault  tenant.Fault
	// changed is true if a window has opened or closed since the status was stored.
	changed bool
	// byScheduleOnly is true if the tenant hibernates because of the schedule, and not because of spec.hibernate.
	byScheduleOnly bool
	// idle is true if the tenant was found idle, and has not been woken since.
	idle bool
}

// ApplySchedule returns a copy of the tenant whose spec.hibernate is also true if the schedule is active. It goes by
// the stored status, so that other controllers and the start queue see a change before any pod stops or starts.
func ApplySchedule(t v1alpha1.TenantCluster, now time.Time) (_ *v1alpha1.TenantCluster, s Schedule) {
	s.status, s.Fault = Evaluate(t.Spec.HibernationSchedule, now)
	s.idle = t.Status.Idle.Hibernates(t.Spec.HibernationSchedule) && s.Fault.Reason == ""
	if s.idle {
		s.status = cmp.Or(s.status, &v1alpha1.HibernationScheduleStatus{})
		s.status.Active = true
	}
	wasActive := t.Status.HibernationSchedule.IsActive()
	s.changed = wasActive != s.status.IsActive()
	missedWindow := s.changed && t.Status.Hibernation == nil // The window closed before the hibernation could begin.
	s.byScheduleOnly = wasActive && !missedWindow && !t.Spec.Hibernate
	t.Spec.Hibernate, t.Status.HibernationSchedule = t.Spec.Hibernate || s.byScheduleOnly, nil
	return &t, s
}

func (s Schedule) wakeHint() string {
	switch {
	case s.idle:
		return "it was idle for spec.hibernationSchedule.idleAfter, and metapilot wake starts it"
	case s.byScheduleOnly && s.status.IsActive():
		return "spec.hibernationSchedule wakes the tenant at " + s.status.NextTransitionTime.UTC().Format(time.RFC3339) +
			", and metapilot wake does so now"
	case s.byScheduleOnly:
		return "the tenant is about to wake"
	}
	return "unset spec.hibernate to wake the tenant"
}

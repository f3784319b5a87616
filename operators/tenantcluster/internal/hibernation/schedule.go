// Package hibernation evaluates a tenant's hibernation schedule.
package hibernation

import (
	"fmt"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/format/cronspec"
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
		if wrong := windows[i].At(from).Wrong; wrong != "" {
			return nil, invalid(fmt.Sprintf("windows[%d]: %s", i, wrong))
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
			if state.Until.After(end) {
				end = state.Until
			}
		}
		if end.Equal(from) {
			return end, true
		}
		from = end
	}
	return end, false
}

package idle

import (
	"fmt"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/metapilot/metapilot/api/v1alpha1"
)

// Period is the time between two readings.
func Period(idleAfter time.Duration) time.Duration {
	return min(max(idleAfter/10, 10*time.Second), 15*time.Minute)
}

// Next returns the status after a reading. Only a reading that succeeded can hibernate the tenant.
func Next(spec *v1alpha1.HibernationSchedule, stored *v1alpha1.IdleStatus, a Activity, err error, now time.Time) *v1alpha1.IdleStatus {
	next, at := &v1alpha1.IdleStatus{}, metav1.NewTime(now.Truncate(time.Second))
	if stored != nil && (stored.HibernationTime == nil || stored.Hibernates(spec)) { // A wake starts the period again.
		next.StartTime, next.RequestDigest = stored.StartTime, stored.RequestDigest
	}
	switch {
	case err != nil: // An equal digest will still prove that nobody came meanwhile.
		next.Message = fmt.Sprintf("the tenant stays awake, because its activity is unknown: %.500s", err)
		return next
	case a.HasNodes:
		return &v1alpha1.IdleStatus{Message: "the tenant stays awake, because it has nodes"}
	case next.StartTime == nil || a.Digest != next.RequestDigest:
		next.StartTime, next.RequestDigest = &at, a.Digest
	}
	due := next.StartTime.Add(spec.IdleAfter.Duration)
	if spec.ResumeTime != nil && spec.ResumeTime.After(due) {
		due = spec.ResumeTime.Time
	}
	if at.Time.Before(due) {
		next.Message = "the tenant hibernates at " + due.UTC().Format(time.RFC3339) + " unless it is used"
	} else {
		next.HibernationTime, next.Message = &at, "the tenant hibernates, because it had neither nodes nor requests of users"
	}
	return next
}

package idle

import (
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/utils/clock"

	"github.com/metapilot/metapilot/api/v1alpha1"
)

func TestIdleFindingEndsWhenTheTenantWakesForAnyReason(t *testing.T) {
	invalid := []v1alpha1.MaintenanceWindow{{Schedule: "0 22 * * *", Duration: metav1.Duration{Duration: time.Hour}, TimeZone: "Europe/Berln"}}
	for name, c := range map[string]struct {
		phase      v1alpha1.HibernationPhase
		windows    []v1alpha1.MaintenanceWindow
		hibernates bool
	}{
		"asleep":           {phase: v1alpha1.PhaseHibernated, hibernates: true},
		"waking":           {phase: v1alpha1.PhaseWaking},
		"invalid schedule": {phase: v1alpha1.PhaseHibernated, windows: invalid},
	} {
		tc := &v1alpha1.TenantCluster{}
		tc.Spec.HibernationSchedule = &v1alpha1.HibernationSchedule{IdleAfter: &metav1.Duration{Duration: time.Hour}, Windows: c.windows}
		tc.Status.Hibernation, tc.Status.Idle = &v1alpha1.HibernationStatus{Phase: c.phase}, &v1alpha1.IdleStatus{HibernationTime: new(metav1.Now())}
		if got := (&Reconciler{Clock: clock.RealClock{}}).observeIdle(t.Context(), tc); got.Hibernates(tc.Spec.HibernationSchedule) != c.hibernates {
			t.Errorf("%s: %+v", name, got)
		}
	}
}

package plan

import (
	"fmt"
	"strings"
	"testing"
	"time"

	apimeta "k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/metapilot/metapilot/api/v1alpha1"
)

// scheduledWorld has a window that opens within a minute and lasts for an hour.
func scheduledWorld() (w *world, start time.Time) {
	w = inspectedWorld()
	start = w.o.Now.UTC().Truncate(time.Minute).Add(time.Minute)
	w.o.Tenant.Spec.HibernationSchedule = &v1alpha1.HibernationSchedule{Windows: []v1alpha1.MaintenanceWindow{{
		Schedule: fmt.Sprintf("%d %d * * *", start.Minute(), start.Hour()), Duration: metav1.Duration{Duration: time.Hour},
	}}}
	return w, start
}

func (w *world) decideAt(now time.Time) Plan {
	w.o.Now = now
	p := Decide(w.o, w.c)
	w.o.Tenant.Status = p.Status
	return p
}

func TestScheduleIsStoredBeforePodsStopOrStart(t *testing.T) {
	w, start := scheduledWorld()
	if p := w.decideAt(start.Add(-3 * time.Second)); p.Recheck != 3*time.Second || !w.o.Tenant.Awake() {
		t.Fatalf("before the window: recheck after %s, status %+v", p.Recheck, p.Status.HibernationSchedule)
	}
	if p := w.decideAt(start); len(p.Hibernation.Scale) > 0 || w.o.Tenant.Awake() || p.Recheck >= time.Second {
		t.Fatalf("at its start: scales %v, recheck after %s", p.Hibernation.Scale, p.Recheck)
	}
	if p := w.decideAt(start); len(p.Hibernation.Scale) != 2 || !w.o.Tenant.Asleep() || w.o.Tenant.Spec.Hibernate {
		t.Fatalf("once it is stored: scales %v, status %+v", p.Hibernation.Scale, p.Status.Hibernation)
	}
	if w.decideAt(start.Add(time.Hour)); !w.o.Tenant.Asleep() || w.o.Tenant.HibernationRequested() {
		t.Fatalf("at its end: %+v", w.o.Tenant.Status.HibernationSchedule)
	}
	if w.decideAt(start.Add(time.Hour)); w.o.Tenant.Asleep() {
		t.Fatalf("after its end: %+v", w.o.Tenant.Status.Hibernation)
	}
}

func TestMissedWindowStopsNoPod(t *testing.T) {
	w, start := scheduledWorld()
	w.decideAt(start)
	if p := w.decideAt(start.Add(time.Hour)); len(p.Hibernation.Scale) > 0 || !w.o.Tenant.Awake() {
		t.Errorf("scales %v, status %+v", p.Hibernation.Scale, p.Status.Hibernation)
	}
}

func TestScheduleDoesNotWakeWhatTheSpecHibernates(t *testing.T) {
	w, start := scheduledWorld()
	w.o.Tenant.Spec.Hibernate = true
	for _, after := range []time.Duration{0, 0, time.Hour, time.Hour} {
		if w.decideAt(start.Add(after)); !w.o.Tenant.Asleep() {
			t.Fatalf("%s after the start: %+v", after, w.o.Tenant.Status.Hibernation)
		}
	}
}

func TestInvalidScheduleStallsAndStopsNoPod(t *testing.T) {
	w, start := scheduledWorld()
	w.o.Tenant.Spec.HibernationSchedule.Windows[0].TimeZone = "Berlin"
	w.decideAt(start)
	p := w.decideAt(start)
	stalled := apimeta.FindStatusCondition(p.Status.Conditions, v1alpha1.StalledCondition)
	if len(p.Hibernation.Scale) > 0 || stalled == nil || !strings.Contains(stalled.Message, `unknown time zone "Berlin"`) {
		t.Errorf("scales %v, Stalled is %+v", p.Hibernation.Scale, stalled)
	}
}

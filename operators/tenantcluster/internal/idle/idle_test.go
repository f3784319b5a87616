package idle

import (
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/metapilot/metapilot/api/v1alpha1"
)

func TestOnlyUsersAndRestartsChangeTheCounters(t *testing.T) {
	read := func(start, own, users int) string {
		counters, err := userCounters(strings.NewReader(fmt.Sprintf(`process_start_time_seconds %d
apiserver_flowcontrol_dispatched_requests_total{flow_schema="metapilot-housekeeping",priority_level="global-default"} %[2]d
apiserver_flowcontrol_dispatched_requests_total{flow_schema="kube-scheduler",priority_level="workload-high"} %[2]d
apiserver_flowcontrol_dispatched_requests_total{flow_schema="a-users-schema",priority_level="exempt"} %d
`, start, own, users)))
		if err != nil {
			t.Fatal(err)
		}
		return counters
	}
	if base := read(1, 1, 1); read(1, 9, 1) != base || read(1, 1, 2) == base || read(2, 1, 1) == base {
		t.Errorf("the counters are %s", base)
	}
	if _, err := userCounters(strings.NewReader("process_start_time_seconds 1\n")); err == nil {
		t.Error("a server without API Priority and Fairness counts as idle")
	}
}

func TestHibernationNeedsAnUnbrokenIdlePeriod(t *testing.T) {
	start := time.Date(2027, 1, 4, 0, 0, 0, 0, time.UTC)
	spec := &v1alpha1.HibernationSchedule{IdleAfter: &metav1.Duration{Duration: 2 * time.Hour}}
	var status *v1alpha1.IdleStatus
	for hour, step := range []struct {
		activity   Activity
		err        error
		hibernates bool
	}{
		{activity: Activity{Digest: "a"}}, {activity: Activity{Digest: "a"}}, {activity: Activity{HasNodes: true}},
		{activity: Activity{Digest: "a"}}, {activity: Activity{Digest: "a"}}, {activity: Activity{Digest: "b"}},
		{err: errors.New("timeout")}, {err: errors.New("timeout")}, {activity: Activity{Digest: "b"}, hibernates: true},
	} {
		if status = Next(spec, status, step.activity, step.err, start.Add(time.Duration(hour)*time.Hour)); status.Hibernates(spec) != step.hibernates {
			t.Fatalf("hour %d: %+v", hour, status)
		}
	}
	at := func(hour time.Duration, digest string) *v1alpha1.IdleStatus {
		return Next(spec, status, Activity{Digest: digest}, nil, start.Add(hour*time.Hour))
	}
	if at(9, "c").Hibernates(spec) {
		t.Error("a request before the hibernation has begun does not cancel it")
	}
	spec.ResumeTime = new(metav1.NewTime(start.Add(9 * time.Hour)))
	if status = at(10, "b"); status.Hibernates(spec) {
		t.Error("a wake does not start the period again")
	}
	spec.ResumeTime = new(metav1.NewTime(start.Add(20 * time.Hour)))
	if at(19, "b").Hibernates(spec) || !at(20, "b").Hibernates(spec) {
		t.Error("the tenant does not hibernate exactly at resumeTime")
	}
}

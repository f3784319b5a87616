package pressure

import (
	"cmp"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

func TestUnexplainedKill(t *testing.T) {
	for name, tc := range map[string]struct {
		reason   string
		age      time.Duration // of the exit; the container ran for a minute
		stopAge  time.Duration
		stops    int32
		unlisted bool
		want     bool
	}{
		"no event":                       {want: true},
		"a failed probe":                 {stops: 1, stopAge: 30 * time.Second},
		"an earlier container's probe":   {stops: 1, stopAge: 5 * time.Minute, want: true},
		"rate-limited events":            {stops: 5, stopAge: 5 * time.Minute},
		"events that are not listed yet": {unlisted: true},
		"events that may have expired":   {age: time.Hour},
		"a container that the node lost": {reason: "ContainerStatusUnknown"},
	} {
		s := New(nil, nil, nil)
		s.stopsSynced = !tc.unlisted
		if tc.stops > 0 {
			s.observe(&corev1.Event{
				Reason: reasonKilling, Count: tc.stops, LastTimestamp: metav1.NewTime(noon.Add(-tc.stopAge)),
				InvolvedObject: corev1.ObjectReference{FieldPath: "spec.initContainers{etcd}"},
			})
		}
		end := &corev1.ContainerStateTerminated{
			Reason: cmp.Or(tc.reason, "Error"), ExitCode: 137, StartedAt: metav1.NewTime(noon.Add(-time.Minute)), FinishedAt: metav1.NewTime(noon),
		}
		if got := s.unexplainedKill(&corev1.Pod{}, "etcd", end, noon.Add(tc.age)); got != tc.want {
			t.Errorf("%s: got %t", name, got)
		}
	}
}

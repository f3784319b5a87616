package etcd

import (
	"strings"
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

func TestEachCauseIsShownOnce(t *testing.T) {
	got := formatProblems([]metav1.Condition{
		{Type: "WorkloadReady", Status: metav1.ConditionFalse, Reason: "RolledBack", Message: "unknown flag; correct the spec"},
		{Type: "Stalled", Status: metav1.ConditionTrue, Reason: "RolledBack", Message: "no quorum; unknown flag; correct the spec"},
		{Type: "MembersHealthy", Status: metav1.ConditionFalse, Reason: "MemberUnhealthy", Message: "0 of 1 members; unknown flag"},
	})
	for _, part := range []string{"unknown flag", "correct the spec", "no quorum", "0 of 1 members"} {
		if strings.Count(got, part) != 1 {
			t.Errorf("want %q once in: %s", part, got)
		}
	}
}

func TestWaitingRestoreIsAProblemOfAServingCluster(t *testing.T) {
	got := formatProblems([]metav1.Condition{
		{Type: "Ready", Status: metav1.ConditionTrue, Reason: "Serving", Message: "etcd has quorum"},
		{Type: "RestoreInProgress", Status: metav1.ConditionTrue, Reason: "RestoreStalled", Message: "it waits"},
	})
	if want := "RestoreStalled: it waits"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

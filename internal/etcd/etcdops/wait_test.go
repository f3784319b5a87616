package etcdops

import (
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

func TestProgressOmitsTheSuccessOfAnEarlierSpec(t *testing.T) {
	all := []metav1.Condition{{Type: "Ready", Status: metav1.ConditionTrue, Reason: "InSync", ObservedGeneration: 1}}
	if c := progressOf(all, 1); c == nil || c.Reason != "InSync" {
		t.Errorf("got %v for the current spec", c)
	}
	if c := progressOf(all, 2); c != nil {
		t.Errorf("got %v before the request was seen", c)
	}
	all = append(all, metav1.Condition{Type: "Reconciling", Status: metav1.ConditionTrue, Reason: "HibernationWaiting"})
	if c := progressOf(all, 2); c == nil || c.Reason != "HibernationWaiting" {
		t.Errorf("got %v while the request waits", c)
	}
}

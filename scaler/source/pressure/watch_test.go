package pressure

import (
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	toolscache "k8s.io/client-go/tools/cache"
	clocktesting "k8s.io/utils/clock/testing"
)

func TestPressureOfADeletedNodeExpires(t *testing.T) {
	node := &corev1.Node{Status: corev1.NodeStatus{Conditions: []corev1.NodeCondition{{
		Type: corev1.NodeMemoryPressure, Status: corev1.ConditionTrue, LastTransitionTime: metav1.NewTime(noon.Add(-time.Hour)),
	}}}}
	for _, deleted := range []any{node, toolscache.DeletedFinalStateUnknown{Obj: node}} {
		s := New(nil, nil, clocktesting.NewFakeClock(noon))
		s.observe(node)
		s.observeDeletion(deleted)
		s.prune(noon.Add(-time.Minute))
		if len(s.nodes) != 1 {
			t.Errorf("%T: the pressure was dropped while it can still explain an OOM kill", deleted)
		}
		s.prune(noon.Add(time.Minute))
		if len(s.nodes) != 0 {
			t.Errorf("%T: the pressure is kept beyond the retention", deleted)
		}
	}
}

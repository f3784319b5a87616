package agentpod_test

import (
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/kubernetes"

	"github.com/metapilot/metapilot/internal/testing/testenv"
	"github.com/metapilot/metapilot/operators/internal/agentpod"
)

func TestMissingClassIsNotBlamedOnAPolicy(t *testing.T) {
	pods := kubernetes.NewForConfigOrDie(testenv.Start(t, testenv.Options{}).Config).CoreV1().Pods("default")
	for _, spec := range []corev1.PodSpec{{PriorityClassName: "absent"}, {RuntimeClassName: new("absent")}} {
		spec.Containers = []corev1.Container{{Name: "agent", Image: "agent"}}
		_, err := pods.Create(t.Context(), &corev1.Pod{Name: "a", Spec: spec}, metav1.CreateOptions{})
		if err == nil {
			t.Fatalf("the pod was admitted: %+v", spec)
		}
		if got := agentpod.Refused(err.Error()).Message; !strings.Contains(got, "absent") || !strings.Contains(got, "create that class") {
			t.Errorf("got %q", got)
		}
	}
}

package sizer

import (
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/metapilot/metapilot/internal/sizing/podresize"
	"github.com/metapilot/metapilot/operators/tenantcluster/plan"
)

// A doubtful pod runs, but its cgroup may lack the size. A stuck or crashed one serves no clients.
func TestPodsThatServeAreReplacedOneAtATime(t *testing.T) {
	for pods, want := range map[string]string{
		"a, b, c":                     "",
		"a, b doubtful, c":            "b",
		"a doubtful, b doubtful, c":   "a",
		"a doubtful, b, c unready":    "",
		"a doubtful, b ending, c":     "",
		"a doubtful, b":               "",
		"a stuck, b stuck, c unready": "ab",
		"a crashed, b crashed":        "ab",
	} {
		c := &sizedComponent{name: plan.APIServer, container: plan.APIServer, replicas: 3, progress: map[string]podresize.Progress{}}
		for one := range strings.SplitSeq(pods, ", ") {
			name, state, _ := strings.Cut(one, " ")
			c.pods = append(c.pods, podIn(name, state))
			if state == "doubtful" || state == "stuck" || state == "crashed" {
				c.progress[name] = podresize.Progress{Step: podresize.Recreate, Stuck: state == "stuck"}
			}
		}
		got := ""
		for _, pod := range c.toReplace() {
			got += pod.Name
		}
		if got != want {
			t.Errorf("%s: replaced are %q, want %q", pods, got, want)
		}
	}
}

func podIn(name, state string) *corev1.Pod {
	pod := &corev1.Pod{Name: name}
	if state == "" || state == "doubtful" || state == "ending" {
		pod.Status.Conditions = []corev1.PodCondition{{Type: corev1.PodReady, Status: corev1.ConditionTrue}}
	}
	if state != "crashed" {
		running := corev1.ContainerState{Running: &corev1.ContainerStateRunning{}}
		pod.Status.ContainerStatuses = []corev1.ContainerStatus{{Name: plan.APIServer, State: running}}
	}
	if state == "ending" {
		pod.DeletionTimestamp = new(metav1.Now())
	}
	return pod
}

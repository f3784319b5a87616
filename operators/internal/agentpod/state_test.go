package agentpod_test

import (
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/yaml"

	"github.com/metapilot/metapilot/operators/internal/agentpod"
)

func TestProblemsOfAPod(t *testing.T) {
	const pull = `containerStatuses: [{name: agent, image: x/y, state: {waiting: {reason: ImagePullBackOff}}}]`
	exited := func(how string) string {
		return `containerStatuses: [{name: agent, state: {terminated: {` + how + `}}}]`
	}
	for _, c := range []struct {
		status          string
		age             time.Duration
		reason, message string
		transient       bool
	}{
		{`phase: Pending`, time.Minute, "", "", false},
		{`phase: Pending`, time.Hour, "PodNotStarting", "volume", false},
		{pull, time.Second, "ImagePullFailed", "x/y", true},
		{pull, time.Minute, "ImagePullFailed", "--etcd-agent-image", false},
		{`initContainerStatuses: [{name: a, image: p/q, state: {waiting: {reason: ErrImagePull}}}]`, time.Hour, "PodNotStarting", "p/q", false},
		{`conditions: [{type: PodScheduled, status: "False", message: full}]`, time.Hour, "Unschedulable", "full", false},
		{exited(`exitCode: 137, reason: OOMKilled`), 0, "AgentFailed", "spec.memoryLimit", false},
		{exited(`exitCode: 2, message: "a\nunknown flag"`), 0, "AgentFailed", "code 2: unknown flag", false},
		{exited(`exitCode: 137, reason: Error`), 0, "", "", false},
		{`{phase: Failed, reason: Evicted}`, time.Hour, "AgentFailed", "ephemeral storage", false},
		{exited(`exitCode: 1, message: "etcd-agent: interrupted\n"`), 0, "", "", false},
	} {
		created := time.Unix(1e9, 0)
		pod := &corev1.Pod{CreationTimestamp: metav1.NewTime(created)}
		if err := yaml.UnmarshalStrict([]byte(c.status), &pod.Status); err != nil {
			t.Fatal(err)
		}
		got := agentpod.StateOf(pod, created.Add(c.age)).Problem
		if got.Reason != c.reason || got.Transient != c.transient || !strings.Contains(got.Message, c.message) {
			t.Errorf("%s after %s: got %+v, want reason %q with %q, transient %v", c.status, c.age, got, c.reason, c.message, c.transient)
		}
	}
}

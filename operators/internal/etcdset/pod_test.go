package etcdset

import (
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
)

func TestErrorLineIsNeverAStackFrame(t *testing.T) {
	const trace = "panic({0x1, 0x2})\n\truntime/panic.go:860 +0x13a\nmain.run()\n\tcmd/main.go:12 +0x1d\n"
	for message, want := range map[string]string{
		"panic: bad lease\n\ngoroutine 1 [running]:\n" + trace: "panic: bad lease",
		trace:                             "the log ends with a stack trace",
		trace + "Error: bad flag\nUsage:": "Error: bad flag",

		`{"level":"fatal","msg":"discovery failed","error":"auth: invalid auth options","stacktrace":"main.main"}`: "auth: invalid auth options",
		`{"level":"fatal","msg":"failed to open WAL","error":"wal: file not found","stacktrace":"main.main"}`:      "failed to open WAL: wal: file not found",
	} {
		if got := ErrorLine(message); !strings.HasPrefix(got, want) {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

func TestEmptyMemberIsNotReportedAsABadFlag(t *testing.T) {
	exit := &corev1.ContainerStateTerminated{Reason: "Error", ExitCode: 1, Message: "error setting up initial cluster: URL scheme must be http"}
	var pod corev1.Pod
	pod.Status.ContainerStatuses = []corev1.ContainerStatus{{Name: "etcd", State: corev1.ContainerState{Terminated: exit}}}
	if got, want := ReadPod(&pod).Problem, "Error (exit code 1): its volume has no data"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

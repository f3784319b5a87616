package member

import (
	"testing"

	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/yaml"
)

func TestLastCreateEvent(t *testing.T) {
	var events []corev1.Event
	err := yaml.UnmarshalStrict([]byte(`
- {reason: SuccessfulCreate, message: Create Pod etcd-0 in StatefulSet etcd successful, lastTimestamp: "2026-11-23T03:00:09Z"}
- {reason: FailedCreate, message: Create Pod etcd-0 in StatefulSet etcd failed, lastTimestamp: "2026-11-23T03:00:00Z"}
- {reason: FailedCreate, message: Create Claim data-etcd-1 for Pod etcd-1 in StatefulSet etcd failed, lastTimestamp: "2026-11-23T03:00:00Z"}
`), &events)
	if err != nil {
		t.Fatal(err)
	}
	for pod, want := range map[string]string{"etcd-0": "SuccessfulCreate", "etcd-1": "FailedCreate", "etcd-2": ""} {
		if got := lastCreateEvent(events, pod).Reason; got != want {
			t.Errorf("%s: got %q, want %q", pod, got, want)
		}
	}
}

package complete

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/metapilot/metapilot/e2e/scenario"
	"github.com/metapilot/metapilot/e2e/scenario/hosted"
)

// rotationTimeout bounds three rollouts of every component.
const rotationTimeout = 15 * time.Minute

// An existing tenant is encrypted while its other CAs and its signing key are rotated, and no retried request fails.
// The suite workers covers the cluster CA.
func TestEncryptionAndRotation(t *testing.T) {
	s := scenario.New(t)
	tc := hosted.New(s, "rotated", "  etcd: {members: 3}\n")
	secret := &corev1.Secret{Name: "old", StringData: map[string]string{"text": "marker"}}
	if _, err := tc.API.CoreV1().Secrets("default").Create(t.Context(), secret, metav1.CreateOptions{}); err != nil {
		t.Fatal(err)
	}
	tc.CreateMarker("probe")
	prober := hosted.Probe(tc)
	s.Kubectl("patch", "tenantcluster", tc.Name, "--type=merge", "--patch", `{"spec": {"encryption": {}, "rotation": {"requests": [
		{"name": "etcd-client-ca", "id": "1"}, {"name": "etcd-peer-ca", "id": "1"}, {"name": "front-proxy-ca", "id": "1"},
		{"name": "service-account", "id": "1", "force": "1"}]}}}`)
	s.Eventually("five rotations have completed", rotationTimeout, func(ctx context.Context) (bool, string) {
		out, err := tc.Field(ctx, `{range .status.rotations[*]}{.name} {.phase} {.message}; {end}`)
		return strings.Count(out, " Completed ") == 5, fmt.Sprint(out, err)
	})
	prober.MustHaveSeenNoFailure(100)

	if got := tc.Get(`{.status.conditions[?(@.type=="EncryptedAtRest")].status}`); got != "True" {
		t.Errorf("EncryptedAtRest is %q", got)
	}
	got, err := tc.API.CoreV1().Secrets("default").Get(t.Context(), secret.Name, metav1.GetOptions{})
	if err != nil || string(got.Data["text"]) != "marker" {
		t.Errorf("the Secret has %q: %v", got.Data, err)
	}
}

package adopt

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/kubernetes"

	"github.com/metapilot/metapilot/e2e/scenario"
	"github.com/metapilot/metapilot/e2e/scenario/hosted"
)

// Deleting the tenant leaves the meta cluster as another one would be: it knows nothing of the tenant.
func TestExportedTenantIsAdopted(t *testing.T) {
	s := scenario.NewOwn(t)
	tc := hosted.New(s, "mover", "  encryption: {}\n  etcd: {dedicated: [events]}")
	secret := &corev1.Secret{Name: "password", StringData: map[string]string{"value": "hunter2"}}
	event := &corev1.Event{Name: "kept", InvolvedObject: corev1.ObjectReference{Namespace: "default"}}
	_, secretErr := tc.API.CoreV1().Secrets("default").Create(t.Context(), secret, metav1.CreateOptions{})
	if _, err := tc.API.CoreV1().Events("default").Create(t.Context(), event, metav1.CreateOptions{}); err != nil || secretErr != nil {
		t.Fatal(err, secretErr)
	}
	lastWrite := writeUntilRefused(t.Context(), tc.API)
	dir := filepath.Join(t.TempDir(), "export")
	run(s, true, "is exported", "export", "mover", "--dir", dir)
	s.Kubectl("wait", "tenantcluster/mover", "--for=jsonpath={.status.hibernation.phase}=Hibernated", "--timeout=3m")
	run(s, false, "is not an unfinished adoption", "adopt", "mover", "--from", dir)

	// A tenant that hibernates starts only its etcds for an export.
	dir = filepath.Join(t.TempDir(), "export")
	run(s, true, "is exported", "export", "mover", "--dir", dir)
	s.Kubectl("delete", "tenantcluster", "mover", "--timeout=3m")
	s.Kubectl("wait", "namespace/"+tc.Home, "--for=delete", "--timeout=3m")

	events := filepath.Join(dir, "etcd-events.db")
	if err := os.Rename(events, events+".away"); err != nil {
		t.Fatal(err)
	}
	run(s, false, "etcd-events.db: no such file", "adopt", "mover", "--from", dir)
	if err := os.Rename(events+".away", events); err != nil {
		t.Fatal(err)
	}
	run(s, false, "the same command continues", "adopt", "mover", "--from", dir, "--timeout=2s")
	run(s, true, "The tenant serves", "adopt", "mover", "--from", dir)

	tc.AwaitReady()
	tc.AwaitMarker(<-lastWrite) // with the old kubeconfig, at the old endpoint
	mustReadSecret(s, tc.API)
	if _, err := tc.API.CoreV1().Events("default").Get(t.Context(), "kept", metav1.GetOptions{}); err != nil {
		t.Errorf("reading the event from its own etcd: %v", err)
	}
	if out := s.Kubectl("get", "tenantcluster", "mover", "-o", "jsonpath={.metadata.annotations}{.spec.hibernate}"); strings.Contains(out, "true") {
		t.Errorf("the adopted tenant has %s", out)
	}
}

// writeUntilRefused returns the name of the last ConfigMap whose creation was acknowledged.
func writeUntilRefused(ctx context.Context, api *kubernetes.Clientset) <-chan string {
	last := make(chan string, 1)
	go func() {
		for n := 1; ; n++ {
			marker := &corev1.ConfigMap{Name: fmt.Sprint("marker-", n)}
			if _, err := api.CoreV1().ConfigMaps("default").Create(ctx, marker, metav1.CreateOptions{}); err != nil {
				last <- fmt.Sprint("marker-", n-1)
				return
			}
			time.Sleep(50 * time.Millisecond)
		}
	}()
	return last
}

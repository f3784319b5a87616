package coordinator

import (
	"crypto/rand"
	"fmt"
	"log/slog"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/prometheus/client_golang/prometheus"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/kubernetes"

	"github.com/metapilot/metapilot/internal/testing/testenv"
	"github.com/metapilot/metapilot/kvass/coordinator/discovery"
)

// startInNewPod starts a coordinator that shares only the store with earlier ones.
func startInNewPod(t *testing.T, store Store, main, part string) (*activeConfig, error) {
	t.Helper()
	directory := t.TempDir()
	for name, text := range map[string]string{"prometheus.yml": main, "part.yml": part} {
		if err := os.WriteFile(filepath.Join(directory, name), []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	log, registry := slog.New(slog.DiscardHandler), prometheus.NewRegistry()
	found, err := discovery.New(t.Context(), log, registry, discovery.RemovalDelay{})
	if err != nil {
		t.Fatal(err)
	}
	c := New(Options{}, Deps{Discovery: found, HTTP: http.DefaultClient, Log: log, Registry: registry, LastGood: store})
	err = c.Follow(t.Context(), filepath.Join(directory, "prometheus.yml"))
	return c.config.Load(), err
}

func TestLastGoodConfigurationOutlivesThePod(t *testing.T) {
	const (
		good    = "scrape_config_files: [part.yml]\nscrape_configs: [{job_name: main}]\n"
		invalid = "scrape_configs: [{job_name: other, relabel_configs: [{action: keep, source: [a]}]}]\n"
	)
	var padding strings.Builder
	for padding.Len() < 2*corev1.MaxSecretSize {
		padding.WriteString("# " + rand.Text() + "\n")
	}
	client := kubernetes.NewForConfigOrDie(testenv.Start(t, testenv.Options{}).Config)
	for name, tc := range map[string]struct{ padding, wantPart string }{
		"small": {"", "saved"},
		"large": {padding.String(), "current"}, // Only the main file fits into the Secret.
	} {
		secret := &corev1.Secret{Name: name}
		if _, err := client.CoreV1().Secrets("default").Create(t.Context(), secret, metav1.CreateOptions{}); err != nil {
			t.Fatal(err)
		}
		store := SecretStore{Client: client, Namespace: "default", Name: name}
		if _, err := startInNewPod(t, store, invalid, ""); err == nil {
			t.Errorf("%s: started with an invalid file and an empty Secret", name)
		}
		if _, err := startInNewPod(t, store, good, tc.padding+"scrape_configs: [{job_name: saved}]\n"); err != nil {
			t.Fatal(err)
		}
		inUse, err := startInNewPod(t, store, invalid, "scrape_configs: [{job_name: current}]\n")
		if err != nil {
			t.Fatalf("%s: %v", name, err)
		}
		var jobs []string
		for _, job := range inUse.Jobs {
			jobs = append(jobs, job.JobName)
		}
		if fmt.Sprint(jobs) != "[main "+tc.wantPart+"]" || !strings.Contains(inUse.problem, "unsupported field source") {
			t.Errorf("%s: got the jobs %q and the problem %q", name, jobs, inUse.problem)
		}
	}
}

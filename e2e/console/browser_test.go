package console

import (
	"encoding/json"
	"flag"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"testing"
	"time"

	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/utils/clock"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/cache"
	metricsserver "sigs.k8s.io/controller-runtime/pkg/metrics/server"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/console"
	"github.com/metapilot/metapilot/e2e/console/fixture"
	"github.com/metapilot/metapilot/scaler"
	"github.com/metapilot/metapilot/scaler/actuator"
	"github.com/metapilot/metapilot/scaler/sizetable"
	"github.com/metapilot/metapilot/scaler/source"
	"github.com/metapilot/metapilot/scaler/source/oom"
)

var browser = flag.String("browser", "", "shell command that runs the browser tests in console/ui; see make test-console")

// TestBrowser starts the servers for console/ui/test, and describes them in the variable CONSOLE_TEST.
func TestBrowser(t *testing.T) {
	if *browser == "" {
		t.Skip("needs Node.js and Chromium; run make test-console")
	}
	w := newWorld(t)
	must(t, fixture.Create(t.Context(), w, "live.yaml", nil))
	w.startScaler(t)
	adminToken := w.viewer(t, "admin")
	w.apply(t, `{apiVersion: rbac.authorization.k8s.io/v1, kind: ClusterRoleBinding, metadata: {name: test-admin},
		roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: cluster-admin},
		subjects: [{kind: ServiceAccount, namespace: %s, name: admin}]}`, system)
	w.awaitAllowed(t, "admin", "", "tenantclusters")
	region := console.Region{Name: "eu-1", Config: w.Config, SystemNamespace: system, KvassURL: "https://kvass.example.org"}
	settings, err := json.Marshal(map[string]string{
		"local": local(t, region).URL, "localToken": localToken,
		"shared": w.shared(t, nil).URL, "viewerToken": w.viewer(t, "viewer", "viewer"),
		"apiServer": w.Config.Host, "adminToken": adminToken, "password": password,
	})
	must(t, err)
	ca := filepath.Join(t.TempDir(), "ca.crt")
	must(t, os.WriteFile(ca, w.Config.CAData, 0o600))
	cmd := exec.CommandContext(t.Context(), "sh", "-c", *browser)
	cmd.Dir, cmd.Stdout, cmd.Stderr = "../../console/ui", os.Stdout, os.Stderr
	cmd.Env = append(os.Environ(), fmt.Sprintf("CONSOLE_TEST=%s", settings), "NODE_EXTRA_CA_CERTS="+ca)
	must(t, cmd.Run())
}

// startScaler runs the real cluster-scaler, but only for the ClusterScaler of live.yaml.
func (w *world) startScaler(t *testing.T) {
	cached := scaler.Cached()
	cached.ByObject[&v1alpha1.ClusterScaler{}] = cache.ByObject{Label: labels.Set{"reconciled": "true"}.AsSelector()}
	m, err := ctrl.NewManager(w.Config, ctrl.Options{
		Scheme: w.Client.Scheme(), Cache: cached, Metrics: metricsserver.Options{BindAddress: "0"},
	})
	must(t, err)
	r := &scaler.Reconciler{
		Client: m.GetClient(), Live: m.GetAPIReader(), Recorder: m.GetEventRecorder(actuator.Owner), Clock: clock.RealClock{},
		Sources: []source.Source{oom.Source{}}, Budget: scaler.Budget{Moves: 5, Within: time.Minute}, Workers: 1, Records: 1000,
	}
	r.Sizes, err = sizetable.Default()
	must(t, err)
	must(t, r.SetupWithManager(m))
	go func() { _ = m.Start(t.Context()) }() // If it fails, no record appears.
}

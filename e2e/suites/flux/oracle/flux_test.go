package oracle

import (
	"encoding/json"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/metapilot/metapilot/e2e/metacluster/component"
	"github.com/metapilot/metapilot/internal/testing/testenv"
)

// flux is a hub with Flux's controllers, and a spoke that they reach through a kubeconfig.
type flux struct {
	hub, spoke      client.Client
	spokeKubeconfig string
	artifacts, url  string // A folder, and where it is served.
}

func startFlux(t *testing.T) *flux {
	store, err := component.NewStore()
	must(t, err)
	module := filepath.Join(store.Source, component.Flux)
	sourceVersion := run(t, module, "go", "list", "-m", "-f", "{{.Version}}", "github.com/fluxcd/source-controller/api")
	crds := []string{"../../../../internal/manifest/kinds/metapilot.io_tenantclusters.yaml", crdsOf(t, module, "source-controller", sourceVersion)}
	var programs []string
	for _, name := range []string{component.KustomizeController, component.HelmController} {
		c, err := component.Find(name, "")
		must(t, err)
		built, err := store.Build(t.Context(), c, filepath.Join(t.TempDir(), "build.log"))
		must(t, err)
		programs, crds = append(programs, built.Path(name)), append(crds, crdsOf(t, module, name, c.Version))
	}
	hub := testenv.Start(t, testenv.Options{CRDs: crds, ControllerManager: true})
	spoke := testenv.Start(t, testenv.Options{CRDs: crds[:1]})
	f := &flux{spokeKubeconfig: string(spoke.KubeConfig), artifacts: t.TempDir()}
	f.hub, err = client.New(hub.Config, client.Options{})
	must(t, err)
	f.spoke, err = client.New(spoke.Config, client.Options{})
	must(t, err)
	server := httptest.NewServer(http.FileServer(http.Dir(f.artifacts)))
	t.Cleanup(server.Close)
	f.url = server.URL
	for _, program := range programs {
		startController(t, program, hub.KubeConfig)
	}
	return f
}

func crdsOf(t *testing.T, module, name, version string) string {
	var downloaded struct{ Dir string }
	must(t, json.Unmarshal([]byte(run(t, module, "go", "mod", "download", "-json", "github.com/fluxcd/"+name+"@"+version)), &downloaded))
	return filepath.Join(downloaded.Dir, "config", "crd", "bases")
}

func startController(t *testing.T, program string, kubeconfig []byte) {
	home := t.TempDir()
	must(t, os.WriteFile(filepath.Join(home, "kubeconfig"), kubeconfig, 0o600))
	var log strings.Builder
	cmd := exec.CommandContext(t.Context(), program, "--metrics-addr=0", "--health-addr=0", "--concurrent=8", "--log-level=error")
	cmd.Env = []string{"HOME=" + home, "TMPDIR=" + home, "KUBECONFIG=" + filepath.Join(home, "kubeconfig"), "RUNTIME_NAMESPACE=default"}
	cmd.Stderr, cmd.SysProcAttr = &log, &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}
	must(t, cmd.Start())
	t.Cleanup(func() {
		if cmd.Wait(); cmd.ProcessState.Exited() {
			t.Errorf("%s has exited: %s", filepath.Base(program), &log)
		}
	})
}

func run(t testing.TB, folder, program string, args ...string) string {
	t.Helper()
	var stderr strings.Builder
	cmd := exec.CommandContext(t.Context(), program, args...)
	cmd.Dir, cmd.Stderr = folder, &stderr
	out, err := cmd.Output()
	if err != nil {
		t.Fatalf("%s %v: %v: %s", program, args, err, &stderr)
	}
	return strings.TrimSpace(string(out))
}

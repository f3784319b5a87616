// Package release tests what users get: the images, charts and CLI of a release, and a CLI from go install. It runs
// the commands of docs/getting-started/install.md and docs/tutorial.md outside the checkout.
package release

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"testing"
	"time"

	"sigs.k8s.io/yaml"

	"github.com/metapilot/metapilot/e2e/metacluster/component"
	"github.com/metapilot/metapilot/e2e/metacluster/install"
	"github.com/metapilot/metapilot/e2e/metacluster/progress"
	"github.com/metapilot/metapilot/e2e/scenario"
	"github.com/metapilot/metapilot/e2e/scenario/installpage"
)

func TestMain(m *testing.M) { scenario.Main(m) }

const version = "0.99.0-e2e"

// This test replaces the cluster's installation and restores it at its end, so nothing else may run meanwhile.
func TestPackagedReleaseRescuesAWorkload(t *testing.T) {
	server := startRegistry(t)
	registry := server.Listener.Addr().String() + "/metapilot"
	dist := t.TempDir()
	build := installpage.Read(t, "", nil)
	build.Dir = checkout(t)
	build.Env = append(os.Environ(), "registry="+registry, "version="+version, "PLATFORMS=linux/"+runtime.GOARCH)
	build.Run(t, "Images", "make")
	build.Env = append(build.Env, "ARGS=--out "+dist)
	build.Run(t, "Release")

	s := scenario.NewOwn(t)
	serveInNodes(s, server)
	// The nodes cannot reach registry.k8s.io, so the default images would break tenants that the cluster already has.
	tenantImages := install.Values(s.Cluster.Images)["masterOperator"].(map[string]any)["tenantImages"]
	helm := helmWithValues(s, newHelm(s), map[string]any{"masterOperator": map[string]any{"tenantImages": tenantImages}})
	page := installpage.Read(t, s.Cluster.Kubeconfig(), map[string]string{
		"helm": helm, "kubectl": filepath.Join(s.Cluster.Tools, "kubectl"),
	})
	page.Dir, page.Env = dist, append(page.Env, "version="+version, "platform=linux_"+runtime.GOARCH)
	t.Cleanup(func() { restoreInstallation(s) })
	page.Run(t, "Upgrade, roll back, uninstall", "helm uninstall")
	s.Kubectl("delete", "namespace", install.Namespace)
	page.Run(t, "Install from a release")

	images := s.Kubectl("--namespace", install.Namespace, "get", "pods", "-o", "jsonpath={.items[*].status.containerStatuses[*].image}")
	for _, program := range []string{component.MasterOperator, component.WorkloadRecommender, component.ClusterScaler} {
		if want := registry + "/" + program + ":" + version; !slices.Contains(strings.Fields(images), want) {
			t.Errorf("no pod runs %s, only: %s", want, images)
		}
	}
	metapilot := cli(filepath.Join(dist, "metapilot"))
	metapilot.expect(s, "metapilot version "+version, "--version")
	rescueAndExplain(s, metapilot)
	run(t, dist, "tar", "-xzf", "fleet_"+version+".tar.gz")
	metapilot.expect(s, registry+"/cluster-scaler:"+version, "gitops", "--repository", "fleet", "render")
}

func checkout(t *testing.T) string {
	t.Helper()
	dir, err := component.Checkout()
	if err != nil {
		t.Fatal(err)
	}
	return dir
}

func newHelm(s *scenario.Scenario) install.Helm {
	s.Helper()
	helm, err := install.NewHelm(s.Context(), s.Cluster, progress.New(os.Stderr))
	if err != nil {
		s.Fatal(err)
	}
	return helm
}

// helmWithValues returns a wrapper of Helm that adds values when it installs the metapilot chart.
func helmWithValues(s *scenario.Scenario, helm install.Helm, extra map[string]any) string {
	s.Helper()
	values, err := yaml.Marshal(extra)
	if err != nil {
		s.Fatal(err)
	}
	wrapper := filepath.Join(s.TempDir(), "helm")
	script := fmt.Sprintf("#!/bin/sh\n[ \"$1 $2\" = 'install metapilot' ] || exec %[1]q \"$@\"\n"+
		"exec %[1]q \"$@\" --values - <<'VALUES'\n%[2]sVALUES\n", helm.Program, values)
	if err := os.WriteFile(wrapper, []byte(script), 0o755); err != nil {
		s.Fatal(err)
	}
	return wrapper
}

func restoreInstallation(s *scenario.Scenario) {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(s.Context()), 15*time.Minute)
	defer cancel()
	if err := install.Run(ctx, s.Cluster, progress.New(os.Stderr)); err != nil {
		s.Errorf("restoring the normal installation: %v", err)
	}
}

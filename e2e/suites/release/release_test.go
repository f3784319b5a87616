// Package release tests what users get: the images, charts and CLI of a release, and a CLI from go install. It runs
// the commands of docs/getting-started/install.md outside the checkout.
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
	page := installpage.Read(t, s.Cluster.Kubeconfig(), map[string]string{
		"helm": helmWithLocalTenantImages(s), "kubectl": filepath.Join(s.Cluster.Tools, "kubectl"),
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

// The CLI is built from the checkout's last commit, and uses the cluster's normal installation.
func TestCLIFromAGitURLExplainsARescue(t *testing.T) {
	dir := t.TempDir()
	repository := filepath.Join(dir, "metapilot.git")
	run(t, dir, "git", "clone", "--quiet", "--bare", checkout(t), repository)
	run(t, repository, "git", "tag", "--no-sign", "v"+version, "HEAD")

	// A private module cache keeps the test's tag out of the user's, which serves the dependencies as a proxy.
	goEnv := func(name string) string { return strings.TrimSpace(run(t, dir, "go", "env", name)) }
	page := installpage.Read(t, "", nil)
	page.Env = append(os.Environ(), "repository=file://"+repository, "revision=v"+version, "GOBIN="+dir,
		"GOMODCACHE="+filepath.Join(dir, "modules"), "GOFLAGS=-modcacherw "+goEnv("GOFLAGS"), "GOSUMDB=off",
		"GOPROXY=file://"+goEnv("GOMODCACHE")+"/cache/download,"+goEnv("GOPROXY"))
	page.Run(t, "The CLI from a Git URL")

	s := scenario.New(t)
	metapilot := cli(filepath.Join(dir, "metapilot"))
	metapilot.expect(s, "metapilot version v"+version, "--version")
	rescueAndExplain(s, metapilot)
}

func checkout(t *testing.T) string {
	t.Helper()
	dir, err := component.Checkout()
	if err != nil {
		t.Fatal(err)
	}
	return dir
}

// helmWithLocalTenantImages wraps Helm to set one value: the images of tenants. The nodes cannot reach
// registry.k8s.io, so the default would break tenants that the cluster already has.
func helmWithLocalTenantImages(s *scenario.Scenario) string {
	s.Helper()
	helm, err := install.NewHelm(s.Context(), s.Cluster, progress.New(os.Stderr))
	if err != nil {
		s.Fatal(err)
	}
	images := install.Values(s.Cluster.Images)["masterOperator"].(map[string]any)["tenantImages"]
	values, err := yaml.Marshal(map[string]any{"masterOperator": map[string]any{"tenantImages": images}})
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

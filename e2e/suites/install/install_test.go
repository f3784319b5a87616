// Package install is about installing Metapilot as docs/getting-started/install.md says, on a cluster that has tenants already.
package install

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"helm.sh/helm/v4/pkg/chart/common/util"
	"sigs.k8s.io/yaml"

	"github.com/metapilot/metapilot/e2e/charts"
	"github.com/metapilot/metapilot/e2e/metacluster/component"
	"github.com/metapilot/metapilot/e2e/metacluster/install"
	"github.com/metapilot/metapilot/e2e/metacluster/progress"
	"github.com/metapilot/metapilot/e2e/scenario"
	"github.com/metapilot/metapilot/e2e/scenario/hosted"
	"github.com/metapilot/metapilot/e2e/scenario/installpage"
)

func TestMain(m *testing.M) { scenario.Main(m) }

const upgrading = "Upgrade, roll back, uninstall"

// A tenant serves all the time while Metapilot is uninstalled, installed, upgraded to another program, taken back, uninstalled and installed again: none of its
// pods is made anew, and none of its containers restarts.
func TestInstallPageLeavesTenantsAlone(t *testing.T) {
	s := scenario.NewOwn(t)
	tenant := hosted.New(s, "kept", "")
	tenant.CreateMarker("probe")
	before, prober := pods(tenant), hosted.Probe(tenant)
	untouched := func(after string) {
		t.Helper()
		if now := pods(tenant); now != before {
			t.Fatalf("%s, pods of the tenant were\n%s\nand are\n%s", after, before, now)
		}
	}
	t.Cleanup(func() {
		reinstall(t, s)
		removeFirst(s)
	})

	r := progress.New(os.Stderr)
	helm, err := install.NewHelm(t.Context(), s.Cluster, r)
	if err != nil {
		t.Fatal(err)
	}
	if err := install.Load(t.Context(), s.Cluster, r); err != nil {
		t.Fatal(err)
	}
	images := s.Cluster.Images
	p := readPage(t, s.Cluster.Kubeconfig(), map[string]string{"helm": helm.Program, "kubectl": filepath.Join(s.Cluster.Tools, "kubectl")})
	setValues(t, p, "0.3.0", install.Values(images))
	p.Run(t, upgrading, "helm uninstall")
	s.Kubectl("delete", "namespace", install.Namespace)
	untouched("uninstalled")

	p.Run(t, "Install from a checkout")
	p.Run(t, "The first tenant")
	s.Eventually("the page's first tenant is Ready", hosted.ReadyTimeout, func(ctx context.Context) (bool, string) {
		out, err := s.TryKubectl(ctx, "--namespace", "default", "get", "tenantcluster", "first", "-o", `jsonpath={.status.conditions[?(@.type=="Ready")].status}`)
		return err == nil && out == "True", fmt.Sprint(out, err)
	})
	awaitOperator(s, images[component.MasterOperator])
	untouched("installed")

	other := otherOperator(t, s)
	values := install.Values(images)
	values["masterOperator"].(map[string]any)["image"] = other
	setValues(t, p, "0.1.1+other", values)                                                             // a version as Flux makes them
	s.Kubectl("--namespace", install.Namespace, "scale", "deployment/master-operator", "--replicas=2") // as people do at night
	p.Run(t, upgrading, "helm upgrade")
	awaitOperator(s, other)
	untouched("upgraded")

	p.Run(t, upgrading, "helm rollback")
	awaitOperator(s, images[component.MasterOperator])
	untouched("taken back")

	p.Run(t, upgrading, "helm uninstall")
	s.Eventually("no program of Metapilot runs", time.Minute, func(ctx context.Context) (bool, string) {
		out, err := s.TryKubectl(ctx, "--namespace", install.Namespace, "get", "pods", "-o", "name")
		return err == nil && out == "", fmt.Sprint(out, err)
	})
	untouched("uninstalled again")
	reinstall(t, s)
	tenant.AwaitReady()
	untouched("installed again")
	prober.MustHaveSeenNoFailure(500)
}

// pods are the tenant's, each with how often its containers have restarted.
func pods(tc *hosted.Tenant) string {
	tc.Helper()
	return tc.Kubectl("--namespace", tc.Home, "get", "pods", "--sort-by=.metadata.name", "-o",
		`jsonpath={range .items[*]}{.metadata.name} {.metadata.uid} restarted {.status.containerStatuses[*].restartCount}{"\n"}{end}`)
}

// readPage returns the page with a copy of the checkout's charts in its directory.
func readPage(t *testing.T, kubeconfig string, programs map[string]string) installpage.Page {
	t.Helper()
	checkout, err := component.Checkout()
	if err != nil {
		t.Fatal(err)
	}
	p := installpage.Read(t, kubeconfig, programs)
	if err := os.CopyFS(filepath.Join(p.Dir, "charts"), os.DirFS(filepath.Join(checkout, "charts"))); err != nil {
		t.Fatal(err)
	}
	p.Env = append(p.Env, "registry=registry.example.org/metapilot", "version=0.3.0")
	return p
}

// setValues makes values the defaults of the page's chart, which becomes another version. The images of this cluster are in no registry.
func setValues(t *testing.T, p installpage.Page, version string, values map[string]any) {
	t.Helper()
	c, err := charts.Load(charts.Metapilot)
	if err != nil {
		t.Fatal(err)
	}
	merged, err := util.CoalesceValues(c, values)
	if err != nil {
		t.Fatal(err)
	}
	c.Metadata.Version, c.Metadata.AppVersion = version, version
	for name, content := range map[string]any{"Chart.yaml": c.Metadata, "values.yaml": merged} {
		raw, err := yaml.Marshal(content)
		if err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(filepath.Join(p.Dir, "charts", charts.Metapilot, name), raw, 0o644); err != nil {
			t.Fatal(err)
		}
	}
}

// otherOperator is a master-operator that is not the same program, byte by byte.
func otherOperator(t *testing.T, s *scenario.Scenario) string {
	t.Helper()
	store, err := component.NewStore()
	if err != nil {
		t.Fatal(err)
	}
	c, err := component.Find(component.MasterOperator, "")
	if err != nil {
		t.Fatal(err)
	}
	c.Version, c.Tags = "other", []string{"other"}
	built, err := store.Build(t.Context(), c, filepath.Join(t.TempDir(), "build.log"))
	if err != nil {
		t.Fatal(err)
	}
	if err := s.Cluster.Load(t.Context(), progress.New(os.Stderr), built); err != nil {
		t.Fatal(err)
	}
	return built.ImageRef()
}

// awaitOperator waits until master-operators of the image run, and no others.
func awaitOperator(s *scenario.Scenario, image string) {
	s.Helper()
	s.Eventually("the master-operator is "+image, 2*time.Minute, func(ctx context.Context) (bool, string) {
		out, err := s.TryKubectl(ctx, "--namespace", install.Namespace, "get", "pods", "-l", "app.kubernetes.io/name=master-operator", "-o",
			`jsonpath={range .items[*]}{.spec.containers[0].image} {.status.containerStatuses[0].ready}{"\n"}{end}`)
		return err == nil && out != "" && strings.ReplaceAll(out, image+" true\n", "") == "", fmt.Sprint(out, err)
	})
}

// reinstall gives other scenarios what they expect.
func reinstall(t *testing.T, s *scenario.Scenario) {
	t.Helper()
	ctx, cancel := context.WithTimeout(context.WithoutCancel(t.Context()), 5*time.Minute)
	defer cancel()
	if err := install.Run(ctx, s.Cluster, progress.New(os.Stderr)); err != nil {
		t.Error(err)
	}
}

func removeFirst(s *scenario.Scenario) {
	s.Helper()
	ctx, cancel := context.WithTimeout(context.WithoutCancel(s.Context()), 2*time.Minute)
	defer cancel()
	if _, err := s.TryKubectl(ctx, "--namespace", "default", "delete", "clusterscaler,tenantcluster", "first", "--ignore-not-found"); err != nil {
		s.Error(err)
	}
}

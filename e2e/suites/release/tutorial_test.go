package release

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"testing"
	"time"

	"github.com/metapilot/metapilot/e2e/charts"
	"github.com/metapilot/metapilot/e2e/metacluster/install"
	"github.com/metapilot/metapilot/e2e/scenario"
	"github.com/metapilot/metapilot/e2e/scenario/installpage"
)

// replaceAPIServer uses one kubeconfig of metapilot connect before and after the tenant's only API server is deleted.
const replaceAPIServer = `meta=$KUBECONFIG metapilot connect demo -- bash -ec '
kubectl get namespace default
kubectl --kubeconfig "$meta" delete pods --all-namespaces --grace-period=1 \
  --selector metapilot.io/tenant=demo,metapilot.io/fleet=default,metapilot.io/component=kube-apiserver | grep deleted
until kubectl get configmap greeting; do test $SECONDS -lt 180; sleep 1; done'
`

// TestTutorial follows the tutorial with packaged charts and a CLI from a Git URL, and saves the output of each block
// in bin/tutorial. It replaces the cluster's installation meanwhile, and uses that installation's images.
func TestTutorial(t *testing.T) {
	s := scenario.NewOwn(t)
	helm := newHelm(s)
	values, err := helm.Values(t.Context(), install.Namespace, charts.Metapilot)
	if err != nil {
		t.Fatal(err)
	}
	page := installpage.ReadPage(t, "docs/tutorial.md", s.Cluster.Kubeconfig(), map[string]string{
		"helm": helmWithValues(s, helm, values), "kubectl": filepath.Join(s.Cluster.Tools, "kubectl"), "metapilot": cliFromGitURL(t),
	})
	page.Env = append(page.Env, "version="+version)
	run(t, checkout(t), "make", "release", "REGISTRY=localhost/metapilot", "VERSION="+version,
		"PLATFORMS=linux/"+runtime.GOARCH, "ARGS=--out "+page.Dir)

	t.Cleanup(func() {
		restoreInstallation(s)
		removeDemo(s)
	})
	page.Exec(t, "helm uninstall metapilot --namespace "+install.Namespace+"\nkubectl delete namespace "+install.Namespace+"\n")

	start := time.Now()
	followStep(t, page, "1. Install Metapilot", "STATUS: deployed")
	followStep(t, page, "2. Create a tenant", "etcd-0", "512Mi")
	followStep(t, page, "3. Connect to it", "kube-system", "configmap/greeting created")
	followStep(t, page, "4. Cause an OOM kill", "OOM-killed", "serves requests with the new limit")
	followStep(t, page, "5. See what happened", "OOM-killed", "Last change:", "hello")
	t.Run("connect outlasts the API server", func(t *testing.T) { page.Exec(t, replaceAPIServer) })
	followStep(t, page, "6. Clean up", `"metapilot" uninstalled`)
	t.Logf("the tutorial took %s", time.Since(start).Round(time.Second))
}

// followStep runs the blocks below a heading, which together must print the given texts.
func followStep(t *testing.T, page installpage.Page, heading string, want ...string) {
	t.Helper()
	dir := filepath.Join(checkout(t), "bin", "tutorial")
	if err := os.MkdirAll(dir, 0o755); err != nil {
		t.Fatal(err)
	}
	step, _, _ := strings.Cut(heading, ".")
	var printed strings.Builder
	for i, block := range page.Blocks(t, heading) {
		out := page.Exec(t, block)
		printed.WriteString(out)
		if err := os.WriteFile(filepath.Join(dir, fmt.Sprintf("%s-%d.txt", step, i+1)), []byte(out), 0o644); err != nil {
			t.Error(err)
		}
	}
	for _, text := range want {
		if !strings.Contains(printed.String(), text) {
			t.Errorf("%s: no command printed %q", heading, text)
		}
	}
}

// cliFromGitURL installs the CLI from the checkout's last commit as the install page says, and returns its path.
func cliFromGitURL(t *testing.T) string {
	t.Helper()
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

	metapilot := filepath.Join(dir, "metapilot")
	if got := run(t, dir, metapilot, "--version"); !strings.Contains(got, "metapilot version v"+version) {
		t.Errorf("the CLI does not report the version of its tag: %s", got)
	}
	return metapilot
}

// removeDemo logs and deletes what a failed run has left.
func removeDemo(s *scenario.Scenario) {
	if !s.Failed() {
		return
	}
	ctx, cancel := context.WithTimeout(context.WithoutCancel(s.Context()), 3*time.Minute)
	defer cancel()
	s.Log(s.TryKubectl(ctx, "--namespace", "default", "get", "tenantclusters,clusterscalers,scalingrecords", "-o", "yaml"))
	s.Log(s.TryKubectl(ctx, "--namespace", "default", "delete", "clusterscaler,tenantcluster", "demo", "--ignore-not-found"))
}

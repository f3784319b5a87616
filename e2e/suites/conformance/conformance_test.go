// Package conformance runs the api-machinery and auth conformance tests of upstream's e2e.test against a tenant.
package conformance

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/metapilot/metapilot/e2e/bench"
	"github.com/metapilot/metapilot/e2e/metacluster/component"
	"github.com/metapilot/metapilot/e2e/scenario"
	"github.com/metapilot/metapilot/e2e/scenario/hosted"
	"github.com/metapilot/metapilot/e2e/scenario/joined"
)

func TestMain(m *testing.M) { scenario.Main(m) }

const focus = `\[sig-(api-machinery|auth)\].*\[Conformance\]`

func TestConformance(t *testing.T) {
	run(joined.New(scenario.NewOwn(t), component.SelectedVersion(), "  encryption: {}\n"), "conformance")
}

func TestConformanceThroughGateways(t *testing.T) {
	c := joined.New(scenario.NewOwn(t), component.SelectedVersion(), "  encryption: {}\n  apiGateway: {}\n")
	c.Kubectl("patch", "etcdcluster", c.Name, "--type=merge", "-p", `{"spec":{"gateway":{}}}`)
	c.Eventually("every API server uses both gateways", hosted.ReadyTimeout, func(ctx context.Context) (bool, string) {
		pods := c.Pods(ctx, "kube-apiserver")
		for _, pod := range pods {
			spec, _ := json.Marshal(pod.Spec)
			if !strings.Contains(string(spec), `"name":"api-gateway"`) || !strings.Contains(string(spec), "https://etcd-gateway.") {
				return false, pod.Name + " does not"
			}
		}
		return len(pods) > 0, "no pods"
	})
	c.AwaitReady()
	run(c, "conformance-gateways")
}

func run(c *joined.Cluster, name string) {
	tests := filepath.Join(c.TempDir(), "e2e.test") // Ginkgo knows a compiled suite by this suffix.
	if err := os.Symlink(c.Build(component.Conformance, "").Path(component.Conformance), tests); err != nil {
		c.Fatal(err)
	}
	loadImages(c, tests)
	avoidPulls(c)
	checkout, err := component.Checkout()
	if err != nil {
		c.Fatal(err)
	}
	artifacts := filepath.Join(checkout, "e2e", "artifacts", name)
	if err := os.MkdirAll(artifacts, 0o755); err != nil {
		c.Fatal(err)
	}
	log, err := os.Create(filepath.Join(artifacts, "e2e.log"))
	if err != nil {
		c.Fatal(err)
	}
	defer log.Close()
	cmd := exec.CommandContext(c.Context(), c.Build(component.Ginkgo, "").Path(component.Ginkgo),
		"--procs=5", "--no-color", "--timeout=40m", "--focus="+cmp.Or(os.Getenv("FOCUS"), focus),
		"--output-dir="+artifacts, "--json-report=report.json", tests, "--",
		"--provider=skeleton", "--kubeconfig="+c.KubeconfigFile(), "--kubectl-path="+filepath.Join(c.Cluster.Tools, "kubectl"))
	cmd.Stdout, cmd.Stderr, cmd.Env = log, log, append(os.Environ(), "HOME="+c.TempDir())
	if err := cmd.Run(); err != nil {
		c.Errorf("e2e.test: %v; see %s", err, log.Name())
	}
	rows := count(c.T, filepath.Join(artifacts, "report.json"))
	if err := bench.Write(c.Output(), filepath.Join(checkout, "bench"), name, rows); err != nil {
		c.Fatal(err)
	}
}

// loadImages gives the worker each image that the tests use, under the names that they ask for.
func loadImages(c *joined.Cluster, tests string) {
	listed, err := exec.CommandContext(c.Context(), tests, "--list-images").Output()
	if err != nil {
		c.Fatal(err)
	}
	for _, name := range []string{
		component.Pause, component.Etcd, component.Agnhost, component.Busybox, component.Nginx, component.SampleAPIServer,
	} {
		var names []string
		for image := range strings.FieldsSeq(string(listed)) {
			if strings.HasPrefix(image, "registry.k8s.io/") && strings.HasPrefix(path.Base(image), name+":") {
				names = append(names, image)
			}
		}
		if err := c.Worker.Load(c.Context(), c.Build(name, ""), names...); err != nil {
			c.Fatal(err)
		}
	}
}

// localImages is for the tests of pod certificates, whose pods always pull. The worker reaches no registry.
const localImages = `
apiVersion: admissionregistration.k8s.io/v1
kind: MutatingAdmissionPolicy
metadata: {name: local-images}
spec:
  reinvocationPolicy: Never
  matchConstraints:
    namespaceSelector: {matchLabels: {e2e-framework: projected-podcertificate}}
    resourceRules: [{apiGroups: [""], apiVersions: [v1], operations: [CREATE], resources: [pods]}]
  mutations:
  - patchType: JSONPatch
    jsonPatch: {expression: '[JSONPatch{op: "add", path: "/spec/containers/0/imagePullPolicy", value: "IfNotPresent"}]'}
---
apiVersion: admissionregistration.k8s.io/v1
kind: MutatingAdmissionPolicyBinding
metadata: {name: local-images}
spec: {policyName: local-images}
`

func avoidPulls(c *joined.Cluster) {
	file := filepath.Join(c.TempDir(), "policy.yaml")
	if err := os.WriteFile(file, []byte(localImages), 0o600); err != nil {
		c.Fatal(err)
	}
	if out, err := c.Inside(c.Context(), "apply", "--filename", file); err != nil {
		c.Fatal(err, out)
	}
}

// count reads Ginkgo's report, and explains each test that did not pass.
func count(t *testing.T, report string) []bench.Row {
	var suites []struct {
		SpecReports []struct {
			ContainerHierarchyTexts           []string
			LeafNodeText, LeafNodeType, State string
			Failure                           struct{ Message string }
		}
	}
	raw, err := os.ReadFile(report)
	if err == nil {
		err = json.Unmarshal(raw, &suites)
	}
	if err != nil {
		t.Fatal(err)
	}
	var passed, skipped, failed float64
	inFocus := regexp.MustCompile(focus)
	for _, spec := range suites[0].SpecReports {
		name := strings.Join(append(spec.ContainerHierarchyTexts, spec.LeafNodeText), " ")
		switch {
		case spec.LeafNodeType != "It" || !inFocus.MatchString(name):
		case spec.State == "passed":
			passed++
		case spec.State == "skipped":
			skipped++
			t.Logf("skipped: %s: %s", name, cmp.Or(spec.Failure.Message, "not selected, or the run ended early"))
		default:
			failed++
			t.Errorf("%s: %s: %.600s", spec.State, name, spec.Failure.Message)
		}
	}
	if passed == 0 {
		t.Error("no test passed")
	}
	how := fmt.Sprintf("e2e.test %s, focus %s", component.SelectedVersion(), focus)
	return []bench.Row{
		bench.AtMost("conformance_failed", "tests", failed, 0, how),
		bench.Plain("conformance_passed", "tests", passed, how), bench.Plain("conformance_skipped", "tests", skipped, how),
	}
}

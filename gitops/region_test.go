package gitops

import (
	"strings"
	"testing"
	"testing/fstest"
	"time"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apiserver/pkg/cel/environment"

	"github.com/metapilot/metapilot/gitops/internal/build"
	"github.com/metapilot/metapilot/gitops/internal/flux"
)

// TestNewRegion: the regions of the example are what init-region writes, but for their tenants.
func TestNewRegion(t *testing.T) {
	tree := example(t)
	n := &NewRegion{Name: "us-1", Environment: "staging", Cells: []NewCell{{Product: "general", Version: "1.35"}}}
	if _, _, err := n.File(tree); err == nil || !strings.Contains(err.Error(), "region us-1 already exists") {
		t.Errorf("it is written over: %v", err)
	}
	want := string(tree["regions/us-1/region.yaml"].Data)
	delete(tree, "regions/us-1/region.yaml")
	name, text, err := n.File(tree)
	if err != nil {
		t.Fatal(err)
	}
	if got := strings.Replace(string(text), "first: {}", "try: {}", 1); name != "regions/us-1/region.yaml" || got != want {
		t.Errorf("%s is\n%s\nand the example has\n%s", name, got, want)
	}
	tree[name] = &fstest.MapFile{Data: text}
	if f := render(t, tree); f.Err() != nil {
		t.Error(f.Err())
	}
}

func TestNewRegionRefused(t *testing.T) {
	for name, n := range map[string]NewRegion{
		`region "EU 1": a lowercase RFC 1123 label`: {Name: "EU 1", Cells: make([]NewCell, 1)},
		"a region needs at least one product":       {Name: "ap-1"},
	} {
		if _, _, err := n.File(example(t)); err == nil || !strings.Contains(err.Error(), name) {
			t.Errorf("got %v, not %s", err, name)
		}
	}
}

// TestUsageIsWaitedForOnce: a region begins when its scalers know usage, and is upgraded also while nobody can tell it.
func TestUsageIsWaitedForOnce(t *testing.T) {
	created := time.Date(2026, 12, 1, 9, 0, 0, 0, time.UTC)
	for _, c := range []struct {
		name, known string
		since       time.Duration
		healthy     bool
	}{
		{"new, and the metrics API has not told yet", "False", 20 * time.Second, false},
		{"new, and it has", "True", time.Minute, true},
		{"the metrics API went away later", "False", 72 * time.Hour, true},
	} {
		object := map[string]any{
			"metadata": map[string]any{"creationTimestamp": created.Format(time.RFC3339)},
			"status": map[string]any{"conditions": []any{
				map[string]any{"type": "Ready", "status": "True", "lastTransitionTime": created.Format(time.RFC3339)},
				map[string]any{"type": "UsageKnown", "status": c.known, "lastTransitionTime": created.Add(c.since).Format(time.RFC3339)},
			}},
		}
		if healthy := evaluated(t, healthOf(t, "us-1-general", "ClusterScaler", "current"), object); healthy != c.healthy {
			t.Errorf("%s: it is healthy: %v", c.name, healthy)
		}
	}
}

// TestFailedReleasesAreTriedAgain: what a release waits for may come back later. One that has worked goes back to that, and a bad commit does not restart tenants over and over.
func TestFailedReleasesAreTriedAgain(t *testing.T) {
	for _, c := range render(t, example(t)).Cells {
		for _, o := range c.Objects {
			if !build.IsRelease(&build.Object{Unstructured: o}) {
				continue
			}
			hr, err := flux.DecodeRelease(build.Object{Unstructured: o})
			if err != nil {
				t.Fatal(err)
			}
			install, upgrade := hr.GetInstall(), hr.GetUpgrade()
			hr.Status.InstallFailures, hr.Status.UpgradeFailures = 100, 1
			if install.GetRetry(false) == nil && install.GetRemediation().RetriesExhausted(hr) {
				t.Errorf("%s gives up to be installed", hr.Name)
			}
			if upgrade.GetRetry(false) != nil {
				continue
			}
			if r := upgrade.GetRemediation(); r.RetriesExhausted(hr) || !r.MustRemediateLastFailure() {
				t.Errorf("%s gives up after one failed upgrade, or does not go back", hr.Name)
			}
			if hr.Status.UpgradeFailures = 2; !upgrade.GetRemediation().RetriesExhausted(hr) {
				t.Errorf("%s is upgraded to a bad commit over and over", hr.Name)
			}
		}
	}
}

// Flux waits while a tenant's observedGeneration is behind, and its default timeout of five minutes ends in a rollback.
func TestReleasesThatRollBackWaitForARollout(t *testing.T) {
	checked := 0
	for _, c := range render(t, example(t)).Cells {
		for _, o := range c.Objects {
			if checks, _, _ := unstructured.NestedSlice(o.Object, "spec", "healthCheckExprs"); len(checks) == 0 {
				continue
			}
			checked++
			timeout, _, _ := unstructured.NestedString(o.Object, "spec", "timeout")
			if d, err := time.ParseDuration(timeout); err != nil || d < 30*time.Minute {
				t.Errorf("%s has the timeout %q, want at least 30m", o.GetName(), timeout)
			}
		}
	}
	if checked == 0 {
		t.Error("no release has health checks")
	}
}

// healthOf objects of a kind, as a HelmRelease of the example tells Flux.
func healthOf(t *testing.T, release, kind, state string) string {
	t.Helper()
	for _, c := range render(t, example(t)).Cells {
		for _, o := range c.Objects {
			checks, _, _ := unstructured.NestedSlice(o.Object, "spec", "healthCheckExprs")
			for _, check := range checks {
				if m := check.(map[string]any); o.GetName() == release && m["kind"] == kind {
					return m[state].(string)
				}
			}
		}
	}
	t.Fatalf("HelmRelease %s does not say when a %s is healthy", release, kind)
	return ""
}

func evaluated(t *testing.T, expression string, object map[string]any) bool {
	t.Helper()
	env := environment.MustBaseEnvSet(environment.DefaultCompatibilityVersion()).StoredExpressionsEnv()
	parsed, issues := env.Parse(expression) // without types, as Flux does
	if issues.Err() != nil {
		t.Fatal(issues.Err())
	}
	program, err := env.Program(parsed)
	if err != nil {
		t.Fatal(err)
	}
	result, _, err := program.Eval(object)
	if err != nil {
		t.Fatal(err)
	}
	return result.Value().(bool)
}

func TestUnreadyTenantDoesNotRollBackItsCell(t *testing.T) {
	for _, o := range render(t, example(t)).Cells {
		if o.Region == "" {
			continue
		}
		hr, err := flux.DecodeRelease(build.Object{Unstructured: o.Objects[0]})
		if err != nil || hr.GetInstall().GetRetry(false) == nil || hr.GetUpgrade().GetRetry(false) == nil {
			t.Errorf("a failed release of cell %s is remediated instead of retried: %v", o.Name, err)
		}
	}
	healthy := healthOf(t, "us-1-general", "TenantCluster", "current")
	for rollingOut, want := range map[string]bool{"True": false, "False": true} {
		conditions := []any{map[string]any{"type": "Ready", "status": "True"}, map[string]any{"type": "RollingOut", "status": rollingOut}}
		if got := evaluated(t, healthy, map[string]any{"status": map[string]any{"conditions": conditions}}); got != want {
			t.Errorf("a ready tenant with RollingOut=%s is healthy: %v", rollingOut, got)
		}
	}
}

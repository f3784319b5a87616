package scaling

import (
	"strings"
	"testing"
	"time"

	"github.com/cockroachdb/datadriven"
	"sigs.k8s.io/yaml"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/format/render"
	"github.com/metapilot/metapilot/scaler/explain"
	"github.com/metapilot/metapilot/scaler/plan"
	"github.com/metapilot/metapilot/scaler/policy"
)

// TestOutput compares output with the files in testdata/output. The first document of an input is a ClusterScaler, and the
// others are its records, newest first.
func TestOutput(t *testing.T) {
	now := time.Date(2026, 12, 1, 3, 10, 0, 0, time.UTC)
	datadriven.Walk(t, "testdata/output", func(t *testing.T, path string) {
		datadriven.RunTest(t, path, func(t *testing.T, d *datadriven.TestData) string {
			var piped, terminal strings.Builder
			writeOutputOf(t, d, render.NewText(&piped, d.HasArg("wide")), now)
			onTerminal := render.NewText(&terminal, false)
			onTerminal.Terminal = render.DefaultWidth
			writeOutputOf(t, d, onTerminal, now)
			checkWidth(t, d.Pos, terminal.String())
			return piped.String()
		})
	})
}

func writeOutputOf(t *testing.T, d *datadriven.TestData, out *render.Text, now time.Time) {
	switch d.Cmd {
	case "profile":
		var p v1alpha1.WorkloadProfile
		read(t, d, d.Input, &p)
		writeProfile(out, &p, now)
	case "downs":
		writeQueueOf(t, d, out, now)
	case "policy":
		cs, policies := readDocuments[v1alpha1.ScalingPolicy](t, d)
		component := ""
		d.MaybeScanArgs(t, "component", &component)
		writePolicy(out, policy.For(plan.Defaults(), cs, policies), component)
	case "explain":
		cs, records := readDocuments[v1alpha1.ScalingRecord](t, d)
		var minutes int
		d.MaybeScanArgs(t, "silent", &minutes)
		(&explain.Explanation{Scaler: cs, Records: records, Downtime: time.Duration(minutes) * time.Minute, Now: now}).Write(out)
	case "records":
		_, records := readDocuments[v1alpha1.ScalingRecord](t, d)
		out.Table("", recordTable(records, false, now))
	default:
		d.Fatalf(t, "unknown command; use explain, records, profile, policy or downs")
	}
}

// readDocuments reads a ClusterScaler and the objects that follow it.
func readDocuments[T any](t *testing.T, d *datadriven.TestData) (*v1alpha1.ClusterScaler, []T) {
	documents := strings.Split(d.Input, "\n--\n")
	cs, objects := &v1alpha1.ClusterScaler{}, make([]T, len(documents)-1)
	read(t, d, documents[0], cs)
	for i := range objects {
		read(t, d, documents[i+1], &objects[i])
	}
	return cs, objects
}

func read(t *testing.T, d *datadriven.TestData, document string, into any) {
	t.Helper()
	if err := yaml.UnmarshalStrict([]byte(document), into); err != nil {
		d.Fatalf(t, "%v in\n%s", err, document)
	}
}

// A name selects the oldest ClusterScaler of that tenant, and otherwise the ClusterScaler of plain workloads with that name.
func TestScalerPrecedence(t *testing.T) {
	read := func(text string) *v1alpha1.ClusterScaler {
		cs := &v1alpha1.ClusterScaler{}
		must(t, yaml.Unmarshal([]byte(text), cs))
		return cs
	}
	plain := read(`{metadata: {name: demo, creationTimestamp: "2026-01-01T00:00:00Z"}, spec: {workloads: [{kind: Deployment, name: web}]}}`)
	young := read(`{metadata: {name: a, creationTimestamp: "2026-03-01T00:00:00Z"}, spec: {tenantCluster: {name: demo}}}`)
	old := read(`{metadata: {name: b, creationTimestamp: "2026-02-01T00:00:00Z"}, spec: {tenantCluster: {name: demo}}}`)
	inOrder := []*v1alpha1.ClusterScaler{old, young, plain}
	for i, one := range inOrder {
		if explain.TargetName(one) != "demo" {
			t.Errorf("%s is called %s", one.Name, explain.TargetName(one))
		}
		for j, other := range inOrder {
			if i != j && explain.TakesPrecedence(one, other) != (i < j) {
				t.Errorf("%d rather than %d: %t", i, j, i > j)
			}
		}
	}
}

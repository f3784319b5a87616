package charts

import (
	"os"
	"reflect"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/yaml"

	"github.com/metapilot/metapilot/e2e/metacluster/component"
	"github.com/metapilot/metapilot/internal/testing/testenv"
)

// warnings of an API server are mistakes of a chart: of pods that a restricted namespace would refuse, and of what will not be served for long.
type warnings struct{ *testing.T }

func (w warnings) HandleWarningHeader(_ int, _, text string) {
	w.Errorf("the API server warns: %s", text)
}

// tenants of each preset: a TenantCluster is refused for a mistake in any.
const tenants = `
defaults: {spec: {version: v1.36.3}}
tenants: {one: {}, two: {preset: medium}, three: {preset: large, scaler: {mode: {up: DryRun}}},
  s: {preset: S}, m: {preset: M}, l: {preset: L}, xl: {preset: XL, spec: {workers: {}, encryption: {}, networkPolicy: {}}}}
upgradePolicies: {all: {}, slow: {maxConcurrent: 2, canaries: {selector: {matchLabels: {tier: canary}}}}}
policies: {nights: {maintenance: [{schedule: "0 2 * * *", duration: 3h}]}}`

const shardPolicies = `{stage: kvass, kvass: {image: a, networkPolicy: {enabled: true, apiServerCIDRs: [192.0.2.1/32],
  from: [{podSelector: {matchLabels: {app: grafana}}}], egress: [{ports: [{port: 9009}]}]}}}`

// TestAPIServerTakesTheCharts: a real one knows every field, and lets the pods into a restricted namespace.
func TestAPIServerTakesTheCharts(t *testing.T) {
	env := testenv.Start(t, testenv.Options{})
	env.Config.WarningHandler = warnings{t}
	c, err := client.New(env.Config, client.Options{})
	if err != nil {
		t.Fatal(err)
	}
	const namespace = "metapilot-system"
	restricted := map[string]string{"pod-security.kubernetes.io/warn": "restricted"}
	if err := c.Create(t.Context(), &corev1.Namespace{Name: namespace, Labels: restricted}); err != nil {
		t.Fatal(err)
	}
	all, err := os.ReadFile("testdata/values/all.yaml")
	if err != nil {
		t.Fatal(err)
	}
	prometheus, err := os.ReadFile("testdata/values/prometheus.yaml")
	if err != nil {
		t.Fatal(err)
	}
	everything := values(t, string(all))
	delete(everything, "monitoring") // its kinds are the Prometheus operator's
	for _, of := range []struct {
		chart  string
		values map[string]any
	}{
		{Kinds, nil},
		{Metapilot, values(t, "images: {repository: example.org}")},
		{Metapilot, everything},
		{Metapilot, values(t, string(prometheus))},
		{Region, values(t, tenants)},
		{Region, values(t, etcdFleet)},
		{Region, values(t, productionFleet)},
		{Region, values(t, "stage: autopilot")},
		{Region, values(t, "{stage: kvass, kvass: {image: example.org/kvass}}")},
		{Region, values(t, "{stage: kvass, kvass: {image: a, networkPolicy: {enabled: true}}}")},
		{Region, values(t, shardPolicies)},
		{Region, values(t, replicatedShards)},
		{Region, values(t, thanosShards)},
		{Region, values(t, operatorShards)},
		{Metapilot, values(t, operatorLeader)},
		{Metapilot, values(t, queryClients)},
	} {
		made, err := Render(of.chart, namespace, component.DefaultVersion, of.values)
		if err != nil {
			t.Fatal(err)
		}
		for document := range strings.SplitSeq(strings.TrimPrefix(made, "---\n"), "\n---\n") {
			o := &unstructured.Unstructured{}
			if err := yaml.Unmarshal([]byte(document), &o.Object); err != nil {
				t.Fatal(err)
			}
			applyManifest(t, c, o)
		}
	}
}

// applyManifest also checks that an admission policy spells out its defaults. They are in atomic fields, where Argo CD
// can report them as a permanent diff.
func applyManifest(t *testing.T, c client.Client, o *unstructured.Unstructured) {
	t.Helper()
	rendered := o.DeepCopy().Object["spec"]
	if err := c.Apply(t.Context(), client.ApplyConfigurationFromUnstructured(o), client.FieldOwner("helm"), client.ForceOwnership); err != nil {
		t.Errorf("%s %s: %v", o.GetKind(), o.GetName(), err)
	}
	if stored := o.Object["spec"]; strings.Contains(o.GetKind(), "AdmissionPolicy") && !reflect.DeepEqual(rendered, stored) {
		t.Errorf("the API server adds defaults to %s %s:\nrendered: %v\nstored: %v", o.GetKind(), o.GetName(), rendered, stored)
	}
}

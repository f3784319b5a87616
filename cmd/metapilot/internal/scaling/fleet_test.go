package scaling

import (
	"strings"
	"testing"
	"time"
	"unicode/utf8"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	clientgoscheme "k8s.io/client-go/kubernetes/scheme"
	"k8s.io/client-go/rest"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/yaml"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/format/render"
	"github.com/metapilot/metapilot/internal/testing/require"
	"github.com/metapilot/metapilot/internal/testing/testenv"
)

// The queue is read from an API server, with and without the ScalingPolicy CRD.
func TestDownsAreReadFromAPIServer(t *testing.T) {
	env := testenv.Start(t, testenv.Options{CRDs: []string{"../../../../charts/metapilot-crds/templates"}})
	c := connected(t, env.Config)
	var cs v1alpha1.ClusterScaler
	must(t, yaml.Unmarshal([]byte(`{metadata: {name: one, namespace: default}, spec: {}, status: {components: [{name: etcd, size: {requests: {cpu: 200m}},
 turn: {to: {requests: {cpu: 150m}}, saving: {pods: 3, requests: {cpu: 150m}}, risk: 3, since: "2026-11-30T00:00:00Z"}}]}}`), &cs))
	status := cs.Status
	must(t, c.Create(t.Context(), &cs))
	cs.Status = status
	must(t, c.Status().Update(t.Context(), &cs))
	must(t, c.Create(t.Context(), &unstructured.Unstructured{Object: map[string]any{
		"apiVersion": v1alpha1.GroupVersion.String(), "kind": "TenantCluster", "spec": map[string]any{"version": "v1.35.4"},
		"metadata": map[string]any{"name": "one", "namespace": "default", "labels": map[string]any{"stage": "prod"}},
	}}))
	must(t, c.Create(t.Context(), &corev1.Namespace{Name: v1alpha1.SystemNamespace}))
	policy := &v1alpha1.ScalingPolicy{Name: "fleet", Namespace: v1alpha1.SystemNamespace}
	policy.Spec.Fleet = &v1alpha1.FleetPolicy{GroupBy: "stage", Downs: &v1alpha1.FleetBudget{Within: metav1.Duration{Duration: time.Hour}}}
	must(t, c.Create(t.Context(), policy))
	shows(t, c, "prod", "not scheduled", "0 scale-downs per 1h")

	kind := &unstructured.Unstructured{Object: map[string]any{
		"apiVersion": "apiextensions.k8s.io/v1", "kind": "CustomResourceDefinition", "metadata": map[string]any{"name": "scalingpolicies.metapilot.io"},
	}}
	must(t, c.Delete(t.Context(), kind))
	for gone := false; !gone && t.Context().Err() == nil; {
		_, err := connected(t, env.Config).RESTMapper().RESTMapping(v1alpha1.GroupVersion.WithKind("ScalingPolicy").GroupKind())
		gone = err != nil
	}
	shows(t, connected(t, env.Config), "default/one", "CPU request 200m -> 150m", "now")
}

// shows checks that the printed queue contains the words.
func shows(t *testing.T, c client.Client, words ...string) {
	t.Helper()
	f, err := readFleet(t.Context(), c)
	must(t, err)
	var b strings.Builder
	writeQueue(render.NewText(&b, true), f, &queueFilter{limit: 1}, time.Now())
	for _, w := range words {
		if !strings.Contains(b.String(), w) {
			t.Errorf("there is no %q in\n%s", w, b.String())
		}
	}
}

func connected(t *testing.T, config *rest.Config) client.Client {
	t.Helper()
	scheme := runtime.NewScheme()
	must(t, clientgoscheme.AddToScheme(scheme))
	must(t, v1alpha1.AddToScheme(scheme))
	c, err := client.New(config, client.Options{Scheme: scheme})
	must(t, err)
	return c
}

func checkWidth(t *testing.T, name, output string) {
	t.Helper()
	for line := range strings.Lines(output) {
		sentence := strings.HasPrefix(line, "Status:") || strings.HasPrefix(line, "Reason:") // It is wrapped only for a terminal.
		if width := utf8.RuneCountInString(strings.TrimRight(line, "\n")); width > render.DefaultWidth && !sentence {
			t.Errorf("%s: a line has %d columns:\n%s", name, width, line)
		}
	}
}

var must = require.NoError

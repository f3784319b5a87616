package scaler_test

import (
	"encoding/json"
	"fmt"
	"reflect"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/yaml"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/testing/doctest"
	"github.com/metapilot/metapilot/scaler/plan"
	"github.com/metapilot/metapilot/scaler/policy"
)

// refusals checks that every row of the ClusterScaler table in the manual produces its message.
func refusals(t *testing.T, w *world) {
	rows := doctest.ValidationRows(t, "ClusterScaler", 30, "create", "change", "stalled")
	w.tenantOf(t, "demo")
	w.deploymentOf(t, "web", size("50m", "96Mi", "512Mi"))
	w.tenantOf(t, "taken")
	w.scalerOf(t, "taken", "{}")
	<-time.After(1100 * time.Millisecond) // creation timestamps have whole seconds
	for i, row := range rows {
		t.Run(row.Input, func(t *testing.T) { w.refuses(t, fmt.Sprintf("bad-%d", i), row.Input, row.When, row.Message) })
	}
}

func (w *world) refuses(t *testing.T, name, written, when, seen string) {
	o := object("ClusterScaler", name)
	var more map[string]any
	must(t, yaml.Unmarshal([]byte(written), &more))
	var err error
	if when == "change" {
		o.Object["spec"] = map[string]any{"tenantCluster": map[string]any{"name": "demo"}, "mode": map[string]any{"up": "Off"}}
		must(t, w.Create(t.Context(), o))
		defer w.remove(t, o)
		raw, wrong := json.Marshal(more)
		must(t, wrong)
		err = w.Patch(t.Context(), o, client.RawPatch(types.MergePatchType, raw))
	} else {
		overlay(o.Object, more)
		err = w.Create(t.Context(), o)
	}
	switch {
	case when == "stalled":
		must(t, err)
		defer w.remove(t, o)
		w.awaitStalled(t, name, seen)
	case err == nil:
		w.remove(t, o)
		t.Fatal("it was taken")
	case !strings.Contains(err.Error(), seen):
		t.Errorf("the user sees\n%s\nwhich does not say\n%s", err, seen)
	}
}

func overlay(into, more map[string]any) {
	for key, value := range more {
		below, isMap := value.(map[string]any)
		have, hasMap := into[key].(map[string]any)
		if isMap && hasMap {
			overlay(have, below)
		} else {
			into[key] = value
		}
	}
}

// inStep checks the manual's ClusterScaler examples, defaults and guard order against a running controller.
func inStep(t *testing.T, w *world) {
	var full v1alpha1.ClusterScaler
	for _, example := range doctest.Manifests(t, "ClusterScaler") {
		var typed v1alpha1.ClusterScaler
		must(t, yaml.UnmarshalStrict([]byte(example), &typed))
		if typed.Name == "careful" {
			full = typed
		}
		o := &unstructured.Unstructured{}
		must(t, yaml.Unmarshal([]byte(example), &o.Object))
		o.SetNamespace("default")
		o.SetName("example-of-" + o.GetName())
		if err := client.WithFieldValidation(w.Client, "Strict").Create(t.Context(), o); err != nil {
			t.Errorf("an example is rejected: %v\n%s", err, example)
			continue
		}
		w.remove(t, o)
	}
	if reflect.ValueOf(full.Spec.Defaults).IsZero() {
		t.Fatal("the manual has no ClusterScaler named careful that shows the defaults")
	}
	full.Spec.Defaults.Bounds = v1alpha1.Bounds{} // which have no defaults
	said := policy.For(plan.Defaults(), &v1alpha1.ClusterScaler{Spec: v1alpha1.ClusterScalerSpec{Defaults: full.Spec.Defaults}}, nil).Of("etcd").Policy
	if want := plan.Defaults(); !reflect.DeepEqual(said, want) {
		t.Errorf("the example with everything does not show the defaults but\n%+v, want\n%+v", said, want)
	}
	guardsInStep(t, w)
}

// guardsInStep compares the manual's guard table with the guards in a ScalingRecord.
func guardsInStep(t *testing.T, w *world) {
	t.Helper()
	table := doctest.Section(t, "reference/guards.md", "# Guards")
	var said, asked []string
	for _, row := range regexp.MustCompile("(?m)^\\| `([a-z-]+)` \\|").FindAllStringSubmatch(table, -1) {
		said = append(said, row[1])
	}
	for _, g := range w.awaitRecord(t, "killed", "Up", 1).Spec.Guards {
		asked = append(asked, g.Guard)
	}
	if !slices.Equal(said, asked) {
		t.Errorf("the page tells of the guards\n%q, and a record of\n%q", said, asked)
	}
}

// What the API server takes and no program can read stops the work for the whole fleet: each of them keeps a list of all objects of the kind.
func unreadable(t *testing.T, w *world) {
	for written, o := range map[string]*unstructured.Unstructured{
		`spec: {pause: {reason: moving, until: "2026-12-01t08:00:00z"}}`:                             object("ClusterScaler", "unreadable"),
		`spec: {defaults: {bounds: {max: {memory: 1e1.5}}}}`:                                         object("ClusterScaler", "unreadable"),
		`spec: {version: v1.36.3, sizing: {apiServer: {restartedAt: "2026-12-01t08:00:00z"}}}`:       object("TenantCluster", "unreadable"),
		`spec: {defaults: {bounds: {min: {cpu: .5e.5}}}}`:                                            object("ClusterScaler", "unreadable"),
		`spec: {components: [{name: etcd, bounds: {max: {memory: "1E2.0"}}}], mode: {up: "DryRun"}}`: object("ClusterScaler", "unreadable"),
	} {
		t.Run(written, func(t *testing.T) {
			var more map[string]any
			must(t, yaml.Unmarshal([]byte(written), &more))
			overlay(o.Object, more)
			if err := w.Create(t.Context(), o); err != nil {
				return
			}
			defer w.remove(t, o)
			var typed client.Object = &v1alpha1.ClusterScaler{}
			if o.GetKind() == "TenantCluster" {
				typed = &v1alpha1.TenantCluster{}
			}
			if err := w.Get(t.Context(), client.ObjectKeyFromObject(o), typed); err != nil {
				t.Errorf("it was taken, and whoever reads it is told: %v", err)
			}
		})
	}
}

package kvass

import (
	"maps"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"helm.sh/helm/v4/pkg/chart/v2/loader"
	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/yaml"

	"github.com/metapilot/metapilot/e2e/charts"
	"github.com/metapilot/metapilot/e2e/metacluster/component"
)

// region is what the region chart gives its processes.
type region struct {
	t     *testing.T
	files map[string]string   // by ConfigMap key
	args  map[string][]string // by container
}

func renderRegion(t *testing.T, values string) *region {
	t.Helper()
	given, err := loader.LoadValues(strings.NewReader(values))
	if err != nil {
		t.Fatal(err)
	}
	manifests, err := charts.Render(charts.Region, "monitoring", component.DefaultVersion, given)
	if err != nil {
		t.Fatal(err)
	}
	r := &region{t: t, files: map[string]string{}, args: map[string][]string{}}
	for document := range strings.SplitSeq(manifests, "\n---\n") {
		var object struct {
			Data map[string]string
			Spec struct{ Template corev1.PodTemplateSpec }
		}
		if err := yaml.Unmarshal([]byte(document+"\n"), &object); err != nil {
			t.Fatal(err)
		}
		maps.Copy(r.files, object.Data)
		for _, c := range object.Spec.Template.Spec.Containers {
			r.args[c.Name] = c.Args
		}
	}
	return r
}

// flags returns a container's arguments with other values for some flags, such as addresses and paths.
func (r *region) flags(container string, overrides ...string) []string {
	r.t.Helper()
	args := slices.Clone(r.args[container])
	for _, override := range overrides {
		name, _, _ := strings.Cut(override, "=")
		i := slices.IndexFunc(args, func(arg string) bool { return strings.HasPrefix(arg, name+"=") })
		if i < 0 {
			r.t.Fatalf("container %s has no flag %s: %q", container, name, args)
		}
		args[i] = override
	}
	return args
}

// binary builds a component, unless it is in the store.
func binary(t *testing.T, name, version string) string {
	t.Helper()
	store, err := component.NewStore()
	if err != nil {
		t.Fatal(err)
	}
	c, err := component.Find(name, version)
	if err != nil {
		t.Fatal(err)
	}
	built, err := store.Build(t.Context(), c, filepath.Join(t.TempDir(), "build.log"))
	if err != nil {
		t.Fatal(err)
	}
	return built.Path(name)
}

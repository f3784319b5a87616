package manifest

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"testing"

	"github.com/cockroachdb/datadriven"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/yaml"
)

// TestScenarios prints the mistakes of a file, or else its objects as the API server would store them. With the command
// update, the second object replaces the first.
func TestScenarios(t *testing.T) {
	datadriven.Walk(t, "testdata", func(t *testing.T, path string) {
		datadriven.RunTest(t, path, func(_ *testing.T, d *datadriven.TestData) string {
			objects, err := Decode("new.yaml", []byte(d.Input))
			var old *unstructured.Unstructured
			if d.Cmd == "update" {
				old, objects = objects[0].Unstructured, objects[1:]
			}
			var out bytes.Buffer
			for _, o := range objects {
				err = errors.Join(err, o.Validate(old), Default(o.Unstructured))
				text, yamlErr := yaml.Marshal(o.Object)
				err = errors.Join(err, yamlErr)
				fmt.Fprintf(&out, "--\n%s", text)
			}
			if err != nil {
				return err.Error() + "\n"
			}
			return out.String()
		})
	})
}

// A copy that is not the same would refuse what an API server takes, or take what it refuses.
func TestKindsAreThoseOfTheChart(t *testing.T) {
	originals, err := filepath.Glob("../../charts/metapilot-crds/templates/*.yaml")
	if err != nil || len(originals) == 0 {
		t.Fatalf("found no CRDs: %v", err)
	}
	for _, original := range originals {
		name := filepath.Join("kinds", filepath.Base(original))
		got, err := os.ReadFile(name)
		if err != nil {
			t.Fatal(err)
		}
		want, err := os.ReadFile(original)
		if err != nil {
			t.Fatal(err)
		}
		if !bytes.Equal(got, want) {
			t.Errorf("%s is another one than that of the chart: run make generate", name)
		}
	}
}

func TestEveryKindCompiles(t *testing.T) {
	loaders, err := kinds()
	if err != nil || loaders["EtcdCluster"] == nil {
		t.Fatalf("got %d kinds: %v", len(loaders), err)
	}
	for name, load := range loaders {
		if k, err := load(); err != nil || k.goType == nil {
			t.Errorf("%s has no validator or Go type: %v", name, err)
		}
	}
}

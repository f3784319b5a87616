package main

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/manifest"
)

// TestExamplesAreValid applies the API server's checks: unknown fields, the schema and the CEL rules.
func TestExamplesAreValid(t *testing.T) {
	input, err := manifest.Read([]string{"../../examples", "../../docs/examples"}, true, nil)
	must(t, err)
	index, err := os.ReadFile("../../examples/README.md")
	must(t, err)
	for _, object := range input.Objects {
		if !strings.Contains(string(index), filepath.Base(object.File)+")") {
			t.Errorf("examples/README.md does not link to %s", object.File)
		}
	}
	hereDocument := regexp.MustCompile(`(?s)kubectl apply -f - <<EOF\n(.*?)\nEOF\n`)
	for _, page := range []string{"../../docs/tutorial.md", "../../docs/getting-started/install.md"} {
		text, err := os.ReadFile(page)
		must(t, err)
		match := hereDocument.FindSubmatch(text)
		if match == nil {
			t.Fatalf("%s applies no manifest", page)
		}
		objects, err := manifest.Decode(page, match[1])
		must(t, err)
		input.Objects = append(input.Objects, objects...)
	}
	for _, object := range input.Objects {
		if object.GetAPIVersion() != v1alpha1.GroupVersion.String() {
			t.Errorf("%s:%d: there is no schema for %s", object.File, object.Line, object.GetAPIVersion())
		}
		if err := object.Validate(nil); err != nil {
			t.Error(err)
		}
	}
}

package gitops

import (
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/fstest"
	"unicode/utf16"

	"github.com/cockroachdb/datadriven"
	"golang.org/x/tools/txtar"
	"sigs.k8s.io/yaml"

	"github.com/metapilot/metapilot/gitops/internal/build"
)

// TestRepositories renders repositories without the fleet layout:
//
//	repository   files, each below a line "-- name --"; prints the objects of each cell
//	change       the same, on top of the last repository; prints the changed objects
//
// A name may be followed by "deleted", "utf-16", "cr" (line ends) or "-> target".
func TestRepositories(t *testing.T) {
	datadriven.Walk(t, "testdata/repositories", func(t *testing.T, name string) {
		var tree fstest.MapFS
		var before *Fleet
		datadriven.RunTest(t, name, func(t *testing.T, d *datadriven.TestData) string {
			if d.Cmd == "repository" {
				tree = withFiles(fstest.MapFS{}, d.Input)
				before = render(t, tree)
				checkEmptyChange(t, tree, before)
				return summary(before, Diff(&Fleet{}, before))
			}
			after, err := RenderAfter(withFiles(tree, d.Input), before)
			if err != nil {
				return err.Error()
			}
			checkEmptyChange(t, withFiles(tree, d.Input), after)
			return summary(after, checkedDiff(t, before, render(t, withFiles(tree, d.Input))))
		})
	})
}

func withFiles(tree fstest.MapFS, archive string) fstest.MapFS {
	tree = maps.Clone(tree)
	for _, f := range txtar.Parse([]byte(archive)).Files {
		name, option, _ := strings.Cut(f.Name, " ")
		target, isLink := strings.CutPrefix(option, "-> ")
		switch {
		case option == "deleted":
			delete(tree, name)
		case option == "utf-16":
			tree[name] = &fstest.MapFile{Data: toUTF16(string(f.Data))}
		case option == "cr":
			tree[name] = &fstest.MapFile{Data: []byte(strings.ReplaceAll(string(f.Data), "\n", "\r"))}
		case isLink:
			tree[name] = &fstest.MapFile{Data: []byte(target), Mode: fs.ModeSymlink}
		default:
			tree[name] = &fstest.MapFile{Data: f.Data}
		}
	}
	return tree
}

func toUTF16(text string) (data []byte) {
	for _, unit := range utf16.Encode([]rune("\ufeff" + text)) {
		data = append(data, byte(unit), byte(unit>>8))
	}
	return data
}

func summary(f *Fleet, changes []Change) string {
	var out strings.Builder
	for _, c := range changes {
		fmt.Fprintf(&out, "%s: %s %s/%s", c.Cell, c.Kind, c.Namespace, c.Name)
		if c.New == nil {
			out.WriteString(" removed")
		} else if build.IsMetapilot(&build.Object{Unstructured: c.New}) {
			text, _ := yaml.Marshal(map[string]any{"labels": c.New.GetLabels(), "spec": c.New.Object["spec"]})
			out.WriteString(" " + strings.TrimPrefix(strings.Join(strings.Fields(string(text)), " "), "labels: null "))
		}
		out.WriteString("\n")
	}
	for _, c := range f.Cells {
		for _, err := range build.SplitErrors(c.Err) {
			fmt.Fprintf(&out, "error in %s: %v\n", c.Name, err)
		}
	}
	for _, warning := range f.Warnings {
		fmt.Fprintln(&out, "warning:", warning)
	}
	return out.String()
}

func checkEmptyChange(t *testing.T, tree fs.FS, f *Fleet) {
	t.Helper()
	if changes := Diff(f, render(t, tree)); len(changes) > 0 {
		t.Errorf("an empty change gives\n%s", summary(&Fleet{}, changes))
	}
}

// checkedDiff requires that the reverse change has the reverse diff, and that an empty one has none.
func checkedDiff(t *testing.T, before, after *Fleet) []Change {
	t.Helper()
	forward, reverse := Diff(before, after), Diff(after, before)
	if !slices.EqualFunc(forward, reverse, func(a, b Change) bool {
		return a.Cell == b.Cell && a.Name == b.Name && (a.Kind == "Secret" || toYAML(a.Old) == toYAML(b.New) && toYAML(a.New) == toYAML(b.Old))
	}) {
		t.Errorf("the change gives\n%sbut its reverse\n%s", summary(&Fleet{}, forward), summary(&Fleet{}, reverse))
	}
	if len(Diff(after, after)) > 0 {
		t.Error("an empty change is not empty")
	}
	return forward
}

func TestKustomizePrintsNoNotices(t *testing.T) {
	stderr := os.Stderr
	captured, err := os.Create(filepath.Join(t.TempDir(), "stderr"))
	if err != nil {
		t.Fatal(err)
	}
	defer captured.Close()
	os.Stderr = captured
	defer func() { os.Stderr = stderr }()
	f := render(t, withFiles(fstest.MapFS{}, `-- prod/kustomization.yaml --
resources: [../base]
-- base/kustomization.yaml --
commonLabels: {team: a}
configMapGenerator: [{name: a}]
`))
	if printed, _ := os.ReadFile(captured.Name()); len(printed) > 0 || f.Rendered() != 1 || os.Stderr != captured {
		t.Errorf("rendering gives %v, and prints %q", f.Err(), printed)
	}
}

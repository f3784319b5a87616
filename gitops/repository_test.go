package gitops

import (
	"fmt"
	"io/fs"
	"maps"
	"strings"
	"testing"
	"testing/fstest"
	"unicode/utf16"

	"github.com/cockroachdb/datadriven"
	"golang.org/x/tools/txtar"
	"sigs.k8s.io/yaml"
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
				return summary(before, Diff(&Fleet{}, before))
			}
			after, err := RenderAfter(withFiles(tree, d.Input), before)
			if err != nil {
				return err.Error()
			}
			return summary(after, Diff(before, after))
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
		} else if isOurs(&object{Unstructured: c.New}) {
			text, _ := yaml.Marshal(map[string]any{"labels": c.New.GetLabels(), "spec": c.New.Object["spec"]})
			out.WriteString(" " + strings.TrimPrefix(strings.Join(strings.Fields(string(text)), " "), "labels: null "))
		}
		out.WriteString("\n")
	}
	for _, c := range f.Cells {
		for _, err := range split(c.Err) {
			fmt.Fprintf(&out, "error in %s: %v\n", c.Name, err)
		}
	}
	for _, warning := range f.Warnings {
		fmt.Fprintln(&out, "warning:", warning)
	}
	return out.String()
}

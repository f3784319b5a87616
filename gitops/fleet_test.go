package gitops

import (
	"bytes"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"path"
	"slices"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/cockroachdb/datadriven"
	"golang.org/x/tools/txtar"
	"sigs.k8s.io/yaml"

	"github.com/metapilot/metapilot/gitops/internal/build"
)

// example is gitops/fleet with the charts of this checkout, in memory.
func example(t testing.TB) fstest.MapFS {
	t.Helper()
	tree, err := Open(t.Context(), "fleet", "")
	if err != nil {
		t.Fatal(err)
	}
	all := fstest.MapFS{}
	for _, folder := range []string{baseFolder, clusterFolder, regionsFolder, chartsFolder} {
		err := fs.WalkDir(tree, folder, func(name string, e fs.DirEntry, err error) error {
			if err != nil || e.IsDir() {
				return err
			}
			text, err := fs.ReadFile(tree, name)
			all[name] = &fstest.MapFile{Data: text, Mode: 0o644}
			return err
		})
		if err != nil {
			t.Fatal(err)
		}
	}
	return all
}

func render(t testing.TB, tree fs.FS) *Fleet {
	t.Helper()
	f, err := Render(tree)
	if err != nil {
		t.Fatal(err)
	}
	return f
}

func written(t testing.TB, f *Fleet, only string) string {
	t.Helper()
	var out bytes.Buffer
	for _, c := range f.Cells {
		if only != "" && c.Name != only {
			continue
		}
		for _, o := range c.Objects {
			raw, err := yaml.Marshal(o.Object)
			if err != nil {
				t.Fatal(err)
			}
			fmt.Fprintf(&out, "--\n%s", raw)
		}
	}
	return out.String()
}

// The example as people may change it:
//
//	edit <file>     lines "old => new"
//	write           files, each below a line "-- name --"
//	render <cell>   what a cell has
//
// The first two print what is wrong, or what changes in the clusters.
func TestScenarios(t *testing.T) {
	unchanged := example(t)
	before := render(t, unchanged)
	if err := before.Err(); err != nil {
		t.Fatal(err)
	}
	datadriven.Walk(t, "testdata/scenarios", func(t *testing.T, name string) {
		datadriven.RunTest(t, name, func(t *testing.T, d *datadriven.TestData) string {
			tree := maps.Clone(unchanged)
			switch d.Cmd {
			case "render":
				return written(t, before, d.CmdArgs[0].Key)
			case "edit":
				edit(t, tree, d)
			case "write":
				for _, f := range txtar.Parse([]byte(d.Input)).Files {
					tree[f.Name] = &fstest.MapFile{Data: f.Data}
				}
			default:
				d.Fatalf(t, "there is no command %s", d.Cmd)
			}
			return outcome(t, before, tree)
		})
	})
}

func edit(t *testing.T, tree fstest.MapFS, d *datadriven.TestData) {
	file := d.CmdArgs[0].Key
	f, there := tree[file]
	if !there {
		d.Fatalf(t, "there is no file %s", file)
	}
	text := string(f.Data)
	for line := range strings.Lines(d.Input) {
		is, becomes, _ := strings.Cut(strings.ReplaceAll(strings.TrimSuffix(line, "\n"), `\n`, "\n"), " =>")
		if !strings.Contains(text, is) {
			d.Fatalf(t, "%s has no %q", file, is)
		}
		text = strings.Replace(text, is, strings.TrimPrefix(becomes, " "), 1)
	}
	tree[file] = &fstest.MapFile{Data: []byte(text)}
}

func outcome(t *testing.T, before *Fleet, tree fs.FS) string {
	after, err := Render(tree)
	if err != nil {
		return err.Error() + "\n"
	}
	var out strings.Builder
	fmt.Fprintf(&out, "%d of %d cells\n", after.Rendered(), len(after.Cells))
	if err := after.Err(); err != nil {
		fmt.Fprintln(&out, err)
	}
	for _, warning := range after.Warnings {
		if !slices.Contains(before.Warnings, warning) {
			fmt.Fprintln(&out, "warning:", warning)
		}
	}
	for _, c := range checkedDiff(t, before, after) {
		out.WriteString(c.String())
	}
	return out.String()
}

// TestSameBytes: whoever reviews a change sees that, and nothing else.
func TestSameBytes(t *testing.T) {
	tree := example(t)
	first := render(t, tree)
	for range 3 {
		if again := render(t, maps.Clone(tree)); written(t, first, "") != written(t, again, "") || len(Diff(first, again)) > 0 {
			t.Fatal("the same files gave something else")
		}
	}
}

func TestHugeFile(t *testing.T) {
	tree := example(t)
	tree["base/products/general.yaml"] = &fstest.MapFile{Data: bytes.Repeat([]byte("#"), 50<<20)}
	f := render(t, tree)
	if err := f.Err(); f.Rendered() != 1 || len(f.Cells) != 5 || !strings.Contains(err.Error(), "base/products/general.yaml is 50.0 MiB") {
		t.Errorf("%d of %d cells are rendered, and the error is %v", f.Rendered(), len(f.Cells), err)
	}
}

// FuzzLayer: whatever stands in a layer, it is rendered or refused with its place.
func FuzzLayer(f *testing.F) {
	tree := example(f)
	delete(tree, "regions/eu-1/region.yaml") // one cell is enough, and faster without the kinds
	tree["base/metapilot.yaml"] = &fstest.MapFile{Data: []byte("{apiVersion: v1, kind: Namespace, metadata: {name: metapilot-system}}")}
	const file = "base/products/general.yaml"
	f.Add(tree[file].Data)
	f.Add([]byte("defaults: {spec: {replicas: 2, etcd: {extraArgs: [{name: a, value: b}]}}}"))
	f.Add([]byte("policies: {a: {freezes: [{schedule: 0 0 * * *}]}}"))
	f.Add([]byte("a: &a [*a]\n<<<<<<< x"))
	f.Fuzz(func(t *testing.T, text []byte) {
		changed := maps.Clone(tree)
		changed[file] = &fstest.MapFile{Data: text}
		fleet, err := Render(changed)
		if err != nil {
			return
		}
		for _, c := range fleet.Cells {
			for _, wrong := range build.SplitErrors(c.Err) {
				if says := wrong.Error(); !errors.Is(wrong, errNoBase) && !strings.Contains(says, ".yaml") {
					t.Errorf("%s: does not say where: %s", path.Base(c.Name), says)
				}
			}
		}
	})
}

// BenchmarkRender a fleet of 40 cells with 1,000 tenants.
func BenchmarkRender(b *testing.B) {
	tree := example(b)
	var tenants strings.Builder
	for i := range 25 {
		fmt.Fprintf(&tenants, "      t%d: {}\n", i)
	}
	one := strings.Replace(string(tree["regions/us-1/region.yaml"].Data), "      try: {}\n", tenants.String(), 1)
	for i := range 40 {
		name := fmt.Sprintf("r%d", i)
		tree["regions/"+name+"/region.yaml"] = &fstest.MapFile{Data: []byte(strings.ReplaceAll(one, "us-1", name))}
	}
	for b.Loop() {
		if f := render(b, tree); f.Rendered() != 45 {
			b.Fatal(f.Err())
		}
	}
}

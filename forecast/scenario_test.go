package forecast

import (
	"bytes"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"strings"
	"testing"
	"testing/fstest"
	"time"

	"github.com/cockroachdb/datadriven"
	"k8s.io/apimachinery/pkg/api/resource"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/yaml"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/gitops"
	"github.com/metapilot/metapilot/gitops/report"
	"github.com/metapilot/metapilot/internal/testing/require"
	"github.com/metapilot/metapilot/internal/testing/testseed"
	"github.com/metapilot/metapilot/scaler/model"
	"github.com/metapilot/metapilot/scaler/simulate"
	"github.com/metapilot/metapilot/scaler/snapshot"
)

var monday = time.Date(2026, 11, 30, 0, 0, 0, 0, time.UTC)

// world is a repository at two revisions, and the snapshots beside it.
type world struct {
	cells     map[string][]gitops.Cell // by revision
	snapshots fstest.MapFS
	at        time.Time
	workers   int
}

func newWorld() *world {
	return &world{cells: map[string][]gitops.Cell{}, snapshots: fstest.MapFS{}, at: monday.Add(72 * time.Hour), workers: 4}
}

func TestScenarios(t *testing.T) {
	datadriven.Walk(t, "testdata", func(t *testing.T, path string) {
		w := newWorld()
		datadriven.RunTest(t, path, func(t *testing.T, d *datadriven.TestData) string {
			command, ok := commands[d.Cmd]
			if !ok {
				d.Fatalf(t, "there is no such command")
			}
			return command(t, w, d)
		})
	})
}

var commands = map[string]func(*testing.T, *world, *datadriven.TestData) string{
	"anew": func(_ *testing.T, w *world, _ *datadriven.TestData) string { *w = *newWorld(); return "" },
	// old REGION/PRODUCT, new REGION/PRODUCT, both REGION/PRODUCT: the objects of a cell.
	"old":  cell,
	"new":  cell,
	"both": cell,
	// broken REGION/PRODUCT: the new revision does not render it.
	"broken": func(_ *testing.T, w *world, d *datadriven.TestData) string {
		c := named(d.CmdArgs[0].Key)
		c.Err = errors.New(strings.TrimSpace(d.Input))
		w.cells["new"] = append(w.cells["new"], c)
		return ""
	},
	// snapshot FILE [groups]: lines "NAMESPACE/NAME COMPONENT replicas=3 cpu=2 memory=1Gi/4Gi uses=200m/600Mi [until=1.5Gi]"; the use of memory grows to until.
	"snapshot": func(t *testing.T, w *world, d *datadriven.TestData) string {
		w.snapshots[d.CmdArgs[0].Key] = &fstest.MapFile{Data: snapshotOf(t, d)}
		return ""
	},
	// later DURATION: the change is made so long after the snapshots.
	"later": func(t *testing.T, w *world, d *datadriven.TestData) string {
		late, err := time.ParseDuration(d.CmdArgs[0].Key)
		must(t, err)
		w.at = monday.Add(72*time.Hour + late)
		return ""
	},
	"report": func(t *testing.T, w *world, _ *datadriven.TestData) string {
		var out bytes.Buffer
		r := w.report(t)
		must(t, report.Table(&out, r, report.Limits{Top: 5}))
		return out.String()
	},
	// wishes: what proposals rest on, and why some do not come.
	"wishes": func(t *testing.T, w *world, _ *datadriven.TestData) string {
		var out strings.Builder
		wishes, _, err := BlockingBounds(t.Context(), w.cells["new"], w.config())
		for _, cell := range sortedKeys(wishes) {
			for _, b := range wishes[cell] {
				fmt.Fprintf(&out, "%s: %s\n", cell, b.String())
			}
		}
		if err != nil {
			fmt.Fprintln(&out, "error:", err)
		}
		return out.String()
	},
}

func (w *world) config() *Config {
	c := &Config{Folder: "snapshots", At: w.at, Stale: 7 * 24 * time.Hour, Simulation: simulate.Simulation{Workers: w.workers, Lessons: func() simulate.OOMFloor {
		return func(_ time.Time, k model.Kill) int64 { return k.Limit * 3 / 2 }
	}}}
	if len(w.snapshots) > 0 {
		c.Snapshots = w.snapshots
	}
	return c
}

func (w *world) report(t *testing.T) *report.Report {
	r := &report.Report{Old: report.Revision{Name: "old"}, New: report.Revision{Name: "new"}, Expected: len(w.cells["new"]), Rendered: len(w.cells["new"])}
	r.Fleet.Node = report.Amounts{MilliCPU: 16000, Bytes: 64 << 30}
	must(t, Compare(t.Context(), w.cells["old"], w.cells["new"], w.config(), r))
	r.Sort()
	return r
}

func named(name string) gitops.Cell {
	region, product, _ := strings.Cut(name, "/")
	if region == "base" {
		return gitops.Cell{Name: name, Namespace: product}
	}
	return gitops.Cell{Name: name, Region: region, Product: product, Namespace: region + "-" + product}
}

func cell(t *testing.T, w *world, d *datadriven.TestData) string {
	c := named(d.CmdArgs[0].Key)
	for text := range strings.SplitSeq(d.Input, "\n---\n") {
		o := &unstructured.Unstructured{}
		raw, err := yaml.YAMLToJSONStrict([]byte("apiVersion: " + v1alpha1.GroupVersion.String() + "\n" + text))
		must(t, err)
		must(t, o.UnmarshalJSON(raw))
		c.Objects = append(c.Objects, o)
	}
	for _, revision := range []string{"old", "new"} {
		if d.Cmd == revision || d.Cmd == "both" {
			w.cells[revision] = append(w.cells[revision], c)
		}
	}
	return ""
}

// snapshotOf three days.
func snapshotOf(t *testing.T, d *datadriven.TestData) []byte {
	var file bytes.Buffer
	h := snapshot.Header{From: monday, To: monday.Add(72 * time.Hour), StepSeconds: 300, AdviceSeconds: 1800, Usage: "prometheus"}
	if d.HasArg("groups") { // Ten nodes of 2 cores: CPU binds, and then pods.
		h.NodeGroups = &[]v1alpha1.ReportNodeGroup{{
			Name: "general", Nodes: 10, MonthlyCost: 4500, NodeSize: v1alpha1.Quantities{CPU: quantity("2"), Memory: quantity("16Gi")},
			NodeUsage: &v1alpha1.NodeUsage{CPUPercent: 80, MemoryPercent: 20, PodsPercent: 60, LimitedBy: v1alpha1.NodeLimitCPU},
		}}
	}
	out, err := snapshot.NewWriter(&file, h)
	must(t, err)
	var all []*snapshot.Scaler
	for line := range strings.Lines(d.Input) {
		fields := strings.Fields(line)
		namespace, name, _ := strings.Cut(fields[0], "/")
		if len(all) == 0 || all[len(all)-1].Namespace != namespace || all[len(all)-1].Name != name {
			all = append(all, &snapshot.Scaler{Namespace: namespace, Name: name, Tenant: name})
		}
		last := all[len(all)-1]
		last.Components = append(last.Components, componentOf(t, &h, fields[1], fields[2:]))
	}
	for _, s := range all {
		must(t, out.Scaler(s))
	}
	must(t, out.Close())
	return file.Bytes()
}

func componentOf(t *testing.T, h *snapshot.Header, name string, fields []string) snapshot.Component {
	c := snapshot.Component{Name: name, Quorum: name == "etcd", GoMemLimit: name == "kube-apiserver", Replicas: 1}
	var cpu, memory, until int64
	for _, field := range fields {
		key, value, _ := strings.Cut(field, "=")
		first, second, _ := strings.Cut(value, "/")
		switch key {
		case "replicas":
			_, err := fmt.Sscan(value, &c.Replicas)
			must(t, err)
		case "cpu":
			c.Size.Requests.CPU = quantity(first)
		case "memory":
			c.Size.Requests.Memory, c.Size.Limits.Memory = quantity(first), quantity(second)
		case "initial":
			c.Initial.Limits.Memory = quantity(value)
		case "uses":
			cpu, memory = quantity(first).MilliValue(), quantity(second).Value()>>20
		case "until":
			until = quantity(value).Value() >> 20
		case "unknown":
			c.Unknown = "nothing was measured of it in that time"
		}
	}
	c.Began = c.Size
	if c.Unknown != "" {
		return c
	}
	for i := range h.Steps() {
		grown := max(until-memory, 0) * int64(i) / int64(h.Steps())
		c.CPU, c.Memory = append(c.CPU, int32(cpu)), append(c.Memory, int32(memory+grown))
	}
	every := h.AdviceSeconds / h.StepSeconds
	c.Advice = snapshot.Advice{Algorithm: "peak", CPU: peaks(c.CPU, every), Memory: peaks(c.Memory, every)}
	return c
}

// peaks of all that was, and a fifth more.
func peaks(used []int32, every int) (a snapshot.AdviceSeries) {
	most := int32(0)
	for i, u := range used {
		if most = max(most, u); (i+1)%every == 0 {
			a.Target, a.Upper, a.Peak = append(a.Target, most*6/5), append(a.Upper, most*6/5), append(a.Peak, most)
		}
	}
	return a
}

func quantity(text string) *resource.Quantity {
	q := resource.MustParse(text)
	return &q
}

var must = require.NoError

// In which order cells are found, and how many work on them, makes no difference.
func TestSameBytes(t *testing.T) {
	text, err := os.ReadFile("testdata/policy.txt")
	must(t, err)
	first, _, _ := strings.Cut(string(text), "\nreport\n")
	w := newWorld()
	datadriven.RunTestFromString(t, first, func(t *testing.T, d *datadriven.TestData) string { return commands[d.Cmd](t, w, d) })
	var want []byte
	for _, seed := range testseed.Corpus(t, 6) {
		d := rand.New(rand.NewPCG(seed, 1))
		for _, cells := range w.cells {
			d.Shuffle(len(cells), func(i, j int) { cells[i], cells[j] = cells[j], cells[i] })
			for i := range cells {
				d.Shuffle(len(cells[i].Objects), func(a, b int) { cells[i].Objects[a], cells[i].Objects[b] = cells[i].Objects[b], cells[i].Objects[a] })
			}
		}
		w.workers = 1 + d.IntN(8)
		var got bytes.Buffer
		must(t, report.JSON(&got, w.report(t), report.Limits{}))
		if want == nil {
			want = got.Bytes()
		}
		if !bytes.Equal(want, got.Bytes()) || !bytes.Contains(want, []byte("kube-apiserver")) {
			t.Fatalf("seed %d gives\n%s\ninstead of\n%s", seed, got.Bytes(), want)
		}
	}
}

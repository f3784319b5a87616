package simulate

import (
	"bytes"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/cockroachdb/datadriven"
	"k8s.io/apimachinery/pkg/api/resource"
	"sigs.k8s.io/yaml"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/testing/require"
	"github.com/metapilot/metapilot/scaler/model"
	"github.com/metapilot/metapilot/scaler/report"
	"github.com/metapilot/metapilot/scaler/snapshot"
)

var monday = time.Date(2026, 11, 30, 0, 0, 0, 0, time.UTC)

// world is a snapshot that is being put together.
type world struct {
	header   snapshot.Header
	policies []snapshot.Policy
	scalers  []*snapshot.Scaler
}

func TestScenarios(t *testing.T) {
	datadriven.Walk(t, "testdata", func(t *testing.T, path string) {
		w := &world{header: snapshot.Header{From: monday, To: monday.Add(72 * time.Hour), StepSeconds: 300, AdviceSeconds: 1800, Usage: "prometheus"}}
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
	// days N: of the usage.
	"days": func(t *testing.T, w *world, d *datadriven.TestData) string {
		var days int
		d.ScanArgs(t, "of", &days)
		w.header.To = w.header.From.Add(time.Duration(days) * 24 * time.Hour)
		return ""
	},
	// policy NAMESPACE NAME: YAML of the spec of a ScalingPolicy that there was.
	"policy": func(t *testing.T, w *world, d *datadriven.TestData) string {
		p := snapshot.Policy{Namespace: d.CmdArgs[0].Key, Name: d.CmdArgs[1].Key}
		read(t, d, &p.Spec)
		w.policies = append(w.policies, p)
		return ""
	},
	// scaler NAMESPACE NAME: YAML of a ClusterScaler's spec.
	"scaler": func(t *testing.T, w *world, d *datadriven.TestData) string {
		s := &snapshot.Scaler{Namespace: d.CmdArgs[0].Key, Name: d.CmdArgs[1].Key, Tenant: d.CmdArgs[1].Key}
		read(t, d, &s.Spec)
		w.scalers = append(w.scalers, s)
		return ""
	},
	// component NAME [replicas=3] [quorum] [unknown] [counted] cpu=1 memory=512Mi/2Gi [initial=1Gi] of the last scaler, then lines "12h cpu=100m memory=300Mi", "1h unknown" or "kill 256Mi".
	"component": component,
	// simulate [output=json]: YAML of objects.
	"simulate": func(t *testing.T, w *world, d *datadriven.TestData) string {
		var change Change
		for text := range strings.SplitSeq(d.Input, "\n---\n") {
			if strings.Contains(text, "kind: ScalingPolicy") {
				change.Policies = append(change.Policies, v1alpha1.ScalingPolicy{})
				must(t, yaml.UnmarshalStrict([]byte(text), &change.Policies[len(change.Policies)-1]))
				continue
			}
			change.Scalers = append(change.Scalers, v1alpha1.ClusterScaler{})
			must(t, yaml.UnmarshalStrict([]byte(text), &change.Scalers[len(change.Scalers)-1]))
		}
		output := "table"
		d.MaybeScanArgs(t, "output", &output)
		return w.simulate(t, &change, output)
	},
	// bounds: what those of the snapshot's policies keep components from.
	"bounds": func(t *testing.T, w *world, _ *datadriven.TestData) string {
		r, err := snapshot.NewReader(bytes.NewReader(w.file(t)))
		must(t, err)
		var out strings.Builder
		s := Simulation{Workers: 4}
		must(t, s.Bounds(t.Context(), r, &Revision{}, func(b *Bound) {
			if b.Wants == 0 {
				return
			}
			fmt.Fprintf(&out, "%s/%s %s: bounds.%s.%s is %s (%s), wanted is %s\n", b.Namespace, b.Scaler, b.Component, b.Which, b.Resource, model.FormatAmount(b.Resource, b.Has), b.From, model.FormatAmount(b.Resource, b.Wants))
		}))
		return out.String()
	},
}

func read(t *testing.T, d *datadriven.TestData, into any) {
	if err := yaml.UnmarshalStrict([]byte(d.Input), into); err != nil {
		d.Fatalf(t, "%v", err)
	}
}

// simulate what was put together, through a file.
func (w *world) simulate(t *testing.T, change *Change, output string) string {
	difference, err := w.run(t, change, 4)
	if err != nil {
		return "error: " + err.Error() + "\n"
	}
	var out strings.Builder
	must(t, report.DifferenceRenderers[output](&out, difference))
	return out.String()
}

func (w *world) run(t *testing.T, change *Change, workers int) (*report.Difference, error) {
	r, err := snapshot.NewReader(bytes.NewReader(w.file(t)))
	must(t, err)
	s := Simulation{Workers: workers, Top: 5, Lessons: func() OOMFloor {
		return func(_ time.Time, k model.Kill) int64 { return k.Limit * 3 / 2 }
	}}
	return s.Run(t.Context(), r, change)
}

func (w *world) file(t *testing.T) []byte {
	var file bytes.Buffer
	out, err := snapshot.NewWriter(&file, w.header)
	must(t, err)
	for i := range w.policies {
		must(t, out.Policy(&w.policies[i]))
	}
	for _, s := range w.scalers {
		must(t, out.Scaler(s))
	}
	must(t, out.Close())
	return file.Bytes()
}

func component(t *testing.T, w *world, d *datadriven.TestData) string {
	c := snapshot.Component{Name: d.CmdArgs[0].Key, Quorum: d.HasArg("quorum"), Replicas: 1}
	d.MaybeScanArgs(t, "replicas", &c.Replicas)
	c.Size.Requests.CPU, _ = amounts(t, d, "cpu")
	c.Size.Requests.Memory, c.Size.Limits.Memory = amounts(t, d, "memory")
	if d.HasArg("counted") {
		c.Size.Replicas = c.Replicas
	}
	c.Began = c.Size
	c.Initial.Limits.Memory, _ = amounts(t, d, "initial")
	if d.HasArg("unknown") {
		c.Unknown = d.Input
	} else {
		w.live(t, d, &c)
	}
	last := w.scalers[len(w.scalers)-1]
	last.Components = append(last.Components, c)
	return ""
}

// live generates the usage of the lines; the last one lasts for the rest of the time.
func (w *world) live(t *testing.T, d *datadriven.TestData, c *snapshot.Component) {
	cpu, memory := int32(0), int32(0)
	for line := range strings.Lines(d.Input) {
		fields := strings.Fields(line)
		if fields[0] == "kill" {
			limit := resource.MustParse(fields[1])
			c.Kills = append(c.Kills, snapshot.Kill{At: w.header.From.Add(time.Duration(len(c.CPU)) * w.header.Step()), Limit: limit.Value()})
			continue
		}
		lasts, err := time.ParseDuration(fields[0])
		must(t, err)
		if cpu, memory = -1, -1; fields[1] != "unknown" {
			cpu = int32(quantity(t, fields[1], "cpu=").MilliValue())
			memory = int32(quantity(t, fields[2], "memory=").Value() >> 20)
		}
		for range int(lasts / w.header.Step()) {
			c.CPU, c.Memory = append(c.CPU, cpu), append(c.Memory, memory)
		}
	}
	for len(c.CPU) < w.header.Steps() {
		c.CPU, c.Memory = append(c.CPU, cpu), append(c.Memory, memory)
	}
	c.CPU, c.Memory = c.CPU[:w.header.Steps()], c.Memory[:w.header.Steps()]
	every := w.header.AdviceSeconds / w.header.StepSeconds
	c.Advice = snapshot.Advice{Algorithm: "peak", CPU: peaks(c.CPU, every), Memory: peaks(c.Memory, every)}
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

func amounts(t *testing.T, d *datadriven.TestData, name string) (request, limit *resource.Quantity) {
	for _, arg := range d.CmdArgs {
		if arg.Key == name {
			first, second, both := strings.Cut(arg.Vals[0], "/")
			if request = quantity(t, first, ""); both {
				limit = quantity(t, second, "")
			}
		}
	}
	return request, limit
}

func quantity(t *testing.T, text, prefix string) *resource.Quantity {
	rest, ok := strings.CutPrefix(text, prefix)
	if !ok {
		t.Fatal(fmt.Errorf("%q does not begin with %s", text, prefix))
	}
	q, err := resource.ParseQuantity(rest)
	must(t, err)
	return &q
}

var must = require.NoError

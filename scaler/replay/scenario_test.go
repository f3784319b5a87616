package replay

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/cockroachdb/datadriven"
	"k8s.io/apimachinery/pkg/api/resource"
	"sigs.k8s.io/yaml"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/scaler/model"
	"github.com/metapilot/metapilot/scaler/plan"
	"github.com/metapilot/metapilot/scaler/policy"
)

// world is the state of a scenario file. Times are relative to the start of the run.
type world struct {
	spec   v1alpha1.ClusterScalerSpec
	config Config
	run    *Run
	told   strings.Builder
}

func TestScenarios(t *testing.T) {
	datadriven.Walk(t, "testdata/scenarios", func(t *testing.T, path string) {
		w := &world{}
		datadriven.RunTest(t, path, func(t *testing.T, d *datadriven.TestData) string {
			command, ok := commands[d.Cmd]
			if !ok {
				d.Fatalf(t, "there is no such command")
			}
			w.told.Reset()
			return command(t, w, d)
		})
	})
}

var commands = map[string]func(*testing.T, *world, *datadriven.TestData) string{
	// policy: YAML of a ClusterScaler's spec, from now on.
	"policy": func(t *testing.T, w *world, d *datadriven.TestData) string {
		w.spec = v1alpha1.ClusterScalerSpec{}
		if err := yaml.UnmarshalStrict([]byte(d.Input), &w.spec); err != nil {
			d.Fatalf(t, "%v", err)
		}
		return ""
	},
	// component NAME [replicas=3] [quorum] [replaced] [gomemlimit] [profile] cpu=REQUEST[/LIMIT] memory=REQUEST[/LIMIT]
	// [initial=LIMIT], which is the preset's memory limit.
	"component": component,
	// windows open=3-5: hours of maintenance.
	"windows": func(t *testing.T, w *world, d *datadriven.TestData) string {
		var from, to int
		if _, err := fmt.Sscanf(value(d, "open"), "%d-%d", &from, &to); err != nil {
			d.Fatalf(t, "%v", err)
		}
		w.config.Windows = func(now time.Time) model.Maintenance {
			next := now.Truncate(24 * time.Hour).Add(time.Duration(from) * time.Hour)
			if !next.After(now) {
				next = next.Add(24 * time.Hour)
			}
			return model.Maintenance{Open: now.Hour() >= from && now.Hour() < to, Next: next}
		}
		return ""
	},
	// turn after=72h, and why it has to wait until then.
	"turn": func(t *testing.T, w *world, d *datadriven.TestData) string {
		until := start.Add(duration(t, d, "after"))
		w.config.Turn = func(now time.Time) model.QueueState {
			return model.QueueState{Open: !now.Before(until), Says: d.Input, Until: until}
		}
		return ""
	},
	// go for=2h [step=5m], then cpu=90m[..200m] memory=300Mi[..400Mi] or unknown: what happened in it.
	"go": travel,
	"totals": func(_ *testing.T, w *world, _ *datadriven.TestData) string {
		return totals(w.run.Totals())
	},
}

func component(t *testing.T, w *world, d *datadriven.TestData) string {
	c := Component{
		Name: d.CmdArgs[0].Key, Quorum: d.HasArg("quorum"), Replaced: d.HasArg("replaced"), GoMemLimit: d.HasArg("gomemlimit"), Replicas: 1,
		Size: model.Size{
			Requests: model.Amounts{CPU: amount(t, d, model.CPU, 0), Memory: amount(t, d, model.Memory, 0)},
			Limits:   model.Amounts{CPU: amount(t, d, model.CPU, 1), Memory: amount(t, d, model.Memory, 1)},
		},
	}
	d.MaybeScanArgs(t, "replicas", &c.Replicas)
	c.Initial.Limits.Memory = quantity(t, d, model.Memory, value(d, "initial"))
	w.config.From, w.config.Policy = start, func(time.Time) *model.Policy {
		return &policy.For(plan.Defaults(), &v1alpha1.ClusterScaler{Spec: w.spec}, nil).Of(c.Name).Policy
	}
	w.config.Profile = nil
	if d.HasArg("profile") {
		w.config.Profile = &dayPeak{}
	}
	w.config.Tell = func(now time.Time, p *model.Plan) {
		verb := string(p.Decision)
		if p.DryRun {
			verb += " (dry run)"
		}
		fmt.Fprintf(&w.told, "%s %s: %s\n", since(now), verb, plan.Explain(p))
	}
	w.run = New(c, w.config)
	return ""
}

func travel(t *testing.T, w *world, d *datadriven.TestData) string {
	step := 5 * time.Minute
	if value(d, "step") != "" {
		step = duration(t, d, "step")
	}
	cpu, memory, unknown := [2]int64{}, [2]int64{}, false
	for field := range strings.FieldsSeq(d.Input) {
		name, text, _ := strings.Cut(field, "=")
		switch name {
		case "cpu":
			cpu = ends(t, d, model.CPU, text)
		case "memory":
			memory = ends(t, d, model.Memory, text)
		case "unknown":
			unknown = true
		default:
			d.Fatalf(t, "%q is neither cpu nor memory", field)
		}
	}
	held := ""
	n := int64(duration(t, d, "for") / step)
	for k := range n {
		s := w.run.Advance(step, Demand{Unknown: unknown, CPU: cpu[0] + (cpu[1]-cpu[0])*k/n, Memory: memory[0] + (memory[1]-memory[0])*k/n})
		if s.Kills+s.Up+s.Down+s.Restarts > 0 {
			fmt.Fprintf(&w.told, "%s kills %d, up %d, down %d, restarts %d, regrets %d: memory %s, cpu %s\n", since(s.At), s.Kills, s.Up, s.Down, s.Restarts, s.Regrets,
				model.FormatAmount(model.Memory, s.Size.Amount(model.Memory)), model.FormatAmount(model.CPU, s.Size.Amount(model.CPU)))
		}
		if s.Held != held {
			fmt.Fprintf(&w.told, "%s held by %q\n", since(s.At), s.Held)
		}
		held = s.Held
	}
	return w.told.String()
}

func totals(t Totals) string {
	var out strings.Builder
	fmt.Fprintf(&out, "%s, of which %s unseen: %.1f core-hours, %.1f GiB-hours\n", t.Time, t.Unseen, t.Requests.CoreHours(), t.Requests.GiBHours())
	fmt.Fprintf(&out, "kills %d, short of memory %s, of cpu %s\n", t.Kills, t.Short.Memory, t.Short.CPU)
	fmt.Fprintf(&out, "up %d, down %d, restarts %d, regrets %d, dry runs %d\n", t.Up, t.Down, t.Restarts, t.Regrets, t.Would)
	for _, guard := range slices.Sorted(maps.Keys(t.Holds)) {
		fmt.Fprintf(&out, "held by %s %d times, for %s\n", guard, t.Holds[guard].Times, t.Holds[guard].For)
	}
	return out.String()
}

func since(now time.Time) string {
	d := now.Sub(start)
	return fmt.Sprintf("day %d %s", d/(24*time.Hour), now.Format(time.TimeOnly))
}

func duration(t *testing.T, d *datadriven.TestData, key string) time.Duration {
	parsed, err := time.ParseDuration(value(d, key))
	if err != nil {
		d.Fatalf(t, "%v", err)
	}
	return parsed
}

func value(d *datadriven.TestData, key string) string {
	for _, arg := range d.CmdArgs {
		if arg.Key == key && len(arg.Vals) > 0 {
			return arg.Vals[0]
		}
	}
	return ""
}

// amount is the request (0) or the limit (1).
func amount(t *testing.T, d *datadriven.TestData, r model.Resource, part int) int64 {
	parts := append(strings.Split(value(d, string(r)), "/"), "")
	return quantity(t, d, r, parts[part])
}

func ends(t *testing.T, d *datadriven.TestData, r model.Resource, text string) [2]int64 {
	from, to, rises := strings.Cut(text, "..")
	if !rises {
		to = from
	}
	return [2]int64{quantity(t, d, r, from), quantity(t, d, r, to)}
}

func quantity(t *testing.T, d *datadriven.TestData, r model.Resource, text string) int64 {
	if text == "" {
		return 0
	}
	q, err := resource.ParseQuantity(text)
	if err != nil {
		d.Fatalf(t, "%q: %v", text, err)
	}
	if r == model.CPU {
		return q.MilliValue()
	}
	return q.Value()
}

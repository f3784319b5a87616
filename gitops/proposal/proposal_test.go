package proposal

import (
	"bytes"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/cockroachdb/datadriven"
	"go.yaml.in/yaml/v3"
)

var until = time.Date(2026, 12, 31, 9, 0, 0, 0, time.UTC)

func TestScenarios(t *testing.T) {
	datadriven.Walk(t, "testdata/scenarios", func(t *testing.T, path string) {
		var file []byte
		datadriven.RunTest(t, path, func(t *testing.T, d *datadriven.TestData) string {
			switch d.Cmd {
			case "file":
				file = []byte(d.Input + "\n")
				return ""
			case "choose": // [least=10] [most=100]: lines "COMPONENT max memory HAS WANTS"
				l := Limits{10, 100}
				d.MaybeScanArgs(t, "least", &l.Least)
				d.MaybeScanArgs(t, "most", &l.Most)
				var out strings.Builder
				chosen := Choose(bounds(t, d), l)
				for i := range chosen {
					fmt.Fprintln(&out, chosen[i].String())
				}
				return out.String()
			case "write": // NAMESPACE [until=DATE]: the same lines; the file is then the one that was written
				last := until
				for _, arg := range d.CmdArgs {
					if arg.Key == "until" {
						last, _ = Until(prefix + arg.Vals[0])
					}
				}
				text, err := Write(file, d.CmdArgs[0].Key, bounds(t, d), last)
				if err != nil {
					return "error: " + err.Error() + "\n"
				}
				file = text
				return string(text)
			}
			d.Fatalf(t, "there is no such command")
			return ""
		})
	})
}

func bounds(t *testing.T, d *datadriven.TestData) (all []Bound) {
	for line := range strings.Lines(d.Input) {
		var b Bound
		if _, err := fmt.Sscan(line, &b.Component, &b.Which, &b.Resource, &b.Has, &b.Wants); err != nil {
			d.Fatalf(t, "%s: %v", line, err)
		}
		if b.Resource == "memory" {
			b.Has, b.Wants = b.Has<<20, b.Wants<<20
		}
		all = append(all, b)
	}
	return all
}

// Whatever a file has: if something is written into it, it is YAML with the proposal, all else is as it was, and writing again changes nothing.
func FuzzWrite(f *testing.F) {
	f.Add("    policies:\n      nights: {}\n", "# end\n")
	f.Add("    labels: {a: b}\n", "---\nkind: x\n")
	f.Add("    policies: {}\n", "")
	f.Fuzz(func(t *testing.T, before, after string) {
		file := []byte("spec:\n  targetNamespace: a\n  values:\n    tenants: {one: {}}\n" + before + after)
		all := []Bound{{"etcd", "max", "memory", 1 << 30, 2 << 30}}
		once, err := Write(file, "a", all, until)
		if err != nil {
			return
		}
		values, err := valuesOf(once, "a")
		if err != nil {
			t.Fatalf("%v in\n%s", err, once)
		}
		_, policies := child(values, "policies")
		if _, policy := child(policies, Name(until)); policy == nil || len(settingsOf(policy)) == 0 {
			t.Fatalf("no proposal in\n%s", once)
		}
		twice, err := Write(once, "a", all, until)
		if err != nil || !bytes.Equal(once, twice) {
			t.Fatalf("%v: written again it is\n%s\ninstead of\n%s", err, twice, once)
		}
		was, is := decoded(t, file), decoded(t, once)
		if was != is {
			t.Fatalf("the rest was\n%s\nand is\n%s", was, is)
		}
	})
}

// decoded is all that a file says beside proposals.
func decoded(t *testing.T, file []byte) string {
	t.Helper()
	d := yaml.NewDecoder(bytes.NewReader(file))
	var all []any
	for {
		var one map[string]any
		if d.Decode(&one) != nil {
			return fmt.Sprint(all)
		}
		spec, _ := one["spec"].(map[string]any)
		values, _ := spec["values"].(map[string]any)
		if policies, ok := values["policies"].(map[string]any); ok {
			for name := range policies {
				if _, proposed := Until(name); proposed {
					delete(policies, name)
				}
			}
		}
		if policies, there := values["policies"]; there && (policies == nil || len(fmt.Sprint(policies)) == len("map[]")) {
			delete(values, "policies")
		}
		all = append(all, one)
	}
}

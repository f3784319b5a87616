package tenants

import (
	"fmt"
	"strings"
	"testing"

	promconfig "github.com/prometheus/prometheus/config"
	"github.com/prometheus/prometheus/model/labels"
	"github.com/prometheus/prometheus/model/relabel"

	"github.com/metapilot/metapilot/kvass/config"
)

func TestMetricSelection(t *testing.T) {
	const needed = "apiserver_request_total"
	for text, want := range map[string]string{
		"":                                     needed + " go_threads x_bucket 0",
		"{set: Minimal, sampleLimit: 9}":       needed + " 9",
		"\uFEFFset: Standard\r\n":              needed + " go_threads 0",
		"{set: Minimal, keep: ['^x_.*$', go]}": needed + " x_bucket 0",
		"{set: Standard, keep: [.*], drop: [go_.*]}":                            needed + " x_bucket 0",
		"{set: Minimal, overrides: {other/a: {set: All}, fleet/b: {set: All}}}": needed + " 0",
		"{sampleLimit: 9, drop: [go_.*], overrides: {fleet: {set: Minimal, sampleLimit: 5}, " +
			"fleet/a: {set: Standard, drop: []}}}": needed + " go_threads 5",
	} {
		metrics, err := ParseMetrics(text)
		must(t, err)
		raw, err := Render(secret(t, "tc-a", "a"), metrics)
		must(t, err)
		f, err := config.ParseJobs("tc-a.yml", raw, promconfig.DefaultGlobalConfig)
		must(t, err)
		got := ""
		for _, name := range []string{needed, "go_threads", "x_bucket"} {
			b := labels.NewBuilder(labels.FromStrings("__name__", name))
			if relabel.ProcessBuilder(b, f.Jobs[0].MetricRelabelConfigs...) {
				b.Labels().Range(func(l labels.Label) { got += l.Value + " " })
			}
		}
		if got += fmt.Sprint(f.Jobs[0].SampleLimit); got != want {
			t.Errorf("%s: got %q, want %q", text, got, want)
		}
	}
}

func TestInvalidMetricsAreRejected(t *testing.T) {
	for text, want := range map[string]string{
		"set: minimal":               "expected Minimal, Standard or All",
		"sets: Minimal":              `unknown field "sets"`,
		"sampleLimit: -1":            "sampleLimit",
		"keep: ['a)|(b']":            "invalid metric name pattern",
		`drop: ['\Qa']`:              "invalid metric name pattern",
		"overrides: {a/b/c: {}}":     "expected <namespace> or <namespace>/<name>",
		"overrides: {a/b: {set: x}}": "overrides: a/b: unknown set",
	} {
		if _, err := ParseMetrics(text); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want %q", text, err, want)
		}
	}
}

package main

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/metapilot/metapilot/e2e/bench"
	"github.com/metapilot/metapilot/e2e/bench/trace"
)

// writeTrace writes two days of a seeded series, starting at the given sample.
func writeTrace(t *testing.T, traces, file string, from int) {
	t.Helper()
	text := []byte("ts,value\n")
	for _, p := range trace.LevelShifts(1, 1)[0].Points[from : from+2*samplesPerDay] {
		text = fmt.Appendf(text, "%d,%g\n", p.At.Unix(), p.Amount)
	}
	file = filepath.Join(traces, file)
	if err := os.MkdirAll(filepath.Dir(file), 0o755); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(file, text, 0o644); err != nil {
		t.Fatal(err)
	}
}

// runWith returns the printed output and the rows of savings.json by metric.
func runWith(t *testing.T, args ...string) (string, map[string]bench.Row, error) {
	t.Helper()
	var printed strings.Builder
	o, err := parseOptions(append([]string{"-out", t.TempDir(), "-tenants", "1", "-days", "2", "-fleet", "0"}, args...))
	if err != nil {
		return "", nil, err
	}
	if err := run(&printed, o); err != nil {
		return "", nil, err
	}
	rows, err := bench.Read(o.out, "savings")
	byMetric := map[string]bench.Row{}
	for _, row := range rows {
		byMetric[row.Metric] = row
	}
	return printed.String(), byMetric, err
}

func TestFleetIsPackedByEveryEntrant(t *testing.T) {
	traces := t.TempDir()
	writeTrace(t, traces, "nab/a.csv", 0)
	printed, rows, err := runWith(t, "-traces", traces, "-sets", "nab", "-nodes-only", "-fleet", "3", "-kinds", "1",
		"-tuned-fleet", "-scan-interval", "24h")
	if err != nil {
		t.Fatal(err)
	}
	for _, metric := range []string{
		"nab_nodes_vs_gardener_vpa", "nab_memory_bound_nodes_vs_gardener_vpa", "nab_default_nodes_vs_auto", "nab_nodes_vs_tuned_vpa",
		"node_overload_percent", "moves_vs_gardener_vpa", "node_memory_exhausted_vs_gardener_vpa",
	} {
		if row := rows[metric]; row.Ours == nil || row.Holds == nil || !strings.Contains(printed, "21 pods") {
			t.Errorf("%s has no value or no verdict: %+v\n%s", metric, row, printed)
		}
	}
}

func TestMissingSetsHaveNullRowsWithTheReason(t *testing.T) {
	traces := t.TempDir()
	writeTrace(t, traces, "nab/a.csv", 0)
	printed, rows, err := runWith(t, "-traces", traces, "-v")
	if err != nil {
		t.Fatal(err)
	}
	for _, metric := range []string{
		"nab_applied_over_recommended", "nab_applied_exceed_percent", "scale_down_restarts", "scale_down_oom_kills", "changes_per_day",
	} {
		if row := rows[metric]; row.Ours == nil || row.Holds == nil {
			t.Errorf("%s has no value or no verdict: %+v", metric, row)
		}
	}
	for metric, reason := range map[string]string{
		"azure_applied_over_recommended": "azure-cpu", "crane_cost_vs_tuned_vpa": "crane", "memory_above_request_percent": "google-memory",
	} {
		if row := rows[metric]; row.Ours != nil || row.Holds != nil || !strings.Contains(row.How, reason) {
			t.Errorf("%s: got %+v, want no value, and a reason that names %s", metric, row, reason)
		}
	}
	if !strings.Contains(printed, "nab/a ") {
		t.Errorf("-v printed no line for nab/a:\n%s", printed)
	}
}

func TestSyntheticSetNeedsNoTraces(t *testing.T) {
	_, rows, err := runWith(t, "-rivals=false")
	if err != nil {
		t.Fatal(err)
	}
	for metric, measured := range map[string]bool{
		"synthetic_applied_over_recommended": true, "synthetic_memory_above_request_percent": true,
		"synthetic_cost_vs_gardener_vpa": false, "google_applied_exceed_percent": false, "scale_down_oom_kills": false,
	} {
		if row, ok := rows[metric]; !ok || (row.Ours != nil) != measured {
			t.Errorf("%s: got %+v, want measured: %v", metric, row, measured)
		}
	}
}

func TestDecisionsAreListedWithTimeAndReason(t *testing.T) {
	traces := t.TempDir()
	writeTrace(t, traces, "nab/a.csv", 0)
	printed, _, err := runWith(t, "-traces", traces, "-decisions", "a")
	if err != nil || !strings.Contains(printed, "2026-03-0") || !strings.Contains(printed, "100m -> ") {
		t.Errorf("got error %v and no scale-up from the preset's 100m in:\n%s", err, printed)
	}
}

func TestBadInputIsRejected(t *testing.T) {
	unpaired, shifted := t.TempDir(), t.TempDir()
	writeTrace(t, unpaired, "google-cpu/a.csv", 0)
	writeTrace(t, unpaired, "google-memory/b.csv", 0)
	writeTrace(t, shifted, "google-cpu/a.csv", 0)
	writeTrace(t, shifted, "google-memory/a.csv", 1)
	for want, args := range map[string][]string{
		"google-memory has no a.csv":  {"-traces", unpaired},
		"a.csv has other timestamps":  {"-traces", shifted},
		"-traces: ":                   {"-traces", filepath.Join(shifted, "absent")},
		`unknown set "borg"`:          {"-sets", "nab,borg"},
		"not longer than the warm-up": {"-warmup", "48h"},
		`unknown value "half"`:        {"-split", "half"},
		"must be at least 1":          {"-max-volumes", "0"},
		`no series "absent"`:          {"-decisions", "absent"},
		`unexpected argument "false"`: {"-rivals", "false"},
	} {
		if _, _, err := runWith(t, args...); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%v: got error %v, want one with %q", args, err, want)
		}
	}
}

package main

import (
	"bytes"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"golang.org/x/text/encoding/unicode"
)

const (
	enablePolicy = `{"apiVersion": "metapilot.io/v1alpha1", "kind": "ScalingPolicy",
 "metadata": {"name": "enable", "namespace": "metapilot-system"}, "spec": {"mode": {"down": "Auto"}}}`
	limitPolicy = `{"apiVersion": "metapilot.io/v1alpha1", "kind": "ScalingPolicy",
 "metadata": {"name": "limit", "namespace": "metapilot-system"},
 "spec": {"priority": 5, "defaults": {"bounds": {"min": {"cpu": "3"}}}}}`
	foreignObjects = "{apiVersion: v1, kind: Namespace, metadata: {name: a}}\n---\n" +
		"{apiVersion: metapilot.io/v1alpha1, kind: TenantCluster, metadata: {name: a}}\n"
)

func simulateInput(t *testing.T, stdin string, args ...string) (stdout, stderr string, err error) {
	t.Helper()
	var out, errs bytes.Buffer
	cmd := command()
	cmd.SetArgs(append([]string{"simulate", "--from", "fleet.snapshot", "-o", "yaml"}, args...))
	cmd.SetIn(strings.NewReader(stdin))
	cmd.SetOut(&out)
	cmd.SetErr(&errs)
	err = cmd.ExecuteContext(t.Context())
	return out.String(), errs.String(), err
}

func TestSimulateReadsWhatKubectlReads(t *testing.T) {
	t.Chdir(t.TempDir())
	h := weekHeader()
	h.To = h.From.Add(48 * time.Hour)
	var fleet bytes.Buffer
	fleetOf(t, &fleet, *h, 1)
	must(t, os.MkdirAll(filepath.Join("policies", "limits"), 0o700))
	for name, text := range map[string]string{
		"fleet.snapshot": fleet.String(), "policies/enable.yml": enablePolicy, "policies/limits/cpu.json": limitPolicy,
	} {
		must(t, os.WriteFile(name, []byte(text), 0o600))
	}
	want, _, err := simulateInput(t, "", "-f", "policies/enable.yml", "-f", "policies/limits")
	must(t, err)
	if got, stderr, err := simulateInput(t, "", "-f", "policies"); err != nil || got == want || !strings.Contains(stderr, "Ignored policies/limits") {
		t.Errorf("without the second policy: got %v, %q and\n%s", err, stderr, got)
	}

	both := enablePolicy + "\n---\n" + limitPolicy
	utf16, err := unicode.UTF16(unicode.LittleEndian, unicode.UseBOM).NewEncoder().String(both)
	must(t, err)
	for name, tc := range map[string]struct{ stdin, args, stderr string }{
		"directory":   {"", "-R -f policies", ""},
		"UTF-16":      {utf16, "-f -", ""},
		"JSON stream": {enablePolicy + limitPolicy, "-f -", ""},
		"List":        {"{apiVersion: v1, kind: List, items: [" + enablePolicy + ", " + limitPolicy + "]}", "-f -", ""},
		"namespace":   {strings.ReplaceAll(both, `, "namespace": "metapilot-system"`, ""), "-f - -n metapilot-system", ""},
		"other kinds": {both + "\n---\n" + foreignObjects, "-f -", "Skipped objects of other kinds: 1 Namespace, 1 TenantCluster.\n"},
	} {
		got, stderr, err := simulateInput(t, tc.stdin, strings.Fields(tc.args)...)
		if err != nil || got != want || stderr != tc.stderr {
			t.Errorf("%s: got %v, %q and\n%s\nwant\n%s", name, err, stderr, got, want)
		}
	}
}

func TestSimulateRejectsInput(t *testing.T) {
	invalid := strings.Replace(limitPolicy, `"3"`, "0.25", 1)
	for stdin, want := range map[string]string{
		"":                          "no ScalingPolicy or ClusterScaler found in -",
		foreignObjects:              "no ScalingPolicy or ClusterScaler found in -",
		invalid:                     "stdin:3: spec.defaults.bounds.min.cpu: Invalid value: 0.25: the API server accepts only an integer or a string; write 250m",
		strings.Repeat(invalid, 57): "too many errors; not checked: 7 objects",
		enablePolicy + strings.Replace(limitPolicy, "ScalingP", "Scalingp", 1): "write ScalingPolicy",
	} {
		if _, _, err := simulateInput(t, stdin, "-f", "-"); err == nil || !strings.HasSuffix(err.Error(), want) {
			t.Errorf("got %v, want it to end in %q", err, want)
		}
	}
}

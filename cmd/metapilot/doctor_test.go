package main

import (
	"bytes"
	"encoding/json"
	"path/filepath"
	"strings"
	"testing"

	"github.com/metapilot/metapilot/cmd/metapilot/internal/doctor"
)

func TestDoctorReportsAMissingKubeconfigAndFails(t *testing.T) {
	missing := filepath.Join(t.TempDir(), "missing")
	run := func(format string) (string, error) {
		var out bytes.Buffer
		root := command()
		root.SetOut(&out)
		root.SetArgs([]string{"doctor", "--kubeconfig", missing, "-o", format})
		err := root.ExecuteContext(t.Context())
		return out.String(), err
	}
	if out, err := run("text"); err == nil || !strings.HasPrefix(out, "FAIL  api-server") || !strings.Contains(out, "remedy: ") {
		t.Errorf("text: %v\n%s", err, out)
	}
	out, err := run("json")
	var report doctor.Report
	if err == nil || json.Unmarshal([]byte(out), &report) != nil || report.Status != doctor.Fail || !strings.Contains(out, missing) {
		t.Errorf("json: %v\n%s", err, out)
	}
	if out, err := run("xml"); out != "" || err == nil || !strings.Contains(err.Error(), "use text, wide, json or yaml") {
		t.Errorf("xml: %v\n%s", err, out)
	}
}

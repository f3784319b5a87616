package config_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/cockroachdb/datadriven"

	"github.com/metapilot/metapilot/kvass/config"
)

// TestErrorsNameTheLineAndTheRemedy: each file of testdata/wrong.txt is answered with an error or with warnings that name the line.
func TestErrorsNameTheLineAndTheRemedy(t *testing.T) {
	datadriven.RunTest(t, "testdata/wrong.txt", func(t *testing.T, d *datadriven.TestData) string {
		folder := t.TempDir()
		path := filepath.Join(folder, "prometheus.yml")
		if err := os.WriteFile(path, []byte(strings.ReplaceAll(d.Input, "<tab>", "\t")), 0o600); err != nil {
			t.Fatal(err)
		}
		f, err := config.Read(path)
		said := ""
		if err != nil {
			said = err.Error() + "\n"
		} else {
			said = strings.Join(append(f.Warnings, ""), "\n")
		}
		if err == nil && f.Blind {
			said += "Targets are lacking.\n"
		}
		if strings.Contains(said, "hunter2") {
			t.Errorf("%s: a secret is said: %s", d.Pos, said)
		}
		return strings.ReplaceAll(said, folder+"/", "")
	})
}

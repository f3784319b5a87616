package plan

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/metapilot/metapilot/scaler/estimator"
)

// A guard that never holds in a scenario file, or an estimator that never proposes in one, is shown to nobody who changes it.
func TestEveryGuardAndEstimatorHasAScenario(t *testing.T) {
	files, err := filepath.Glob("testdata/scenarios/*.txt")
	if err != nil {
		t.Fatal(err)
	}
	var all strings.Builder
	for _, f := range files {
		text, err := os.ReadFile(f)
		if err != nil {
			t.Fatal(err)
		}
		all.Write(text)
	}
	for _, g := range guards {
		trims := g.name == "step" && strings.Contains(all.String(), "\nstep: ") // it never holds
		if !trims && !strings.Contains(all.String(), "\nheld by "+g.name+",") && !strings.Contains(all.String(), "\nheld by "+g.name+" until") {
			t.Errorf("guard %s holds in no file of testdata/scenarios", g.name)
		}
	}
	for _, e := range estimator.All {
		if !strings.Contains(all.String(), "\n"+e.Name+" proposes ") {
			t.Errorf("estimator %s proposes in no file of testdata/scenarios", e.Name)
		}
	}
}

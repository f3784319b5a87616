// Package oracle compares gitops report with what Flux's own controllers do to generated repositories. They run as
// processes against two bare API servers, so it needs no meta cluster. It needs make assets bin/metapilot.
package oracle

import (
	"encoding/json"
	"flag"
	"fmt"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/metapilot/metapilot/internal/testing/require"
	"github.com/metapilot/metapilot/internal/testing/testseed"
)

var (
	cases     = flag.Int("cases", 60, "number of generated repositories")
	metapilot = flag.String("metapilot", "../../../../bin/metapilot", "the program under test")
)

func TestReportAgreesWithFlux(t *testing.T) {
	f, seed := startFlux(t), testseed.Get(t)
	for i := range *cases {
		t.Run(fmt.Sprint(i), func(t *testing.T) {
			t.Parallel()
			model := generate(fmt.Sprint("case-", i), rand.New(rand.NewPCG(seed, uint64(i))))
			r := f.newRepository(t, model)
			r.commit(model.files())
			r.bootstrap()
			before := r.settle()
			if len(before) != model.appliedTenants() {
				t.Fatalf("Flux has applied %v, want %d tenants; its status: %s", before, model.appliedTenants(), r.status())
			}
			changes := model.change(i)
			r.commit(model.files())
			report, after := r.report(), r.settle()
			deleted, changed := harm(before, after)
			t.Logf("%s: exit %d; Flux deletes %v and changes %v", strings.Join(changes, ", "), report.code, deleted, changed)
			report.checkComplete(t, deleted, changed)
			for key := range before {
				if slices.Contains(report.Effects, effect{"Deleted", key.name}) && !slices.Contains(deleted, key.name) && !model.racing[key.name] {
					t.Errorf("%s is reported as deleted, but stays", key.name)
				}
			}
			if model.onlyUnrelated && report.code != 0 {
				t.Error("an unrelated edit is not green")
			}
			if t.Failed() {
				t.Logf("%s\n%s\n%s", report.text, r.git("show", "--format="), r.status())
			}
		})
	}
}

// harm returns the names of the tenants that are gone or recreated, and of those whose spec has changed.
func harm(before, after map[tenantKey]tenantState) (deleted, changed []string) {
	for key, old := range before {
		if next := after[key]; next.uid != old.uid {
			deleted = append(deleted, key.name)
		} else if next != old {
			changed = append(changed, key.name)
		}
	}
	return deleted, changed
}

type report struct {
	Effects []effect
	code    int
	text    string
}

type effect struct{ Kind, Name string }

func (r *repository) report() (result report) {
	file := filepath.Join(r.TempDir(), "report.json")
	cmd := exec.CommandContext(r.Context(), *metapilot, "gitops", "report", "-C", r.folder, "HEAD~1", "HEAD",
		"--fail-on", "risk", "-o", "wide", "-o", "json="+file)
	out, runErr := cmd.CombinedOutput()
	text, err := os.ReadFile(file)
	if err != nil {
		r.Fatalf("there is no report: %v: %s", runErr, out)
	}
	must(r, json.Unmarshal(text, &result))
	result.code, result.text = cmd.ProcessState.ExitCode(), string(out)
	return result
}

func (r report) checkComplete(t *testing.T, deleted, changed []string) {
	const notAssessed = 2
	for _, name := range slices.Concat(deleted, changed) {
		named := slices.ContainsFunc(r.Effects, func(e effect) bool {
			return e.Name == name && (e.Kind == "Deleted" || e.Kind != "Created" && !slices.Contains(deleted, name))
		})
		if r.code == 0 || r.code != notAssessed && !named {
			t.Errorf("the report misses that Flux deletes or changes %s", name)
		}
	}
}

var must = require.NoError

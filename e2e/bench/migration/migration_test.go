// Package migration measures migrations, splits and mirrors with real processes. It is a test, so that it shares its
// steps with the fault tests; it runs only with -out.
package migration

import (
	"flag"
	"maps"
	"os"
	"slices"
	"testing"

	"github.com/metapilot/metapilot/e2e/bench"
	"github.com/metapilot/metapilot/e2e/migration/rig"
)

var out = flag.String("out", "", "folder for migration.json")

// measurements run one at a time. The rows of those that -run skips are kept.
var measurements = map[string]func(*testing.T) []bench.Row{
	"cutover": measureCutovers, "memory": measureMemory, "mirror": measureMirror,
}

func TestMigration(t *testing.T) {
	if *out == "" {
		t.Skip("a benchmark: run make bench-migration")
	}
	rows, err := bench.Read(*out, "migration")
	rig.Must(t, err)
	for _, name := range slices.Sorted(maps.Keys(measurements)) {
		t.Run(name, func(t *testing.T) {
			for _, row := range measurements[name](t) {
				if i := slices.IndexFunc(rows, func(old bench.Row) bool { return old.Metric == row.Metric }); i >= 0 {
					rows[i] = row
				} else {
					rows = append(rows, row)
				}
				if row.Aim == "<= 0" && !*row.Holds {
					t.Errorf("%s is not 0", row.Metric)
				}
			}
		})
	}
	rig.Must(t, bench.Write(os.Stdout, *out, "migration", rows))
}

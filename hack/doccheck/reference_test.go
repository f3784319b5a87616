package doccheck

import (
	"path"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/metapilot/metapilot/scaler/estimator"
	"github.com/metapilot/metapilot/scaler/model"
)

var (
	firstCell = regexp.MustCompile("(?m)^\\| (`[^|]+) \\|")
	// The guard list is not exported, so its entries are read from the source. A name is a literal or a constant.
	guardList  = regexp.MustCompile(`(?ms)^var guards = .*?^}`)
	guardEntry = regexp.MustCompile(`(?m)^\t\{(?:name: )?(?:"([a-z-]+)"|(\w+)),`)
	// Some proposals are made outside estimator.All and set their name directly.
	inlineEstimator = regexp.MustCompile(`\bEstimator(?::|\b[\w., ]* =) +"([a-z-]+)"`)
)

// source returns the production code of the packages.
func source(t *testing.T, packages ...string) string {
	t.Helper()
	var all strings.Builder
	for _, file := range filesWith(t, ".go") {
		if slices.Contains(packages, path.Dir(file)) && !strings.HasSuffix(file, "_test.go") {
			all.WriteString(read(t, file))
		}
	}
	return all.String()
}

// checkRows compares the names in the first column of the page's tables with those in the code.
func checkRows(t *testing.T, page string, names []string) {
	t.Helper()
	var rows []string
	for _, cell := range firstCell.FindAllStringSubmatch(read(t, page), -1) {
		for _, name := range codeSpan.FindAllString(cell[1], -1) {
			rows = append(rows, strings.Trim(name, "`"))
		}
	}
	for _, name := range names {
		if !slices.Contains(rows, name) {
			t.Errorf("%s has no row for %s", page, name)
		}
	}
	for _, name := range rows {
		if !slices.Contains(names, name) {
			t.Errorf("%s has a row for %s, which is not in the code", page, name)
		}
	}
}

func TestEveryGuardIsDocumented(t *testing.T) {
	code := source(t, "scaler/plan")
	var names []string
	for _, entry := range guardEntry.FindAllStringSubmatch(guardList.FindString(code), -1) {
		name := entry[1]
		if name == "" {
			constant := regexp.MustCompile(`\b` + entry[2] + ` += "([a-z-]+)"`).FindStringSubmatch(code)
			if constant == nil {
				t.Fatalf("scaler/plan has no string constant %s", entry[2])
			}
			name = constant[1]
		}
		names = append(names, name)
	}
	checkRows(t, "docs/reference/guards.md", names)
}

func TestEveryEstimatorIsDocumented(t *testing.T) {
	names := []string{string(model.Replicas)}
	for _, e := range estimator.All {
		names = append(names, e.Name)
	}
	for _, match := range inlineEstimator.FindAllStringSubmatch(source(t, "scaler/plan", "scaler/estimator"), -1) {
		names = append(names, match[1])
	}
	checkRows(t, "docs/reference/estimators.md", names)
}

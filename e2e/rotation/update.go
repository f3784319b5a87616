package main

import (
	"bytes"
	"encoding/json"
	"fmt"
	"math"
	"os"
	"path"
	"strings"
)

// runUpdate sets the duration of each listed test that has passed in a report, and keeps all other lines.
func runUpdate(list string, reports []string) error {
	lines, entries, err := readList(list)
	if err != nil {
		return err
	}
	seconds, passed := map[[2]string]float64{}, map[[2]string]bool{}
	for _, report := range reports {
		text, err := os.ReadFile(report)
		if err != nil {
			return fmt.Errorf("%w; make e2e writes the reports", err)
		}
		for line := range bytes.Lines(text) {
			var event struct {
				Action, Package, Test string
				Elapsed               float64
			}
			if json.Unmarshal(line, &event) == nil && event.Action == "pass" { // An interrupted run leaves half a line.
				// A test's time excludes its parallel subtests, so take the longest. Its own event follows theirs.
				test, _, isSubtest := strings.Cut(event.Test, "/")
				key := [2]string{path.Base(event.Package), test}
				seconds[key], passed[key] = max(seconds[key], event.Elapsed), !isSubtest
			}
		}
	}
	for _, e := range entries {
		if key := [2]string{e.suite, e.test}; passed[key] {
			lines[e.line] = fmt.Sprintf("%s %s %.0fs", e.suite, e.test, max(1, math.Ceil(seconds[key])))
		}
	}
	return os.WriteFile(list, []byte(strings.Join(lines, "\n")), 0o644)
}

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
	seconds := map[[2]string]float64{}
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
				seconds[[2]string{path.Base(event.Package), event.Test}] = event.Elapsed
			}
		}
	}
	for _, e := range entries {
		if elapsed, passed := seconds[[2]string{e.suite, e.test}]; passed {
			lines[e.line] = fmt.Sprintf("%s %s %.0fs", e.suite, e.test, max(1, math.Ceil(elapsed)))
		}
	}
	return os.WriteFile(list, []byte(strings.Join(lines, "\n")), 0o644)
}

package main

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"text/tabwriter"

	"github.com/metapilot/metapilot/e2e/bench/chart"
	"github.com/metapilot/metapilot/e2e/bench/trace"
	"github.com/metapilot/metapilot/e2e/bench/vpa"
)

// drawFrontier sweeps from little slack to little that exceeds: VPA by its percentile, ours by multiples of what auto recommends.
func drawFrontier(o options, set string, all []trace.Series) error {
	sweep := map[string]func() recommender{}
	for _, percentile := range []float64{0.5, 0.8, 0.9, 0.95, 0.98, 0.99, 1} {
		sweep[fmt.Sprintf("vpa p%g", 100*percentile)] = func() recommender { return theirs{vpa.NewAt(percentile)} }
	}
	for _, times := range []float64{0.8, 0.85, 0.9, 0.95, 1, 1.05, 1.1, 1.2} {
		sweep[fmt.Sprintf("ours x%.2f", times)] = func() recommender { return newOursTimes("auto", times) }
	}
	results := compare(all, sweep, false)
	names := make([]string, 0, len(results))
	for name := range results {
		names = append(names, name)
	}
	slices.SortFunc(names, func(a, b string) int {
		if by := strings.Compare(a[:3], b[:3]); by != 0 {
			return by
		}
		return int(1000 * (results[a].slack - results[b].slack))
	})
	w := tabwriter.NewWriter(os.Stdout, 0, 4, 2, ' ', 0)
	fmt.Fprintf(w, "%s\tSLACK %%\tEXCEED %%\tCHANGES/d\n", strings.ToUpper(set))
	for _, name := range names {
		r := results[name]
		fmt.Fprintf(w, "%s\t%.1f\t%.2f\t%.2f\n", name, r.slack, r.exceed, r.changes)
	}
	if err := w.Flush(); err != nil {
		return err
	}
	return os.WriteFile(filepath.Join(o.out, "recommender-frontier-"+set+".svg"), []byte(picture(set, names, results)), 0o644)
}

// maxExceeded is the highest exceedance that is plotted, in percent. Higher ones would flatten the rest of the chart.
const maxExceeded = 8

// picture plots exceedance against slack; closer to the lower left corner is better.
func picture(set string, names []string, results map[string]result) string {
	frontier := func(prefix, legend string, color chart.Color) chart.Series {
		series := chart.Series{Name: legend, Color: color, Style: chart.LinePoints}
		for _, name := range names {
			if r := results[name]; strings.HasPrefix(name, prefix) && r.slack >= 0 && r.exceed <= maxExceeded {
				series.Points = append(series.Points, chart.Point{X: r.slack, Y: r.exceed})
			}
		}
		return series
	}
	return chart.SVG(1, chart.Panel{
		Title: strings.ToUpper(set),
		X:     chart.Axis{Label: "unused request, %"},
		Y:     chart.Axis{Label: "samples above the request, %"},
		Series: []chart.Series{
			frontier("ours", "ours, by multiplier", chart.Green),
			frontier("vpa", "VPA, by percentile", chart.Red),
		},
	})
}

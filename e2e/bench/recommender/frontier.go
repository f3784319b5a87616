package main

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"text/tabwriter"

	"github.com/metapilot/metapilot/e2e/bench/chart"
	"github.com/metapilot/metapilot/e2e/bench/trace"
	"github.com/metapilot/metapilot/recommender/estimator"
)

// frontierPercents are the target exceedances that the chart compares.
var frontierPercents = []float64{0.05, 0.1, 0.25, 0.5, 1, 2, 5}

// drawFrontier plots exceedance against slack, for auto and for the cheapest VPA at each target exceedance.
func drawFrontier(o options, d *dataset) error {
	ours := chart.Series{Name: "auto, by target exceedance", Color: chart.Green, Style: chart.LinePoints}
	theirs := chart.Series{Name: "VPA, best percentile and margin", Color: chart.Red, Style: chart.LinePoints}
	w := tabwriter.NewWriter(os.Stdout, 0, 4, 2, ' ', 0)
	fmt.Fprintf(w, "%s TARGET %%\tEXCEED %%\tSLACK %%\tCHANGES/d\tTUNED VPA\tEXCEED %%\tSLACK %%\n", strings.ToUpper(d.name))
	for _, percent := range frontierPercents {
		settings := estimator.DefaultSettings()
		settings.TargetExceedance = percent / 100
		r := d.replay(func() recommender { return newAuto(settings) }).Total()
		setting, tuned := d.vpa.Tuned(r.Exceed, trace.NoSeries)
		ours.Points = append(ours.Points, chart.Point{X: r.Slack(), Y: r.Exceed})
		theirs.Points = append(theirs.Points, chart.Point{X: tuned.Slack(), Y: tuned.Exceed})
		fmt.Fprintf(w, "%g\t%.2f\t%.1f\t%.2f\t%s\t%.2f\t%.1f\n", percent, r.Exceed, r.Slack(), r.Changes, setting, tuned.Exceed, tuned.Slack())
	}
	if err := w.Flush(); err != nil {
		return err
	}
	picture := chart.SVG(1, chart.Panel{
		Title:  strings.ToUpper(d.name),
		X:      chart.Axis{Label: "unused core-hours, %"},
		Y:      chart.Axis{Label: "samples above the request, %"},
		Series: []chart.Series{ours, theirs},
	})
	return os.WriteFile(filepath.Join(o.out, "recommender-frontier-"+d.name+".svg"), []byte(picture), 0o644)
}

package main

import (
	"fmt"

	"github.com/metapilot/metapilot/e2e/bench/chart"
)

// drawChart returns an SVG image that plots each of targetMetrics against the number of tenants.
func drawChart(all []size) string {
	var panels []chart.Panel
	for n, measure := range targetMetrics {
		ours := chart.Series{Name: "measured", Color: chart.Green, Style: chart.LinePoints}
		aim := chart.Series{Name: fmt.Sprintf("aim %g", measure.aim), Color: chart.Red, Style: chart.Dashed}
		for _, s := range all {
			tenants := float64(s.tenants)
			ours.Points = append(ours.Points, chart.Point{X: tenants, Y: s.ours[n], Label: fmt.Sprintf("%.3g", s.ours[n])})
			aim.Points = append(aim.Points, chart.Point{X: tenants, Y: measure.aim})
		}
		aim.Points = append(aim.Points, chart.Point{X: targetSize, Y: measure.aim})
		panels = append(panels, chart.Panel{
			Title: measure.unit, X: chart.Axis{Label: "tenants", Log: true}, Series: []chart.Series{ours, aim},
		})
	}
	return chart.SVG(2, panels...)
}

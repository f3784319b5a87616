package main

import (
	"fmt"

	"github.com/metapilot/metapilot/e2e/bench/chart"
)

// drawChart returns an SVG image that plots each of targetMetrics against the number of tenants.
func drawChart(all []sizeValues) string {
	var panels []chart.Panel
	for n, target := range targetMetrics {
		measured := chart.Series{Name: "measured", Color: chart.Green, Style: chart.LinePoints}
		limit := chart.Series{Name: fmt.Sprintf("aim %g", target.limit), Color: chart.Red, Style: chart.Dashed}
		for _, s := range all {
			tenants := float64(s.tenants)
			measured.Points = append(measured.Points, chart.Point{X: tenants, Y: s.values[n], Label: fmt.Sprintf("%.3g", s.values[n])})
			limit.Points = append(limit.Points, chart.Point{X: tenants, Y: target.limit})
		}
		limit.Points = append(limit.Points, chart.Point{X: targetSize, Y: target.limit})
		panels = append(panels, chart.Panel{
			Title: target.unit, X: chart.Axis{Label: "tenants", Log: true}, Series: []chart.Series{measured, limit},
		})
	}
	return chart.SVG(2, panels...)
}

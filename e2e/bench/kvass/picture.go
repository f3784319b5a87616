package main

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"

	"github.com/metapilot/metapilot/e2e/bench/chart"
)

// drawLoads plots the load of every shard, fullest first, with one line for each placement strategy.
func drawLoads(folder string, loads [len(strategies)][]float64) error {
	panel := chart.Panel{
		Title: fmt.Sprintf("%d targets on %d shards", tenants*len(componentWeights), comparedShards),
		X:     chart.Axis{Label: "shards, fullest first"},
		Y:     chart.Axis{Label: "series / capacity"},
	}
	colors := [len(strategies)]chart.Color{chart.Green, chart.Red, chart.Blue, chart.Orange}
	for i, strategy := range strategies {
		series, overloaded := chart.Series{Color: colors[i]}, 0
		for rank, load := range slices.Backward(slices.Sorted(slices.Values(loads[i]))) {
			series.Points = append(series.Points, chart.Point{X: float64(len(loads[i]) - rank), Y: load})
			if load > 1 {
				overloaded++
			}
		}
		series.Name = fmt.Sprintf("%s: %d over", strategy.name, overloaded)
		panel.Series = append(panel.Series, series)
	}
	panel.Series = append(panel.Series, chart.Series{
		Name: "capacity", Color: chart.Gray, Style: chart.Dashed, Points: []chart.Point{{X: 1, Y: 1}, {X: comparedShards, Y: 1}},
	})
	if err := os.MkdirAll(folder, 0o755); err != nil {
		return err
	}
	return os.WriteFile(filepath.Join(folder, "kvass-loads.svg"), []byte(chart.SVG(1, panel)), 0o644)
}

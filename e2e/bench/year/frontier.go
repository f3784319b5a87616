package main

import (
	"os"
	"path/filepath"
	"strings"

	"github.com/metapilot/metapilot/e2e/bench/chart"
)

// minShortfall stands in for a shortfall of zero, which a log axis cannot show.
const minShortfall = 1e-4

// writeFrontier plots shortfall against cost, for CPU and memory; closer to the lower left corner is better.
func (t *total) writeFrontier(folder, name string) error {
	const secondsPerYear = 365 * 86400
	cpu := chart.Panel{
		Title: "CPU",
		X:     chart.Axis{Label: "core-hours / oracle's", Log: true},
		Y:     chart.Axis{Label: "time with too little CPU, %", Log: true},
		Series: t.frontier(func(a *account) (cost, shortfall float64) {
			return a.coreHours() / max(t.oracles[oracleShown][0], 1), 100 * a.CPU.Seconds() / float64(max(a.Lasted, 1))
		}),
	}
	memory := chart.Panel{
		Title: "Memory",
		X:     chart.Axis{Label: "GiB-hours / oracle's", Log: true},
		Y:     chart.Axis{Label: "OOM kills per component and year", Log: true},
		Series: t.frontier(func(a *account) (cost, shortfall float64) {
			years := float64(max(a.Lasted, 1)) / secondsPerYear
			return a.gibHours() / max(t.oracles[oracleShown][1], 1), float64(a.Kills) / years
		}),
	}
	return os.WriteFile(filepath.Join(folder, name+"-frontier.svg"), []byte(chart.SVG(2, cpu, memory)), 0o644)
}

// frontier returns one labeled point for each entrant and one for the oracle. Variants of an entrant share its color.
func (t *total) frontier(measure func(*account) (cost, shortfall float64)) []chart.Series {
	point := func(name string, color chart.Color, cost, shortfall float64) chart.Series {
		at := chart.Point{X: cost, Y: max(shortfall, minShortfall), Label: name}
		return chart.Series{Color: color, Style: chart.Points, Points: []chart.Point{at}}
	}
	all := []chart.Series{point("oracle", chart.Gray, 1, 0)}
	for i, name := range t.names {
		color := chart.Blue
		switch {
		case strings.HasPrefix(name, "ours"):
			color = chart.Green
		case strings.HasPrefix(name, "vpa"):
			color = chart.Red
		}
		cost, shortfall := measure(&t.of[i])
		all = append(all, point(name, color, cost, shortfall))
	}
	return all
}

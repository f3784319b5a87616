package main

import (
	"fmt"
	"os"
	"path/filepath"

	"github.com/metapilot/metapilot/e2e/bench/chart"
	"github.com/metapilot/metapilot/e2e/bench/year/load"
	"github.com/metapilot/metapilot/scaler/model"
)

// drawing is the API server of one tenant over time: of each day the highest need, and the size that each entrant had at that moment.
type drawing struct {
	tenant int
	nodes  int
	days   [2][]day // CPU, memory
}

// day in thousandths of a core or MiB: the need, and then the sizes of ours, of VPA and of the table.
type day [1 + table + 1]int64

// drawn is of how many tenants there is a picture: the first ones that live for the whole time.
const drawn = 3

func (d *drawing) add(t *tenant, step int) {
	if step%perDay == 0 {
		d.days[0], d.days[1], d.nodes = append(d.days[0], day{}), append(d.days[1], day{}), t.load.Nodes
	}
	need, one := t.load.Needs[load.APIServer], t.components[load.APIServer]
	for r, amount := range [...]int64{need.CPU, need.Memory >> 20} {
		today := &d.days[r][len(d.days[r])-1]
		if amount <= today[0] {
			continue
		}
		today[0] = amount
		for who := range table + 1 {
			today[1+who] = steered(one.trials[who].size, r)
		}
	}
}

// steered is what decides whether there is enough: the CPU request, the memory limit.
func steered(s model.Size, r int) int64 {
	if r == 0 {
		return s.Steered(model.CPU)
	}
	return s.Steered(model.Memory) >> 20
}

// choose whose sizes are drawn.
func choose(w *world, tenants []*tenant) (chosen []*drawing) {
	for _, t := range tenants {
		if t.load.Born == 0 && t.load.Dies == w.steps && len(chosen) < drawn {
			t.drawn = &drawing{tenant: t.number}
			chosen = append(chosen, t.drawn)
		}
	}
	return chosen
}

// writeSizes plots each day's peak demand and the size that each entrant had at that moment.
func writeSizes(folder, name string, all []*drawing, names []string) error {
	legend := append([]string{"need"}, names[:table+1]...)
	colors := [len(day{})]chart.Color{chart.Gray, chart.Green, chart.Red, chart.Blue}
	var panels []chart.Panel
	for _, d := range all {
		for r, unit := range [...]string{"CPU request, millicores", "memory limit, MiB"} {
			panel := chart.Panel{
				Title: fmt.Sprintf("API server of tenant %d (%d nodes) at each day's peak", d.tenant, d.nodes),
				X:     chart.Axis{Label: "day"},
				Y:     chart.Axis{Label: unit, Log: true},
			}
			for column, color := range colors {
				series := chart.Series{Name: legend[column], Color: color}
				for i, values := range d.days[r] {
					series.Points = append(series.Points, chart.Point{X: float64(i), Y: float64(values[column])})
				}
				panel.Series = append(panel.Series, series)
			}
			panels = append(panels, panel)
		}
	}
	return os.WriteFile(filepath.Join(folder, name+"-sizes.svg"), []byte(chart.SVG(2, panels...)), 0o644)
}

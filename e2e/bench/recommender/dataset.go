package main

import (
	"time"

	"github.com/metapilot/metapilot/e2e/bench/trace"
	"github.com/metapilot/metapilot/e2e/bench/vpa"
	"github.com/metapilot/metapilot/recommender/model"
)

const warmUp = 24 * time.Hour

// dataset is a set of series with VPA's results on them.
type dataset struct {
	name   string
	series []trace.Series
	vpa    vpa.Grid
}

func newDataset(name string, series []trace.Series) *dataset {
	return &dataset{name: name, series: series, vpa: vpa.NewGrid(series, warmUp, vpa.Default.CPUHalfLife)}
}

// replay returns a recommender's result on each series. It builds a new recommender for each.
func (d *dataset) replay(build func() recommender) trace.Results {
	all := make(trace.Results, len(d.series))
	for i, s := range d.series {
		rec := build()
		all[i] = trace.Score(s, warmUp, trace.Follow(func(sample int) float64 {
			return rec.addSample(singleReplica, model.CPU, s.Points[sample])
		}))
	}
	return all
}

package main

import (
	"fmt"
	"math"

	"github.com/metapilot/metapilot/e2e/bench/trace"
	"github.com/metapilot/metapilot/e2e/bench/vpa"
	"github.com/metapilot/metapilot/recommender/model"
)

// vpaSetting is a value of VPA's --target-cpu-percentile and --recommendation-margin-fraction.
type vpaSetting struct{ percentile, margin float64 }

func (s vpaSetting) String() string {
	return fmt.Sprintf("p%.4g + %.4g%%", 100*s.percentile, 100*s.margin)
}

var (
	defaultVPA     = vpaSetting{0.9, 0.15}
	vpaPercentiles = []float64{0.5, 0.8, 0.9, 0.95, 0.97, 0.98, 0.99, 0.993, 0.995, 0.997, 0.998, 0.999, 0.9995, 1}
	vpaMargins     = func() (all []float64) {
		for percent := range 51 {
			all = append(all, float64(percent)/100)
		}
		return append(all, 0.6, 0.75, 1, 1.5, 2)
	}()
)

// dataset is a set of series with VPA's results on them.
type dataset struct {
	name   string
	series []trace.Series
	vpa    map[vpaSetting]results
}

// newDataset replays the series through VPA with every percentile and margin.
func newDataset(name string, series []trace.Series) *dataset {
	d := &dataset{name: name, series: series, vpa: map[vpaSetting]results{}}
	for _, s := range series {
		for i, estimates := range vpaEstimates(s) {
			for _, margin := range vpaMargins {
				setting := vpaSetting{vpaPercentiles[i], margin}
				d.vpa[setting] = append(d.vpa[setting], score(s, func(sample int) float64 {
					return estimates[sample] + math.Trunc(estimates[sample]*margin)
				}))
			}
		}
	}
	return d
}

// vpaEstimates returns VPA's estimate without a margin, by percentile and sample.
func vpaEstimates(s trace.Series) [][]float64 {
	estimates, recommender := make([][]float64, len(vpaPercentiles)), vpa.New()
	for _, p := range s.Points {
		recommender.See(only, model.CPU, p.At, p.Amount)
		for i, percentile := range vpaPercentiles {
			estimates[i] = append(estimates[i], recommender.CPUPercentile(percentile))
		}
	}
	return estimates
}

// noSeries, as the index of a series to leave out, leaves out none.
const noSeries = -1

// tuned returns the cheapest setting of VPA whose exceedance is at most the given one, on all series but one. If no
// setting achieves that, it returns the one that comes closest.
func (d *dataset) tuned(exceed float64, leftOut int) (best vpaSetting, of result) {
	of.exceed = math.Inf(1)
	for _, percentile := range vpaPercentiles {
		for _, margin := range vpaMargins {
			setting := vpaSetting{percentile, margin}
			r := d.vpa[setting].total(leftOut)
			if miss, bestMiss := max(r.exceed, exceed), max(of.exceed, exceed); miss < bestMiss || miss == bestMiss && r.requested < of.requested {
				best, of = setting, r
			}
		}
	}
	return best, of
}

// replay returns a contestant's result on each series.
func (d *dataset) replay(build func() recommender) results {
	all := make(results, len(d.series))
	for i, s := range d.series {
		by := build()
		all[i] = score(s, func(sample int) float64 { return by.see(only, model.CPU, s.Points[sample]) })
	}
	return all
}

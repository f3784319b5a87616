package main

import (
	"math"
	"time"

	"github.com/metapilot/metapilot/e2e/bench/trace"
)

const (
	warmUp  = 24 * time.Hour
	applied = 0.1
)

// result is how one contestant did on a series, or on a set of them.
type result struct {
	requested, used float64 // core-hours
	exceed          float64 // percent of samples
	changes         float64 // per day
}

// slack is the percentage of the requested core-hours that was not used.
func (r result) slack() float64 { return 100 * (1 - r.used/r.requested) }

// score applies the recommendations that are made after each sample. A request holds from the next sample on.
func score(s trace.Series, recommend func(sample int) float64) (total result) {
	request, counted := 0.0, 0.0
	start := s.Points[0].At.Add(warmUp)
	for i, p := range s.Points {
		measured := !p.At.Before(start)
		if measured {
			counted++
			total.requested += request
			total.used += p.Amount
			if p.Amount > request {
				total.exceed++
			}
		}
		if target := recommend(i); target > 0 && math.Abs(target-request) > applied*request {
			request = target
			if measured {
				total.changes++
			}
		}
	}
	hours := s.Points[len(s.Points)-1].At.Sub(start).Hours()
	coreHours := hours / counted / 1000
	return result{total.requested * coreHours, total.used * coreHours, 100 * total.exceed / counted, 24 * total.changes / hours}
}

// results has one result for each series of a set.
type results []result

// total sums the core-hours, and averages exceedance and changes, over all series but one.
func (all results) total(leftOut int) (sum result) {
	n := 0.0
	for i, r := range all {
		if i != leftOut {
			sum, n = result{sum.requested + r.requested, sum.used + r.used, sum.exceed + r.exceed, sum.changes + r.changes}, n+1
		}
	}
	sum.exceed, sum.changes = sum.exceed/max(1, n), sum.changes/max(1, n)
	return sum
}

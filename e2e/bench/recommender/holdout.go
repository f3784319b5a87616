package main

import (
	"github.com/metapilot/metapilot/e2e/bench/trace"
	"github.com/metapilot/metapilot/e2e/bench/vpa"
	"github.com/metapilot/metapilot/recommender/estimator"
)

// The targets for each dataset. Exceedance is the percentage of samples that are above the request.
const (
	maxCostRatio     = 0.9
	maxExceedPercent = 0.3
)

// candidate is one choice of settings for the "auto" algorithm, with its results on each dataset.
type candidate struct {
	settings estimator.Settings
	results  []trace.Results
}

// candidateSettings is the grid from which settings are selected.
func candidateSettings() (all []estimator.Settings) {
	s := estimator.DefaultSettings()
	for _, s.TailFactor = range []float64{4, 6} {
		for _, s.InitialMargin = range []float64{1.05, 1.1, 1.15} {
			for _, s.Gain = range []float64{0.02, 0.04} {
				for _, s.LowSaving = range []float64{32, 40, 48} {
					all = append(all, s)
				}
			}
		}
	}
	return all
}

func replayCandidates(sets []*dataset) (all []candidate) {
	for _, settings := range candidateSettings() {
		c := candidate{settings: settings}
		for _, d := range sets {
			c.results = append(c.results, d.replay(func() recommender { return newAuto(settings) }))
		}
		all = append(all, c)
	}
	return all
}

// selectCandidate returns the candidate with the lowest cost relative to tuned VPA, among those that come closest to
// the targets for exceedance and changes. It ignores the series with index leftOut in the dataset leftOutSet.
func selectCandidate(sets []*dataset, candidates []candidate, leftOutSet, leftOut int) (best candidate) {
	var bestExcess, bestCost float64
	for n, c := range candidates {
		var excess, cost float64
		for i, d := range sets {
			skip := trace.NoSeries
			if i == leftOutSet {
				skip = leftOut
			}
			ours := c.results[i].Without(skip).Total()
			if ours.Requested == 0 {
				continue // The set has no other series.
			}
			_, tuned := d.vpa.Tuned(ours.Exceed, skip)
			excess += max(0, ours.Exceed-maxExceedPercent) + max(0, ours.Changes-d.vpa.Results(vpa.Default).Without(skip).Total().Changes)
			cost += ours.Requested / tuned.Requested
		}
		if n == 0 || excess < bestExcess || excess == bestExcess && cost < bestCost {
			best, bestExcess, bestCost = c, excess, cost
		}
	}
	return best
}

// heldOut cross-validates one dataset: each series is scored with the settings that are best on all other series.
func heldOut(sets []*dataset, candidates []candidate, set int) trace.Results {
	all := make(trace.Results, len(sets[set].series))
	for i := range all {
		all[i] = selectCandidate(sets, candidates, set, i).results[set][i]
	}
	return all
}

package main

import (
	"github.com/metapilot/metapilot/e2e/bench/trace"
	"github.com/metapilot/metapilot/e2e/bench/vpa"
	"github.com/metapilot/metapilot/recommender/estimator"
)

// The aims for each set of series.
const (
	maxCostRatio     = 0.9
	maxExceedPercent = 0.3
)

// candidate is a choice of auto's settings, with its results by dataset.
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

// selectCandidate returns the candidate with the lowest cost relative to tuned VPA, among those that miss the aims for
// exceedance and changes by the least. It does not look at the series leftOut of the set leftOutSet.
func selectCandidate(sets []*dataset, candidates []candidate, leftOutSet, leftOut int) (best candidate) {
	var bestMiss, bestCost float64
	for n, c := range candidates {
		var miss, cost float64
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
			miss += max(0, ours.Exceed-maxExceedPercent) + max(0, ours.Changes-d.vpa.Results(vpa.Default).Without(skip).Total().Changes)
			cost += ours.Requested / tuned.Requested
		}
		if n == 0 || miss < bestMiss || miss == bestMiss && cost < bestCost {
			best, bestMiss, bestCost = c, miss, cost
		}
	}
	return best
}

// heldOut returns, for each series of one set, its result under the settings that all other series select.
func heldOut(sets []*dataset, candidates []candidate, set int) trace.Results {
	all := make(trace.Results, len(sets[set].series))
	for i := range all {
		all[i] = selectCandidate(sets, candidates, set, i).results[set][i]
	}
	return all
}

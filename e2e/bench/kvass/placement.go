package main

import (
	"fmt"
	"math"
	"slices"

	"github.com/metapilot/metapilot/e2e/bench"
	"github.com/metapilot/metapilot/kvass/assign"
)

// The fleet: 3,000 control planes with 94 million series, on shards with kvass 0.3's capacity of 750,000.
const (
	tenants        = 3000
	totalSeries    = 94e6
	seriesPerShard = 750_000
	minShards      = 126 // total series divided by the capacity
	comparedShards = 140 // number of shards; leaves 10% headroom on average
)

// placement compares the planner with the other strategies.
func placement(out string, seed uint64) ([]bench.Row, error) {
	full, churn := planTimes(seed)
	fleet := controlPlanes(seed)
	extraShards, maxOverMean, movedOnScaleOut, loads := results{}, results{}, results{}, [len(strategies)][]float64{}
	for i, strategy := range strategies {
		extraShards[i] = 100 * float64(strategy.shardsNeeded(fleet)-minShards) / minShards
		on := strategy.place(fleet, nil, comparedShards)
		loads[i] = loadsOf(fleet, on, comparedShards)
		maxOverMean[i] = slices.Max(loads[i]) * seriesPerShard * comparedShards / totalSeries
		movedOnScaleOut[i] = movedPercent(fleet, on, strategy.place(fleet, on, comparedShards+1))
	}
	grown, added := growth(fleet)
	return []bench.Row{
		bench.AtMost("kvass_plan_full_ms", "ms", full, 150, "100,000 targets on 200 shards from nothing; CPU time of the process, median of 9"),
		bench.AtMost("kvass_plan_churn_ms", "ms", churn, 10, "the same when 1 % of the targets are new; CPU time of the process, median of 25"),
		extraShards.row("kvass_shards_over_bound_percent", "%", 5, fmt.Sprintf(
			"shards that are needed so that none is over its cap, above the minimum of %d; 15,000 targets, 94 M series, 750 k a shard", minShards)),
		maxOverMean.row("kvass_max_over_mean", "", 1.10, fmt.Sprintf("load of the fullest of %d shards", comparedShards)),
		movedOnScaleOut.row("kvass_moved_idle_percent", "%", 0, fmt.Sprintf("series that move when %d shards become one more, and none was too full", comparedShards)),
		bench.AtMost("kvass_moved_full_percent", "%", grown, added, "series that move when all shards are full, and targets grow by 2 %; the aim is what the added shards can take"),
	}, drawLoads(out, loads)
}

// results has a value for each strategy, ours first.
type results [len(strategies)]float64

func (r results) row(metric, unit string, most float64, how string) bench.Row {
	row := bench.AtMost(metric, unit, r[0], most, how)
	for i, strategy := range strategies[1:] {
		row = row.Beside(strategy.name, r[i+1])
	}
	return row
}

// planTimes returns the milliseconds for a first plan, and for one with 1% new targets.
func planTimes(seed uint64) (full, churn float64) {
	f := fleetOf(targets(seed, 20_000, 0.75*200*seriesPerShard), nil, 200)
	var plan assign.Plan
	policy := assign.Defaults()
	decide := func() { plan = assign.Decide(f, &policy) }
	var first, next []float64
	for range 9 {
		first = append(first, cpuMilliseconds(decide))
	}
	for round := range 25 {
		for i := range f.Targets {
			f.Targets[i].On = plan.On[i]
			if i%100 == round {
				f.Targets[i].On = assign.None
			}
		}
		next = append(next, cpuMilliseconds(decide))
	}
	return bench.Median(first), bench.Median(next)
}

// growth lets all targets on full shards grow by 2%. It returns the moved series and the added capacity, in percent of all
// series.
func growth(fleet []assign.Target) (grown, added float64) {
	on, n := converge(fleet, nil, 1, assign.Defaults())
	larger := slices.Clone(fleet)
	for i := range larger {
		larger[i].Load.Series *= 1.02
	}
	after, more := converge(larger, on, n, assign.Defaults())
	return movedPercent(larger, on, after), math.Round(1e4*float64(more-n)*seriesPerShard/(1.02*totalSeries)) / 100
}

func loadsOf(fleet []assign.Target, on []int, shards int) []float64 {
	loads := make([]float64, shards)
	for i, n := range on {
		loads[n] += fleet[i].Load.Series / seriesPerShard
	}
	return loads
}

// movedPercent returns the percentage of series that changed their shard.
func movedPercent(fleet []assign.Target, before, after []int) float64 {
	sum, all := 0.0, 0.0
	for i, t := range fleet {
		all += t.Load.Series
		if before[i] != after[i] {
			sum += t.Load.Series
		}
	}
	return 100 * sum / math.Max(all, 1)
}

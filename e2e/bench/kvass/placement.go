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

// comparePlacement compares how kvass's planner and other strategies assign scrape targets to Prometheus shards.
func comparePlacement(out string, seed uint64) ([]bench.Row, error) {
	full, churn := planTimes(seed)
	targets := randomTargets(seed, tenants, totalSeries)
	extraShards, maxOverMean, movedOnScaleOut, loads := results{}, results{}, results{}, [len(strategies)][]float64{}
	for i, strategy := range strategies {
		extraShards[i] = 100 * float64(strategy.shardsNeeded(targets)-minShards) / minShards
		shardOf := strategy.place(targets, nil, comparedShards)
		loads[i] = loadsOf(targets, shardOf, comparedShards)
		maxOverMean[i] = slices.Max(loads[i]) * seriesPerShard * comparedShards / totalSeries
		movedOnScaleOut[i] = movedPercent(targets, shardOf, strategy.place(targets, shardOf, comparedShards+1))
	}
	moved, addedCapacity := measureGrowthMoves(targets)
	return []bench.Row{
		bench.AtMost("kvass_plan_full_ms", "ms", full, 150, "100,000 targets on 200 shards from nothing; CPU time of the process, median of 9"),
		bench.AtMost("kvass_plan_churn_ms", "ms", churn, 10, "the same when 1 % of the targets are new; CPU time of the process, median of 25"),
		extraShards.row("kvass_shards_over_bound_percent", "%", 5, fmt.Sprintf(
			"shards that are needed so that none is over its cap, above the minimum of %d; 15,000 targets, 94 M series, 750 k a shard", minShards)),
		maxOverMean.row("kvass_max_over_mean", "", 1.10, fmt.Sprintf("load of the fullest of %d shards", comparedShards)),
		movedOnScaleOut.row("kvass_moved_idle_percent", "%", 0, fmt.Sprintf("series that move when %d shards become one more, and none was too full", comparedShards)),
		bench.AtMost("kvass_moved_full_percent", "%", moved, addedCapacity, "series that move when all shards are full, and targets grow by 2 %; the aim is what the added shards can take"),
	}, drawLoads(out, loads)
}

// results has a value for each strategy, ours first.
type results [len(strategies)]float64

func (r results) row(metric, unit string, limit float64, how string) bench.Row {
	row := bench.AtMost(metric, unit, r[0], limit, how)
	for i, strategy := range strategies[1:] {
		row = row.Beside(strategy.name, r[i+1])
	}
	return row
}

// planTimes returns the milliseconds for a first plan, and for one with 1% new targets.
func planTimes(seed uint64) (full, churn float64) {
	const tenants, shards, utilization = 20_000, 200, 0.75
	f := plannerInput(randomTargets(seed, tenants, utilization*shards*seriesPerShard), nil, shards)
	var plan assign.Plan
	policy := assign.Defaults()
	decide := func() { plan = assign.Decide(f, &policy) }
	var fullTimes, churnTimes []float64
	for range 9 {
		fullTimes = append(fullTimes, cpuMilliseconds(decide))
	}
	for round := range 25 {
		for i := range f.Targets {
			f.Targets[i].On = plan.On[i]
			if i%100 == round { // A different 1% of the targets has no shard in each round.
				f.Targets[i].On = assign.None
			}
		}
		churnTimes = append(churnTimes, cpuMilliseconds(decide))
	}
	return bench.Median(fullTimes), bench.Median(churnTimes)
}

// measureGrowthMoves lets all targets on full shards grow by 2%. It returns the moved series and the added capacity, in
// percent of all series.
func measureGrowthMoves(targets []assign.Target) (moved, addedCapacity float64) {
	before, shards := converge(targets, nil, 1, assign.Defaults())
	larger := slices.Clone(targets)
	for i := range larger {
		larger[i].Load.Series *= 1.02
	}
	after, shardsAfter := converge(larger, before, shards, assign.Defaults())
	basisPoints := 1e4 * float64(shardsAfter-shards) * seriesPerShard / (1.02 * totalSeries)
	return movedPercent(larger, before, after), math.Round(basisPoints) / 100
}

// loadsOf returns each shard's series as a fraction of its capacity.
func loadsOf(targets []assign.Target, shardOf []int, shards int) []float64 {
	loads := make([]float64, shards)
	for i, shard := range shardOf {
		loads[shard] += targets[i].Load.Series / seriesPerShard
	}
	return loads
}

// movedPercent returns the percentage of series that changed their shard.
func movedPercent(targets []assign.Target, before, after []int) float64 {
	moved, total := 0.0, 0.0
	for i, t := range targets {
		total += t.Load.Series
		if before[i] != after[i] {
			moved += t.Load.Series
		}
	}
	return 100 * moved / math.Max(total, 1)
}

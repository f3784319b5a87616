package main

import (
	"fmt"
	"math"
	"math/rand/v2"
	"runtime"
	"time"

	"github.com/metapilot/metapilot/e2e/bench"
	"github.com/metapilot/metapilot/e2e/bench/trace"
	"github.com/metapilot/metapilot/recommender/estimator"
	"github.com/metapilot/metapilot/recommender/model"
)

const mi = 1 << 20

var epoch = time.Date(2026, 3, 2, 0, 0, 0, 0, time.UTC)

func auto() recommender { return newMetapilot("auto") }

func syntheticRows(seed uint64) []bench.Row {
	var rows []bench.Row
	for _, goal := range []struct{ gib, maxKills float64 }{{1, 2}, {4, 3}, {16, 4}} {
		rows = append(rows, bench.AtMost(fmt.Sprintf("oom_kills_to_%ggib", goal.gib), "", oomKillsToReach(auto(), goal.gib), goal.maxKills,
			"kills from 237 MiB on").Beside(vpaDefault, oomKillsToReach(newVPA(), goal.gib)))
	}
	for _, replicas := range []int{3, 12} {
		rows = append(rows, bench.AtLeast(fmt.Sprintf("replica_oom_remembered_days_1_of_%d", replicas), "d", oomRetentionDays(auto(), replicas), 7,
			"one replica killed at 2 GiB, all use 800 MiB; until less than 2 GiB is recommended, 30 at most").Beside(vpaDefault, oomRetentionDays(newVPA(), replicas)))
	}
	rows = append(rows, bench.AtMost("cpu_step_up_seconds", "s", cpuStepDelay(auto()), 120,
		"0.2 to 2 cores after a day; samples every minute, until 2 are recommended").Beside(vpaDefault, cpuStepDelay(newVPA())))
	survived, slack := measureGrowth(seed, auto)
	vpaSurvived, vpaSlack := measureGrowth(seed, func() recommender { return newVPA() })
	rows = append(rows, bench.AtLeast("growth_saved_percent", "%", survived, 95, "leaks and ramps that never exceed what is recommended").Beside(vpaDefault, vpaSurvived),
		bench.Plain("growth_slack_percent", "%", slack, "the same series").Beside(vpaDefault, vpaSlack))
	rows = append(rows, bench.AtMost("memory_rhythm_over_peak", "", dailyCycleOvershoot(auto()), 1.35,
		"highest recommendation over the peak, from the third day of memory that triples every day").Beside(vpaDefault, dailyCycleOvershoot(newVPA())))
	return append(rows, scaleRows()...)
}

// oomKillsToReach counts the consecutive OOM kills until the recommendation has grown from 237 MiB to gib GiB.
func oomKillsToReach(rec recommender, gib float64) (kills float64) {
	limit, at := 237.0*mi, epoch
	for ; limit < gib*1024*mi && kills < 100; kills++ {
		rec.addSample(singleReplica, model.Memory, trace.Point{At: at, Amount: limit * 0.99})
		limit = max(limit, rec.addOOMKill(singleReplica, at.Add(time.Minute), limit))
		at = at.Add(2 * time.Minute)
	}
	return kills
}

// oomRetentionDays returns how many days one replica's OOM kill keeps the target raised, or 0 if it never raises it.
func oomRetentionDays(rec recommender, replicas int) float64 {
	const limit, usage, maxHours = 2048 * mi, 800 * mi, 30 * 24
	at, target := epoch, 0.0
	simulateHour := func() {
		for minute := 0; minute < 60; minute += 5 {
			for i := range replicas {
				target = rec.addSample(fmt.Sprint("pod-", i), model.Memory, trace.Point{At: at, Amount: usage})
			}
			at = at.Add(5 * time.Minute)
		}
	}
	for range 25 {
		simulateHour()
	}
	if rec.addOOMKill(singleReplica, at, limit) < limit {
		return 0
	}
	for hours := range maxHours {
		simulateHour()
		if target < limit {
			return float64(hours) / 24
		}
	}
	return maxHours / 24
}

// cpuStepDelay measures how long the recommendation takes to follow a step in CPU usage.
func cpuStepDelay(rec recommender) float64 {
	at := epoch
	for ; at.Before(epoch.Add(24 * time.Hour)); at = at.Add(time.Minute) {
		rec.addSample(singleReplica, model.CPU, trace.Point{At: at, Amount: 200})
	}
	for step := at; at.Before(step.Add(24 * time.Hour)); at = at.Add(time.Minute) {
		if rec.addSample(singleReplica, model.CPU, trace.Point{At: at, Amount: 2000}) >= 2000 {
			return at.Sub(step).Seconds() + 60 // A sample arrives at the end of the minute that it covers.
		}
	}
	return 24 * 3600
}

// measureGrowth simulates 200 series of growing memory. It returns the percentage in which the limit was always raised
// before usage reached it, and the mean unused part of the limit in percent.
func measureGrowth(seed uint64, build func() recommender) (survivors, slack float64) {
	const series = 200
	random := rand.New(rand.NewPCG(seed, 11))
	for range series {
		survived, unused := simulateGrowth(random, build())
		if survived {
			survivors++
		}
		slack += unused
	}
	return 100 * survivors / series, 100 * slack / series
}

// simulateGrowth simulates six flat hours, then twelve in which memory grows by 1% to 600% of its initial value per
// hour, with 2% noise. Recommendations take effect a minute late. survived is true if usage never exceeded the limit.
func simulateGrowth(random *rand.Rand, rec recommender) (survived bool, slack float64) {
	base, rate := (100+1900*random.Float64())*mi, 0.01*math.Pow(600, random.Float64())
	limit, nextLimit := 0.0, 0.0
	survived = true
	for minute := range 18 * 60 {
		usage := base * (1 + rate*max(0, float64(minute)/60-6)) * (0.98 + 0.04*random.Float64())
		if minute >= 60 { // The first hour is a warm-up, and the other 17 are scored.
			survived = survived && usage <= limit
			slack += max(0, 1-usage/limit) / (17 * 60)
		}
		limit = nextLimit
		target := rec.addSample(singleReplica, model.Memory, trace.Point{At: epoch.Add(time.Duration(minute) * time.Minute), Amount: usage})
		if minute < 60 || math.Abs(target-limit) > trace.ChangeThreshold*limit {
			nextLimit = target
		}
	}
	return survived, slack
}

// dailyCycleOvershoot returns the highest recommendation for memory with a daily cycle, as a multiple of the daily peak.
func dailyCycleOvershoot(rec recommender) (highest float64) {
	const peak = 3000 * mi
	for slot := range 7 * model.Day {
		usage := peak * (2 - math.Cos(2*math.Pi*float64(slot)/model.Day)) / 3
		target := rec.addSample(singleReplica, model.Memory, trace.Point{At: epoch.Add(time.Duration(slot) * model.Slot), Amount: usage})
		if slot >= 2*model.Day {
			highest = max(highest, target/peak)
		}
	}
	return highest
}

// scaleRows extrapolates the cost of 100,000 containers from 10,000. Memory is measured with one day of history. Time is
// measured in the third day's trough, when every algorithm has a recommendation.
func scaleRows() []bench.Row {
	const n, scale = 10_000, 10
	all := make([]*model.Container, n)
	before := liveHeapBytes()
	for i := range all {
		all[i] = model.NewContainer()
		simulateUsage(all[i], i, 0, model.Day)
	}
	heapMiB := float64(liveHeapBytes()-before) / mi * scale
	for i, c := range all {
		simulateUsage(c, i, model.Day, 3*model.Day)
	}
	began := bench.CPUTime().Seconds()
	for _, c := range all {
		estimator.Learn(c)
		for r := range model.Resources {
			estimator.Limit(c, r, epoch.Add(3*24*time.Hour), estimator.Published{}, estimator.Bounds{}, estimator.Auto(c, r))
		}
	}
	passSeconds := (bench.CPUTime().Seconds() - began) * scale
	checkpointBytes, changed := restoreCheckpoints(all)
	return []bench.Row{
		bench.AtMost("heap_mib_100k", "MiB", heapMiB, 400, "ten times 10,000 with a day of history"),
		bench.AtMost("pass_seconds_100k", "s", passSeconds, 5, "CPU time, ten times 10,000, all algorithms scored on three days, at night"),
		bench.Plain("checkpoint_bytes", "B", checkpointBytes/n, "of a container with one replica and a day of history"),
		bench.AtMost("restart_other_recommendations", "", changed, 0, "of 10,000 containers, all algorithms, both resources and both bounds, restored from checkpoints"),
	}
}

// simulateUsage adds samples for the slots in [from, to). Usage rises all day, but CPU is low in the last eight hours.
func simulateUsage(c *model.Container, baseCPU, from, to int) {
	for slot := from; slot < to; slot++ {
		at, cpu := epoch.Add(time.Duration(slot)*model.Slot), float64(baseCPU+slot%model.Day)
		if slot%model.Day >= model.Day*2/3 {
			cpu /= 8
		}
		for r, amount := range []float64{cpu, mi * float64(100+slot%model.Day)} {
			c.Add(at, model.Resource(r), model.Sample{Replica: singleReplica, At: at, Amount: amount})
		}
	}
}

// restoreCheckpoints restores all containers from checkpoints, and counts the recommendations that change.
func restoreCheckpoints(all []*model.Container) (totalBytes, changed float64) {
	for _, c := range all {
		state := c.Save()
		totalBytes += float64(len(state))
		restored, err := model.Restore(state)
		if err != nil {
			return totalBytes, math.NaN()
		}
		for r := range model.Resources {
			for _, a := range append([]estimator.Algorithm{{Name: "auto", Recommend: estimator.Auto}}, estimator.All[:]...) {
				if a.Recommend(c, r) != a.Recommend(restored, r) {
					changed++
				}
			}
		}
	}
	return totalBytes, changed
}

func liveHeapBytes() uint64 {
	var stats runtime.MemStats
	runtime.GC()
	runtime.ReadMemStats(&stats)
	return stats.HeapAlloc
}

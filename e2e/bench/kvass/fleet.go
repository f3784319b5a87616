package main

import (
	"math"
	"math/rand/v2"
	"strconv"
	"time"

	"github.com/metapilot/metapilot/e2e/bench"
	"github.com/metapilot/metapilot/kvass/assign"
)

// componentWeights are the relative series counts of kube-apiserver, kube-state-metrics, etcd, kube-controller-manager
// and kube-scheduler.
var componentWeights = [...]float64{15, 10, 3, 2, 1.3}

// randomTargets returns a scrape target for each component of each tenant. Their log-normal sizes add up to series.
func randomTargets(seed uint64, tenants int, series float64) []assign.Target {
	r := rand.New(rand.NewPCG(seed, 0))
	var all []assign.Target
	sum := 0.0
	for tenant := range tenants {
		tenantSize := math.Exp(0.7 * r.NormFloat64())
		for _, weight := range componentWeights {
			load := tenantSize * weight * math.Exp(0.3*r.NormFloat64())
			sum += load
			all = append(all, assign.Target{Key: uint64(len(all)), Load: assign.Load{Series: load}, Interval: 15 * time.Second, Tenant: strconv.Itoa(tenant)})
		}
	}
	for i := range all {
		l := &all[i].Load
		l.Series *= series / sum
		l.Samples, l.Bytes = l.Series/15, 8*l.Series // per second
	}
	return all
}

// plannerInput returns the planner's input for equal shards. before has the current shard of each target, or is nil.
func plannerInput(targets []assign.Target, before []int, shards int) *assign.Fleet {
	f := &assign.Fleet{Now: time.Date(2026, 12, 1, 0, 0, 0, 0, time.UTC), Targets: append([]assign.Target(nil), targets...)}
	for i := range f.Targets {
		f.Targets[i].On = assign.None // On is the target's current shard.
		if before != nil {
			f.Targets[i].On = before[i]
		}
	}
	for n := range shards {
		f.Shards = append(f.Shards, assign.Shard{Name: strconv.Itoa(n), Cap: assign.Load{Series: seriesPerShard, Samples: seriesPerShard / 10, Bytes: 10 * seriesPerShard}})
	}
	return f
}

// cpuMilliseconds returns the CPU time that a call takes, including garbage collection.
func cpuMilliseconds(do func()) float64 {
	before := bench.CPUTime()
	do()
	return float64(bench.CPUTime()-before) / 1e6
}

package main

import (
	"cmp"
	"crypto/md5"
	"encoding/binary"
	"slices"
	"strconv"
	"sync"
	"time"

	"github.com/metapilot/metapilot/kvass/assign"
)

// strategy assigns targets to shards.
type strategy struct {
	name string
	// place returns the shard of each target. before is the previous assignment, or nil.
	place func(targets []assign.Target, before []int, shards int) []int
}

var strategies = [...]strategy{
	{"ours", placeWithPlanner},
	{"hash_mod", hashMod},
	{"hash_ring", hashRing},
	{"least_count", leastCount},
}

// maxShards ends the search for enough shards.
const maxShards = 4 * minShards

// shardsNeeded returns the fewest shards with which none is over capacity, up to maxShards.
func (s *strategy) shardsNeeded(targets []assign.Target) int {
	if s.name == "ours" {
		_, n := converge(targets, nil, 1, assign.Defaults())
		return n
	}
	n := minShards
	for n < maxShards && slices.Max(loadsOf(targets, s.place(targets, nil, n), n)) > 1 {
		n++
	}
	return n
}

func placeWithPlanner(targets []assign.Target, before []int, shards int) []int {
	p := assign.Defaults()
	p.Min, p.Max = shards, shards
	shardOf, _ := converge(targets, before, shards, p)
	return shardOf
}

// converge runs the planner every ten virtual seconds, as the coordinator does, until nothing has changed for five
// minutes. It returns the shard of each target, and the number of shards.
func converge(targets []assign.Target, before []int, shards int, p assign.Policy) (shardOf []int, n int) {
	f := plannerInput(targets, before, shards)
	for unchangedRuns := 0; unchangedRuns < 30; unchangedRuns++ {
		plan := assign.Decide(f, &p)
		for _, m := range plan.Moves {
			f.Targets[m.Target].Moved = f.Now
		}
		for i := range plan.On {
			if f.Targets[i].On != plan.On[i] {
				f.Targets[i].On, unchangedRuns = plan.On[i], 0
			}
		}
		for len(f.Shards) < plan.Shards {
			f.Shards, unchangedRuns = append(f.Shards, f.Shards[0]), 0
		}
		shardOf, f.Spare, f.Now = plan.On, plan.Spare, f.Now.Add(10*time.Second) // Spare is the scale-down timer.
	}
	return shardOf, len(f.Shards)
}

// address returns a made-up address of the target, which the other strategies hash.
func address(t *assign.Target) string { return "10.0." + strconv.FormatUint(t.Key, 10) + ":443" }

func hash(text string) uint64 {
	sum := md5.Sum([]byte(text))
	return binary.BigEndian.Uint64(sum[8:])
}

// hashMod shards targets as Prometheus's hashmod relabelling does, which prometheus-operator uses.
func hashMod(targets []assign.Target, _ []int, shards int) []int {
	shardOf := make([]int, len(targets))
	for i := range targets {
		shardOf[i] = int(hash(address(&targets[i])) % uint64(shards))
	}
	return shardOf
}

// tokensPerShard is the number of each shard's tokens on the ring, as in Grafana Alloy.
const tokensPerShard = 512

type token struct {
	at    uint64
	shard int
}

// ring returns the sorted tokens of all possible shards.
var ring = sync.OnceValue(func() []token {
	var all []token
	for n := range maxShards {
		for i := range tokensPerShard {
			all = append(all, token{hash("prometheus-" + strconv.Itoa(n) + "/" + strconv.Itoa(i)), n})
		}
	}
	slices.SortFunc(all, func(a, b token) int { return cmp.Compare(a.at, b.at) })
	return all
})

// hashRing shards targets by consistent hashing.
func hashRing(targets []assign.Target, _ []int, shards int) []int {
	members := slices.DeleteFunc(slices.Clone(ring()), func(t token) bool { return t.shard >= shards })
	shardOf := make([]int, len(targets))
	for i := range targets {
		next, _ := slices.BinarySearchFunc(members, hash(address(&targets[i])), func(t token, at uint64) int { return cmp.Compare(t.at, at) })
		shardOf[i] = members[next%len(members)].shard
	}
	return shardOf
}

// leastCount gives each new target to the shard with the fewest, and moves none, like the least-weighted strategy of
// OpenTelemetry's target allocator. Targets arrive in random order.
func leastCount(targets []assign.Target, before []int, shards int) []int {
	if before != nil {
		return before
	}
	order := make([]int, len(targets))
	for i := range order {
		order[i] = i
	}
	slices.SortFunc(order, func(a, b int) int { return cmp.Compare(hash(address(&targets[a])), hash(address(&targets[b]))) })
	shardOf := make([]int, len(targets))
	for n, i := range order {
		shardOf[i] = n % shards
	}
	return shardOf
}

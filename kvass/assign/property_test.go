package assign

import (
	"math"
	"math/bits"
	"math/rand/v2"
	"reflect"
	"slices"
	"testing"
)

// The subset that moves is compared with the best of all subsets.
func TestSubsetIsEnoughAndLittleMore(t *testing.T) {
	const seed = 1
	r := rand.New(rand.NewPCG(seed, 0))
	worst := 1.0
	for range 3000 {
		all := make([]weightedTarget, 1+r.IntN(11))
		for n := range all {
			all[n] = weightedTarget{int32(n), math.Exp(r.NormFloat64())}
		}
		slices.SortFunc(all, heaviestFirst)
		need := r.Float64() * totalWeight(all)
		best := math.Inf(1)
		for chosen := range uint(1) << len(all) {
			weight := 0.0
			for ; chosen != 0; chosen &= chosen - 1 {
				weight += all[bits.TrailingZeros(chosen)].weight
			}
			if weight >= need {
				best = min(best, weight)
			}
		}
		got := totalWeight(coveringSubset(all, need))
		if got < need-1e-9 {
			t.Fatalf("seed %d: %v of %v, and %v is needed", seed, got, all, need)
		}
		worst = max(worst, got/best)
	}
	t.Logf("at most %.2f times the best", worst)
	if worst > 1.5 {
		t.Errorf("seed %d: a subset weighs %.2f times the best", seed, worst)
	}
}

// The shard that is chosen is compared with what looking at all of them finds.
func TestChoiceIsNearlyTheBest(t *testing.T) {
	const seed = 2
	r := rand.New(rand.NewPCG(seed, 0))
	for range 300 {
		f, p := drawn(r)
		d := newPlanner(f, p)
		d.applyBudgets()
		for i := range f.Targets {
			got := d.chooseShard(i, d.kinds[i], fitsWithoutStale)
			best, lowest := d.slowChoice(i)
			if (got == None) != (best == None) {
				t.Fatalf("seed %d: target %d gets shard %d, and %d has room", seed, i, got, best)
			}
			if got == None || d.kinds[i] == dedicated {
				continue
			}
			// Zones, tenants, and that eight are tried, not all: what has least in one respect may have more in another.
			if _, load := d.fitOn(&d.shards[got], f.Targets[i].Load); load > lowest+zoneBonus+tenantBonus+1e-9 && len(f.Shards) <= maxCandidates {
				t.Fatalf("seed %d: target %d gets shard %d with %.3f, and %d has %.3f", seed, i, got, load, best, lowest)
			}
		}
	}
}

// slowChoice considers all shards, and ignores zones and tenants.
func (d *planner) slowChoice(i int) (best int, lowest float64) {
	best, lowest = None, math.Inf(1)
	for n := range d.shards {
		s := &d.shards[n]
		room, load := d.fitOn(s, d.fleet.Targets[i].Load)
		if s.accepts(d.kinds[i]) && n != d.plan.On[i] && (room <= fitsWithoutStale || d.kinds[i] == dedicated) && load < lowest {
			best, lowest = n, load
		}
	}
	return best, lowest
}

// Deciding on what was decided changes nothing, once no more shards are wanted.
func TestDecidingAgainChangesNothing(t *testing.T) {
	const seed = 3
	r := rand.New(rand.NewPCG(seed, 0))
	for range 300 {
		f, p := drawn(r)
		p.Moves = len(f.Targets)
		before := Decide(f, p)
		for rounds := 0; ; rounds++ {
			for i, on := range before.On {
				f.Targets[i].On = on
			}
			for len(f.Shards) < before.Shards {
				f.Shards = append(f.Shards, f.Shards[0])
			}
			after := Decide(f, p)
			if reflect.DeepEqual(before.On, after.On) && after.Shards == len(f.Shards) {
				break
			}
			if before = after; rounds == 12 {
				t.Fatalf("seed %d: it still moves %d targets of %d on %d shards: %v", seed, len(after.Moves), len(f.Targets), len(f.Shards), after.Moves)
			}
		}
	}
}

// drawn is a fleet in any state, with up to eight shards.
func drawn(r *rand.Rand) (*Fleet, *Policy) {
	w := newWorld()
	f := &Fleet{Now: w.now}
	for range 1 + r.IntN(maxCandidates) {
		f.Shards = append(f.Shards, Shard{Cap: Load{Series: 10, Samples: 8}, Zone: []string{"", "a", "b"}[r.IntN(3)]})
	}
	for i := range 5 + r.IntN(60) {
		load := Load{Series: math.Exp(r.NormFloat64()), Samples: math.Exp(r.NormFloat64()) / 2}
		f.Targets = append(f.Targets, Target{Key: uint64(i), Load: load, On: r.IntN(len(f.Shards)+1) - 1, Zone: []string{"", "a"}[r.IntN(2)], Tenant: []string{"", "x", "y"}[r.IntN(3)]})
	}
	if r.IntN(3) == 0 {
		w.policy.Budget = 15
	}
	return f, &w.policy
}

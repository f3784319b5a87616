package assign

import (
	"cmp"
	"math"
	"math/bits"
	"slices"
)

// fit grades how well a target fits on a shard, from best to worst.
type fit uint8

const (
	fitsFully        fit = iota // the shard stays below the utilization limit, Policy.High
	fitsWithoutStale            // the same, but only without the series of targets that have left
	fitsOverloaded              // the shard stays below maxOverload, which is tolerable until more shards start
	doesNotFit
)

// These bonuses are subtracted from the utilization of a shard that is in the target's zone or has its tenant's other
// targets. They are small, so that shards stay within 10% of the mean.
const (
	zoneBonus   = 0.04
	tenantBonus = 0.02
)

// fitOn returns how well a load fits on a shard, and the resulting utilization including stale series.
func (d *planner) fitOn(s *shard, l Load) (fit, float64) {
	active := s.utilizationWith(l)
	withStale := max(active, (s.assigned.Series+s.stale+l.Series)*s.inverseCapacity.Series)
	switch {
	case withStale <= d.High:
		return fitsFully, withStale
	case active <= d.High && withStale <= maxOverload:
		return fitsWithoutStale, withStale
	case withStale <= maxOverload:
		return fitsOverloaded, withStale
	}
	return doesNotFit, withStale
}

// chooseShard returns the least loaded of the shards that fit target i best, or None if none fits acceptably.
func (d *planner) chooseShard(i int, k kind, worstAllowed fit) int {
	if k == dedicated {
		return d.leastLoaded(i, k, doesNotFit) // An oversized target fits nowhere.
	}
	for level := fitsFully; level <= worstAllowed; level++ {
		if to := d.leastLoaded(i, k, level); to != None {
			return to
		}
	}
	return None
}

// maxCandidates is the number of fitting shards that are compared, both inside and outside the target's zone. Comparing
// all shards is ten times slower and hardly better.
const maxCandidates = 8

// leastLoaded returns the fitting shard that has the lowest utilization with target i, or None.
func (d *planner) leastLoaded(i int, k kind, worst fit) int {
	c := shardChoice{d: d, target: i, kind: k, worst: worst, best: None, lowest: math.Inf(1)}
	zone := d.zones[d.fleet.Targets[i].Zone] // 0 if no shard is in the target's zone
	otherZoneLeft, sameZoneLeft := maxCandidates, maxCandidates
	if zone == 0 {
		sameZoneLeft = 0
	}
	for _, n := range d.order {
		if d.shards[n].zone == zone {
			if sameZoneLeft > 0 && c.consider(int(n), zoneBonus) {
				sameZoneLeft--
			}
		} else if otherZoneLeft > 0 && c.consider(int(n), 0) {
			otherZoneLeft--
		}
		if otherZoneLeft+sameZoneLeft == 0 {
			break
		}
	}
	// Also consider every shard that has other targets of the same tenant. The shards are stored as a bitset.
	for word, shards := range d.tenants.shards(i) {
		for ; shards != 0; shards &= shards - 1 {
			n := 64*word + bits.TrailingZeros64(shards)
			c.consider(n, d.shards[n].bonusForZone(zone)+tenantBonus)
		}
	}
	return c.best
}

// shardChoice tracks the best shard found so far for a target.
type shardChoice struct {
	d      *planner
	target int
	kind   kind
	worst  fit     // the worst fit that is acceptable
	best   int     // shard index, or None
	lowest float64 // utilization of the best shard, minus its bonus
}

// consider compares shard n with the best one so far, and reports whether the target fits on it.
func (c *shardChoice) consider(n int, bonus float64) bool {
	s := &c.d.shards[n]
	if !s.accepts(c.kind) || n == c.d.plan.On[c.target] || c.d.skipEmpty && s.count == 0 {
		return false
	}
	level, load := c.d.fitOn(s, c.d.fleet.Targets[c.target].Load)
	if level > c.worst {
		return false
	}
	load -= bonus
	if s.reserved && s.count == 0 {
		load = math.MaxFloat64 // Use a reserved shard only as a last resort.
	}
	if load < c.lowest || load == c.lowest && n < c.best {
		c.best, c.lowest = n, load
	}
	return true
}

func (s *shard) bonusForZone(zone int32) float64 {
	if s.zone == zone {
		return zoneBonus
	}
	return 0
}

// addLoad adds a target's load to shard n, and keeps d.order sorted. removeLoad is its inverse.
func (d *planner) addLoad(n int, l Load) {
	at := d.rank(n, d.order)
	d.shards[n].add(l)
	rest := d.order[at+1:]
	to := d.rank(n, rest)
	copy(d.order[at:], rest[:to])
	d.order[at+to] = int32(n)
}

func (d *planner) removeLoad(n int, l Load) {
	at := d.rank(n, d.order)
	d.shards[n].remove(l)
	to := d.rank(n, d.order[:at])
	copy(d.order[to+1:], d.order[to:at])
	d.order[to] = int32(n)
}

// rank returns the position of shard n in a sorted list of shards.
func (d *planner) rank(n int, order []int32) int {
	at, _ := slices.BinarySearchFunc(order, int32(n), d.byLoad)
	return at
}

func (d *planner) byLoad(a, b int32) int {
	if c := cmp.Compare(d.shards[a].withStale, d.shards[b].withStale); c != 0 {
		return c
	}
	return cmp.Compare(a, b)
}

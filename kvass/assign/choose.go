package assign

import (
	"cmp"
	"math"
	"math/bits"
	"slices"
)

// room is what a target would do to a shard.
type room uint8

const (
	enough       room = iota // it stays below Policy.High
	fitsButStale             // so it does but for series that have left, and are in memory for some hours still
	bearable                 // it is over its cap, as far as can be borne until there are more shards
	full
)

// What a shard in the target's zone, and one that has the tenant's targets, may have more of its cap than others and still be preferred. Small, so that shards
// stay within 10 % of their mean.
const (
	zoneTie   = 0.04
	tenantTie = 0.02
)

// room that a shard has for a load, and what it then had of its cap, memory of what has left included.
func (d *decision) room(s *shard, l Load) (room, float64) {
	with := s.with(l)
	held := max(with, (s.has.Series+s.stale+l.Series)*s.per.Series)
	switch {
	case held <= d.High:
		return enough, held
	case with <= d.High && held <= brink:
		return fitsButStale, held
	case held <= brink:
		return bearable, held
	}
	return full, held
}

// choose the shard with the least load of those that take the kind and have most room, and None if none has as much as asked for.
func (d *decision) choose(i int, k kind, worst room) int {
	if k == own {
		return d.least(i, k, full) // it is over the cap wherever it is
	}
	for room := enough; room <= worst; room++ {
		if to := d.least(i, k, room); to != None {
			return to
		}
	}
	return None
}

// tried is how many shards with room are compared, those with the least load first, and as many in the target's zone. What has least load in one respect may have
// more in that which the target needs most; but to try all is ten times as slow, and hardly better.
const tried = 8

// least loaded shard, with the target, of those that have room.
func (d *decision) least(i int, k kind, worst room) int {
	c := choice{d: d, target: i, kind: k, worst: worst, best: None, lowest: math.Inf(1)}
	zone := int32(0)
	if len(d.zones) > 0 {
		zone = d.zones[d.f.Targets[i].Zone]
	}
	far, near := tried, tried
	if zone == 0 {
		near = 0
	}
	for _, n := range d.order {
		if d.shards[n].zone == zone {
			if near > 0 && c.consider(int(n), zoneTie) {
				near--
			}
		} else if far > 0 && c.consider(int(n), 0) {
			far--
		}
		if far+near == 0 {
			break
		}
	}
	for word, shards := range d.tenants.shards(i) {
		for ; shards != 0; shards &= shards - 1 {
			n := 64*word + bits.TrailingZeros64(shards)
			c.consider(n, d.shards[n].tie(zone)+tenantTie)
		}
	}
	return c.best
}

// choice of a shard for a target.
type choice struct {
	d      *decision
	target int
	kind   kind
	worst  room
	best   int
	lowest float64
}

// consider a shard, and say whether it has room.
func (c *choice) consider(n int, tie float64) bool {
	s := &c.d.shards[n]
	if !s.takes(c.kind) || n == c.d.plan.On[c.target] || c.d.fills && s.count == 0 {
		return false
	}
	room, load := c.d.room(s, c.d.f.Targets[c.target].Load)
	if room > c.worst {
		return false
	}
	if load -= tie; s.reserve && s.count == 0 {
		load = math.MaxFloat64 // only if there is no other
	}
	if load < c.lowest || load == c.lowest && n < c.best {
		c.best, c.lowest = n, load
	}
	return true
}

func (s *shard) tie(zone int32) float64 {
	if s.zone == zone {
		return zoneTie
	}
	return 0
}

// take a target on a shard, and drop puts it off: both keep the order of shards by what they hold.
func (d *decision) take(n int, l Load) {
	at := d.rank(n, d.order)
	d.shards[n].take(l)
	rest := d.order[at+1:]
	to := d.rank(n, rest)
	copy(d.order[at:], rest[:to])
	d.order[at+to] = int32(n)
}

func (d *decision) drop(n int, l Load) {
	at := d.rank(n, d.order)
	d.shards[n].drop(l)
	to := d.rank(n, d.order[:at])
	copy(d.order[to+1:], d.order[to:at])
	d.order[to] = int32(n)
}

// rank of a shard among others, which are in their order.
func (d *decision) rank(n int, order []int32) int {
	at, _ := slices.BinarySearchFunc(order, int32(n), d.byLoad)
	return at
}

func (d *decision) byLoad(a, b int32) int {
	if c := cmp.Compare(d.shards[a].held, d.shards[b].held); c != 0 {
		return c
	}
	return cmp.Compare(a, b)
}

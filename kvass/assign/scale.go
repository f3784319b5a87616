package assign

import (
	"fmt"
	"slices"
)

// shrink empties a shard when one less would do for long enough, and lets it go when it is empty.
func (d *decision) shrink() {
	d.reserve()
	victim, last := d.spare(), len(d.shards)-1
	d.plan.Spare = d.since(victim)
	if victim == None || d.f.Now.Sub(d.plan.Spare.Since) < d.Hold && len(d.shards) <= d.Max {
		return
	}
	d.victim = victim
	empty := victim == last && d.shards[last].count == 0
	if empty && (!d.f.Shards[last].Saved || d.mayReturn(last)) {
		return // it stays, so what has room nowhere else may go there
	}
	d.shards[victim].open = false
	if empty {
		d.plan.Shards = last
	}
	d.fills = victim != last
	ready, _ := d.movable(victim)
	for _, it := range ready {
		if d.free > 0 {
			d.move(int(it.target), ShardSpare)
		}
	}
	d.fills = false
}

// mayReturn says whether a target has left a shard, and its new one has not scraped it as well yet.
func (d *decision) mayReturn(to int) bool {
	return slices.ContainsFunc(d.f.Targets, func(t Target) bool { return t.From == to && t.On != to })
}

// reserve the last shard if it is empty, and the others would do: once it has had a target, it cannot go before its retention has passed anew.
func (d *decision) reserve() {
	if last := len(d.shards) - 1; last >= max(d.Min, 1) && d.shards[last].count == 0 && d.fits(common, last) {
		d.shards[last].reserve = true
	}
}

// since when one less would do. A missed answer says nothing of what is needed, and begins nothing anew.
func (d *decision) since(victim int) Spare {
	last := len(d.shards) - 1
	known := d.f.Spare.Shards == last && !d.f.Spare.Since.IsZero()
	switch {
	case known && (victim != None || !d.calm(Answers) && d.calm(Suspected)):
		return d.f.Spare
	case victim != None:
		return Spare{Shards: last, Since: d.f.Now}
	}
	return Spare{}
}

// spare is the shard to be emptied so that there can be one less, and None if all are needed. The last one goes. If what it has finds no room among its like, another
// one is emptied for it.
func (d *decision) spare() int {
	last := len(d.shards) - 1
	alone := func(it item) bool { return d.kinds[it.target] != common } // new ones that may need a shard of their own
	if last < max(d.Min, 1) || !d.calm(Answers) || slices.ContainsFunc(d.waits, alone) {
		return None
	}
	for _, k := range [...]kind{d.shards[last].kind, common, quarantine} {
		for _, victim := range d.emptiest(k) {
			if !d.fits(k, victim) {
				continue
			}
			if d.shards[victim].count == 0 {
				victim = last
			}
			if d.packs(victim) {
				return victim
			}
		}
	}
	return None
}

// emptiest shards of a kind: one that has no target; or else the last one, and that with the least load, as what the last one has may find room only where nothing is.
func (d *decision) emptiest(k kind) []int {
	last, least := None, None
	for _, n := range d.order {
		s := &d.shards[n]
		if s.kind != k || k == own {
			continue
		}
		if s.count == 0 {
			return []int{int(n)}
		}
		if last = max(last, int(n)); least == None {
			least = int(n)
		}
	}
	if last == None {
		return nil
	}
	return slices.Compact([]int{last, least})
}

// fits says whether shards of a kind can have the targets of one of them, and new ones, below Policy.Shrink.
func (d *decision) fits(k kind, gone int) bool {
	var has, limit Load
	for _, it := range d.waits {
		has = has.plus(d.f.Targets[it.target].Load)
	}
	for n := range d.shards {
		s := &d.shards[n]
		if s.kind != k {
			continue
		}
		has = has.plus(s.has)
		if n != gone {
			if d.shards[gone].count > 0 { // an empty one is not needed for memory that frees itself
				has.Series += s.stale
			}
			limit = limit.plus(d.f.Shards[n].Cap)
		}
	}
	share := d.Shrink
	if len(d.shards) > d.Max {
		share = d.High
	}
	below := func(has, limit, per float64) bool { return per == 0 || has <= share*limit }
	per := d.shards[gone].per
	return below(has.Series, limit.Series, per.Series) && below(has.Samples, limit.Samples, per.Samples) && below(has.Bytes, limit.Bytes, per.Bytes)
}

// packs says whether each target of a shard finds room on the others: one that is large may not, though all have room together.
func (d *decision) packs(victim int) bool {
	if d.shards[victim].isolated {
		return false
	}
	try := *d
	try.shards, try.order = slices.Clone(d.shards), slices.Clone(d.order)
	try.shards[victim].open, try.fills = false, victim != len(d.shards)-1
	for i, on := range d.plan.On {
		if on != victim {
			continue
		}
		to := try.choose(i, d.kinds[i], fitsButStale)
		if to == None {
			return false
		}
		if try.shards[to].count == 0 {
			try.shards[to].kind = d.kinds[i]
		}
		try.take(to, d.f.Targets[i].Load)
	}
	return true
}

// grow by as many shards as those targets need that found no room, packed the largest first. Shards that were asked for already are not asked for again; nor is there
// one when most do not answer: that is no lack of shards.
func (d *decision) grow() {
	n := len(d.shards)
	if n == 0 {
		d.plan.Shards = max(d.Min, 1)
		return
	}
	starting := 0
	for i := range d.f.Shards {
		if d.f.Shards[i].State == Starting {
			starting++
		}
	}
	need := n
	if !d.partitioned {
		need = max(n, n-starting+d.pack())
	}
	if need > d.Max && need > n {
		d.note(Note{Why: MaxShards, Shard: None, Target: None, Says: fmt.Sprintf(
			"shards are over capacity: %d are needed but the maximum is %d; "+
				"add shards (--shards.max), raise the capacity (--cap.*) or drop unused metrics", need, d.Max)})
	}
	if d.victim == None || len(d.left) > 0 {
		d.plan.Shards = max(min(need, d.Max), d.Min, n)
	}
}

// crammed is the share of Policy.High from which on shards are as full as targets of any size make them.
const crammed = 0.995

// pack what found no room into shards like the last one, and count them.
func (d *decision) pack() int {
	var bins []shard
	empty, open := newShard(&Shard{Cap: d.f.Shards[len(d.f.Shards)-1].Cap}), 0
	for _, it := range d.inOrder(d.left) {
		load, k := d.f.Targets[it.target].Load, d.kinds[it.target]
		for open < len(bins) && bins[open].load() > crammed*d.High {
			open++
		}
		n := open
		for n < len(bins) && !(bins[n].takes(k) && bins[n].with(load) <= d.High) {
			n++
		}
		if n == len(bins) {
			bins = append(bins, empty)
			bins[n].kind = k
		}
		bins[n].take(load)
	}
	return len(bins)
}

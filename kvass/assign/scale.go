package assign

import (
	"fmt"
	"slices"
)

// scaleDown drains a shard that has been unneeded for the duration Policy.Hold, or at once if there are more shards
// than Policy.Max. It removes the last shard when that is empty and its data is no longer needed (Saved).
func (d *planner) scaleDown() {
	d.reserveLastShard()
	candidate, last := d.shardToDrain(), len(d.shards)-1
	d.plan.Spare = d.scaleDownTimer(candidate) // Spare records since when a shard has been unneeded.
	if candidate == None || d.fleet.Now.Sub(d.plan.Spare.Since) < d.Hold && len(d.shards) <= d.Max {
		return
	}
	d.draining = candidate
	empty := candidate == last && d.shards[last].count == 0
	if empty && (!d.fleet.Shards[last].Saved || d.hasUnconfirmedMoves(last)) {
		return // The shard cannot be removed yet, so it remains available.
	}
	d.shards[candidate].schedulable = false
	if empty {
		d.plan.Shards = last
	}
	d.skipEmpty = candidate != last
	movable, _ := d.movableTargets(candidate)
	for _, item := range movable {
		if d.movesLeft > 0 {
			d.tryMove(int(item.target), ShardSpare)
		}
	}
	d.skipEmpty = false
}

// hasUnconfirmedMoves reports whether a target that left the shard might still have to return.
func (d *planner) hasUnconfirmedMoves(from int) bool {
	return slices.ContainsFunc(d.fleet.Targets, func(t Target) bool { return t.From == from && t.On != from })
}

// reserveLastShard keeps an unneeded last shard empty, because a new target would restart its retention period.
func (d *planner) reserveLastShard() {
	if last := len(d.shards) - 1; last >= max(d.Min, 1) && d.shards[last].count == 0 && d.hasCapacityWithout(shared, last) {
		d.shards[last].reserved = true
	}
}

// scaleDownTimer returns the next value of the timer in Fleet.Spare. A briefly unreachable shard does not reset it.
func (d *planner) scaleDownTimer(candidate int) ScaleDownTimer {
	last := len(d.shards) - 1
	timerRuns := d.fleet.Spare.Shards == last && !d.fleet.Spare.Since.IsZero()
	brieflyUnreachable := !d.noShardWorseThan(Responding) && d.noShardWorseThan(Suspected)
	switch {
	case timerRuns && (candidate != None || brieflyUnreachable):
		return d.fleet.Spare
	case candidate != None:
		return ScaleDownTimer{Shards: last, Since: d.fleet.Now}
	}
	return ScaleDownTimer{}
}

// shardToDrain returns the shard to empty for a scale-down, or None if all are needed. Only the last shard can be
// removed, so if its targets need a quarantine or dedicated shard, another shard is drained for them first.
func (d *planner) shardToDrain() int {
	last := len(d.shards) - 1
	needsSeparateShard := func(item weightedTarget) bool { return d.kinds[item.target] != shared }
	if last < max(d.Min, 1) || !d.noShardWorseThan(Responding) || slices.ContainsFunc(d.unassigned, needsSeparateShard) {
		return None
	}
	for _, k := range [...]kind{d.shards[last].kind, shared, quarantine} {
		for _, candidate := range d.drainCandidates(k) {
			if !d.hasCapacityWithout(k, candidate) {
				continue
			}
			if d.shards[candidate].count == 0 {
				candidate = last // The empty shard can take the last one's targets.
			}
			if d.canDrain(candidate) {
				return candidate
			}
		}
	}
	return None
}

// drainCandidates returns an empty shard of the kind, or else its last and its least loaded shard.
func (d *planner) drainCandidates(k kind) []int {
	last, leastLoaded := None, None
	for _, n := range d.order {
		s := &d.shards[n]
		if s.kind != k || k == dedicated {
			continue
		}
		if s.count == 0 {
			return []int{int(n)}
		}
		last = max(last, int(n))
		if leastLoaded == None {
			leastLoaded = int(n)
		}
	}
	if last == None {
		return nil
	}
	return slices.Compact([]int{last, leastLoaded})
}

// hasCapacityWithout reports whether the shards of a kind, without the removed one, could carry all load of that kind
// and stay below the scale-down utilization, Policy.Shrink.
func (d *planner) hasCapacityWithout(k kind, removed int) bool {
	var total, capacity Load
	for _, item := range d.unassigned {
		total = total.plus(d.fleet.Targets[item.target].Load)
	}
	for n := range d.shards {
		s := &d.shards[n]
		if s.kind != k {
			continue
		}
		total = total.plus(s.assigned)
		if n != removed {
			if d.shards[removed].count > 0 { // Stale series expire, so they are no reason to keep an empty shard.
				total.Series += s.stale
			}
			capacity = capacity.plus(d.fleet.Shards[n].Cap)
		}
	}
	maxUtilization := d.Shrink
	if len(d.shards) > d.Max {
		maxUtilization = d.High
	}
	below := func(total, capacity, inverse float64) bool { return inverse == 0 || total <= maxUtilization*capacity }
	inverse := d.shards[removed].inverseCapacity // 0 in a dimension without a limit
	return below(total.Series, capacity.Series, inverse.Series) && below(total.Samples, capacity.Samples, inverse.Samples) &&
		below(total.Bytes, capacity.Bytes, inverse.Bytes)
}

// canDrain simulates draining a shard, because a large target may fit nowhere although the total capacity suffices.
func (d *planner) canDrain(candidate int) bool {
	if d.shards[candidate].isolated {
		return false
	}
	simulation := *d
	simulation.shards, simulation.order = slices.Clone(d.shards), slices.Clone(d.order)
	simulation.shards[candidate].schedulable, simulation.skipEmpty = false, candidate != len(d.shards)-1
	for i, on := range d.plan.On {
		if on != candidate {
			continue
		}
		to := simulation.chooseShard(i, d.kinds[i], fitsWithoutStale)
		if to == None {
			return false
		}
		if simulation.shards[to].count == 0 {
			simulation.shards[to].kind = d.kinds[i]
		}
		simulation.addLoad(to, d.fleet.Targets[i].Load)
	}
	return true
}

// scaleUp adds shards for the targets that fit nowhere, counting starting ones. It adds none in a network partition.
func (d *planner) scaleUp() {
	n := len(d.shards)
	if n == 0 {
		d.plan.Shards = max(d.Min, 1)
		return
	}
	starting := 0
	for i := range d.fleet.Shards {
		if d.fleet.Shards[i].State == Starting {
			starting++
		}
	}
	need := n
	if !d.partitioned {
		need = max(n, n-starting+d.shardsForOverflow())
	}
	if need > d.Max && need > n {
		d.note(Note{Why: MaxShards, Shard: None, Target: None, Says: fmt.Sprintf(
			"shards are over capacity: %d are needed but the maximum is %d; "+
				"add shards (--shards.max), raise the capacity (--cap.*) or drop unused metrics", need, d.Max)})
	}
	if d.draining == None || len(d.overflow) > 0 {
		d.plan.Shards = max(min(need, d.Max), d.Min, n)
	}
}

// nearlyFull is the share of Policy.High at which a shard counts as completely packed.
const nearlyFull = 0.995

// shardsForOverflow bin-packs the overflow into shards like the last one, and returns their number.
func (d *planner) shardsForOverflow() int {
	var bins []shard
	empty, firstNotFull := newShard(&Shard{Cap: d.fleet.Shards[len(d.fleet.Shards)-1].Cap}), 0
	for _, item := range d.sortForPacking(d.overflow) {
		load, k := d.fleet.Targets[item.target].Load, d.kinds[item.target]
		for firstNotFull < len(bins) && bins[firstNotFull].utilization() > nearlyFull*d.High {
			firstNotFull++
		}
		n := firstNotFull
		for n < len(bins) && !(bins[n].accepts(k) && bins[n].utilizationWith(load) <= d.High) {
			n++
		}
		if n == len(bins) {
			bins = append(bins, empty)
			bins[n].kind = k
		}
		bins[n].add(load)
	}
	return len(bins)
}

package assign

import (
	"math"
	"slices"
)

// A shard above rebalanceAbove times the mean utilization sheds targets down to rebalanceTo times the mean.
const (
	rebalanceAbove = 1.10
	rebalanceTo    = 1.05
)

// moveMisplaced separates oversized, quarantined and isolated targets from the others.
func (d *planner) moveMisplaced() {
	if !slices.ContainsFunc(d.shards, func(s shard) bool { return s.kind != shared }) && !slices.Contains(d.kinds, quarantine) {
		return
	}
	var misplaced []weightedTarget
	for i, on := range d.plan.On {
		if on != None && d.misplaced(i, on) {
			misplaced = append(misplaced, weightedTarget{int32(i), d.shards[on].share(d.fleet.Targets[i].Load)})
		}
	}
	for _, item := range d.sortForPacking(misplaced) {
		reason := Oversized
		if d.kinds[item.target] == quarantine || d.onQuarantineShard(int(item.target)) {
			reason = OverBudget
		} else if d.shards[d.plan.On[item.target]].isolated {
			reason = Isolated
		}
		fitsElsewhere := d.tryMove(int(item.target), reason)
		if !fitsElsewhere {
			d.overflow = append(d.overflow, item)
			s := &d.shards[d.plan.On[item.target]]
			s.temporary = s.temporary.plus(d.fleet.Targets[item.target].Load)
		}
	}
}

// misplaced reports whether target i must leave its shard, because the shard is meant for another kind of target.
func (d *planner) misplaced(i, on int) bool {
	s := &d.shards[on]
	if s.isolated {
		return !d.fleet.Targets[i].Isolated
	}
	return d.fleet.Shards[on].State == Responding && s.kind != d.kinds[i] || s.kind == dedicated && s.dedicatedTo != i
}

// sortForPacking puts targets that need a separate shard first, and the heaviest first within each kind. It is a stable
// counting sort on rounded weights, which preserves memory locality and makes large plans twice as fast.
func (d *planner) sortForPacking(all []weightedTarget) []weightedTarget {
	const bucketsPerKind = 1 << 10 // A weight's bucket is the exponent and top two mantissa bits of its float32.
	bucket := func(item weightedTarget) int {
		roundedWeight := int(math.Float32bits(float32(item.weight)) >> 21)
		return int(anyKind-d.kinds[item.target])*bucketsPerKind + bucketsPerKind - 1 - roundedWeight
	}
	var next [(int(anyKind) + 1) * bucketsPerKind]int32 // each bucket's size, and then its next index in sorted
	for _, item := range all {
		next[bucket(item)]++
	}
	sum := int32(0)
	for n, count := range next {
		next[n], sum = sum, sum+count
	}
	sorted := make([]weightedTarget, len(all))
	for _, item := range all {
		n := &next[bucket(item)]
		sorted[*n] = item
		*n++
	}
	return sorted
}

// relieveOverloaded brings shards above the utilization Policy.High down to Policy.Low. It ignores stale series, which
// a move does not free. If the mean is above Policy.Low, it moves less, so that other shards do not overflow in turn.
// If all shards are full, a tolerable overload waits for a new shard, so that no target moves twice.
func (d *planner) relieveOverloaded() {
	mean := d.meanUtilization()
	goal := d.Low
	if mean > d.Low {
		goal = min((mean+3*d.High)/4, d.High) // a quarter of the way from High down to the mean
	}
	awaitScaleUp := mean > nearlyFull*d.High && d.canScaleUp()
	for n := range d.shards {
		s := &d.shards[n]
		switch {
		case s.kind == dedicated || d.fleet.Shards[n].State != Responding || s.steadyUtilization() <= d.High:
			// The shard is not overloaded, or its targets cannot be moved.
		case awaitScaleUp && s.steadyUtilization() <= maxOverload:
			d.overflow = append(d.overflow, d.excessTargets(n, d.High)...)
		default:
			d.shedLoad(n, goal)
		}
	}
}

// shedLoad brings shard n down to goal or, failing that, below Policy.High. Targets that fit nowhere cause a scale-up.
func (d *planner) shedLoad(n int, goal float64) {
	for _, item := range d.excessTargets(n, goal) {
		fitsElsewhere := d.tryMove(int(item.target), ShardFull)
		if fitsElsewhere && d.plan.On[item.target] == n {
			return // The target fits elsewhere, but may not move yet.
		}
	}
	s := &d.shards[n]
	if s.steadyUtilization() <= d.High {
		return
	}
	movable, coolingDown := d.movableTargets(n)
	movable = append(movable, coolingDown...)
	excess := s.steadyUtilization() - d.High
	for at, item := range movable {
		if at+1 < len(movable) && movable[at+1].weight >= excess {
			continue // A smaller target is enough.
		}
		fitsElsewhere := d.tryMove(int(item.target), ShardFull)
		if fitsElsewhere && (s.steadyUtilization() <= d.High || d.plan.On[item.target] == n) {
			return
		}
	}
	d.overflow = append(d.overflow, d.excessTargets(n, d.High)...)
}

// rebalance evens out the load, unless a scale-up, scale-down or outage is in progress.
func (d *planner) rebalance() {
	scaleDownPending := d.plan.Spare != (ScaleDownTimer{})
	if scaleDownPending || len(d.overflow) > 0 || !d.noShardWorseThan(Responding) {
		return
	}
	mean := d.meanUtilization()
	for n := range d.shards {
		if s := &d.shards[n]; s.kind == shared && s.utilization() > rebalanceAbove*mean && d.movesLeft > 0 {
			d.rebalanceShard(n, rebalanceTo*mean)
		}
	}
}

func (d *planner) noShardWorseThan(worst State) bool {
	return !slices.ContainsFunc(d.fleet.Shards, func(s Shard) bool { return s.State > worst })
}

// meanUtilization returns the mean utilization of the shared shards that accept targets.
func (d *planner) meanUtilization() float64 {
	sum, n := 0.0, 0
	for i := range d.shards {
		if s := &d.shards[i]; s.schedulable && s.kind == shared {
			sum, n = sum+s.utilization(), n+1
		}
	}
	return sum / float64(max(n, 1))
}

// rebalanceShard brings shard n down to goal, without raising another shard above it.
func (d *planner) rebalanceShard(n int, goal float64) {
	for _, item := range d.excessTargets(n, goal) {
		i := int(item.target)
		if to := d.chooseShard(i, shared, fitsFully); to != None && d.shards[to].utilizationWith(d.fleet.Targets[i].Load) <= goal {
			d.tryMove(i, Uneven)
		}
	}
}

// excessTargets returns targets whose removal brings shard n down to goal. It prefers those not in cooldown.
func (d *planner) excessTargets(n int, goal float64) []weightedTarget {
	s := &d.shards[n]
	excess := s.bottleneckShare()(s.assigned.minus(s.temporary)) - goal
	movable, coolingDown := d.movableTargets(n)
	if totalWeight(movable) < excess && len(coolingDown) > 0 {
		movable = append(movable, coolingDown...)
		slices.SortFunc(movable, heaviestFirst)
	}
	return coveringSubset(movable, excess)
}

// movableTargets returns shard n's targets, heaviest first. Those in cooldown are returned only if n is overloaded.
func (d *planner) movableTargets(n int) (movable, coolingDown []weightedTarget) {
	weigh, overloaded := d.shards[n].bottleneckShare(), d.shards[n].utilization() > 1
	for i, on := range d.plan.On {
		if on != n || d.fleet.Targets[i].On != n || d.inMoveBackoff(i) {
			continue
		}
		item := weightedTarget{int32(i), weigh(d.fleet.Targets[i].Load)}
		if !d.inCooldown(i) {
			movable = append(movable, item)
		} else if overloaded {
			coolingDown = append(coolingDown, item)
		}
	}
	slices.SortFunc(movable, heaviestFirst)
	slices.SortFunc(coolingDown, heaviestFirst)
	return movable, coolingDown
}

func totalWeight(all []weightedTarget) (weight float64) {
	for _, item := range all {
		weight += item.weight
	}
	return weight
}

// coveringSubset picks items whose total weight just reaches excess, from a list sorted heaviest first. It returns the
// greedy selection, or a single sufficient item if that is lighter.
func coveringSubset(all []weightedTarget, excess float64) []weightedTarget {
	if excess <= 0 || len(all) == 0 {
		return nil
	}
	var taken []weightedTarget
	sum, skipped, sufficient := 0.0, None, None // The lightest item not taken, and the lightest that suffices by itself.
	for n, item := range all {
		switch {
		case item.weight >= excess:
			skipped, sufficient = n, n
		case sum+item.weight <= excess:
			taken, sum = append(taken, item), sum+item.weight
		default:
			skipped = n
		}
	}
	if sum < excess && skipped != None {
		taken, sum = append(taken, all[skipped]), sum+all[skipped].weight
	}
	if sufficient != None && (sum < excess || all[sufficient].weight <= sum) {
		return all[sufficient : sufficient+1]
	}
	return taken
}

package assign

import (
	"cmp"
	"slices"
)

// Decide assigns targets to shards. Its goals, in order of priority: every target has a shard, no shard is over
// capacity, few series move, load is balanced, and there are few shards.
func Decide(f *Fleet, p *Policy) Plan {
	d := newPlanner(f, p)
	d.applyBudgets()
	d.scaleDown()
	d.moveMisplaced()
	d.assignNew()
	d.relieveOverloaded()
	d.rebalance()
	d.scaleUp()
	d.noteTargets()
	return d.plan
}

// planner is the working state of Decide. Targets and shards are identified by their index in the Fleet. plan.On[i] is
// the shard planned for target i, and Targets[i].On is its shard in the previous plan.
type planner struct {
	*Policy
	fleet       *Fleet
	plan        Plan
	shards      []shard
	kinds       []kind // by target
	tenants     tenantIndex
	zones       map[string]int32 // IDs of the shards' zones, from 1
	unassigned  []weightedTarget // new targets, and those of lost shards
	overflow    []weightedTarget // targets that need an additional shard
	movesLeft   int
	partitioned bool    // most shards are unreachable, which suggests a network fault
	order       []int32 // shards by increasing utilization
	draining    int     // the shard being drained, or None
	skipEmpty   bool    // do not use empty shards, or a drain would never reduce their number
}

// weightedTarget is a target index with a weight for sorting and packing.
type weightedTarget struct {
	target int32
	weight float64
}

// heaviestFirst breaks ties by index, so that the order is deterministic.
func heaviestFirst(a, b weightedTarget) int {
	if a.weight != b.weight {
		return cmp.Compare(b.weight, a.weight)
	}
	return cmp.Compare(a.target, b.target)
}

func newPlanner(f *Fleet, p *Policy) *planner {
	d := &planner{
		Policy: p, fleet: f, movesLeft: p.Moves, draining: None, zones: map[string]int32{},
		shards: make([]shard, len(f.Shards)), order: make([]int32, len(f.Shards)),
		kinds: make([]kind, len(f.Targets)), unassigned: make([]weightedTarget, 0, len(f.Targets)),
		plan: Plan{On: make([]int, len(f.Targets)), Shards: len(f.Shards)},
	}
	for n := range f.Shards {
		d.shards[n], d.order[n] = newShard(&f.Shards[n]), int32(n)
		d.shards[n].zone = d.zoneID(f.Shards[n].Zone)
	}
	d.partitioned = partitioned(f.Shards)
	largest := d.largestShard()
	for i := range f.Targets {
		d.addTarget(i, &largest)
	}
	slices.SortFunc(d.order, d.byLoad)
	return d
}

func (d *planner) zoneID(zone string) int32 {
	if zone == "" {
		return None
	}
	if d.zones[zone] == 0 {
		d.zones[zone] = int32(len(d.zones) + 1)
	}
	return d.zones[zone]
}

// addTarget classifies target i, and counts it on its current shard or as unassigned.
func (d *planner) addTarget(i int, largest *shard) {
	t := &d.fleet.Targets[i]
	if t.Isolated {
		s := &d.shards[t.On]
		s.add(t.Load)
		s.kind, s.dedicatedTo = dedicated, i
		s.isolated, s.schedulable = true, false
		d.kinds[i], d.plan.On[i] = dedicated, t.On
		return
	}
	weight := largest.share(t.Load)
	assigned := d.fleet.mayBeScraping(t.On)
	// A target is oversized if it alone exceeds the utilization limit (High) of the largest shard, or of its own shard,
	// whose capacity is lowered by series churn that would follow the target anywhere.
	if weight > d.High || assigned && d.shards[t.On].share(t.Load) > d.High {
		d.kinds[i] = dedicated
	}
	d.plan.On[i] = t.On
	if !assigned {
		d.plan.On[i] = None
		d.unassigned = append(d.unassigned, weightedTarget{int32(i), weight})
		return
	}
	s := &d.shards[t.On]
	s.add(t.Load)
	if d.kinds[i] == dedicated && !s.isolated && (s.dedicatedTo == None || weight > largest.share(d.fleet.Targets[s.dedicatedTo].Load)) {
		s.kind, s.dedicatedTo = dedicated, i // Of several oversized targets, the heaviest keeps the shard.
	}
}

// largestShard returns an empty shard with the highest capacity in each dimension.
func (d *planner) largestShard() shard {
	var largest shard
	for i := range d.shards {
		a, b := largest.inverseCapacity, d.shards[i].inverseCapacity
		if i == 0 {
			a = b
		}
		largest.inverseCapacity = Load{min(a.Series, b.Series), min(a.Samples, b.Samples), min(a.Bytes, b.Bytes)}
	}
	return largest
}

// assignNew places the unassigned targets. It ignores the move budget, because they are not being scraped.
func (d *planner) assignNew() {
	for _, it := range d.sortForPacking(d.unassigned) {
		i := int(it.target)
		to := d.chooseWithFallback(it)
		if to == None {
			continue
		}
		d.assign(i, to)
		if from := d.fleet.Targets[i].On; from >= 0 && from != to {
			d.plan.Moves = append(d.plan.Moves, Move{Target: i, From: from, To: to, Why: ShardLost})
		}
	}
}

// partitioned reports whether more than half of the shards that have ever responded are unreachable.
func partitioned(shards []Shard) bool {
	unreachable, known := 0, 0
	for i := range shards {
		state := shards[i].State
		if state != Starting {
			known++
		}
		if state == Lost || state == Suspected {
			unreachable++
		}
	}
	return 2*unreachable > known
}

// chooseWithFallback returns a shard with capacity, or else the one that an overload harms least. During a network
// partition the overload is bounded, because the reachable shards would otherwise crash one after another.
func (d *planner) chooseWithFallback(it weightedTarget) int {
	k := d.kinds[it.target]
	to := d.chooseShard(int(it.target), k, fitsWithoutStale)
	if to != None {
		return to
	}
	d.overflow = append(d.overflow, it)
	if !d.canScaleUp() && !d.partitioned {
		to = d.chooseShard(int(it.target), k, doesNotFit)
		if to == None {
			to = d.chooseShard(int(it.target), anyKind, doesNotFit)
		}
	} else if k == quarantine {
		to = d.chooseShard(int(it.target), shared, fitsWithoutStale)
	} else if k == shared {
		to = d.chooseShard(int(it.target), shared, fitsOverloaded)
	}
	if to != None {
		s := &d.shards[to]
		s.temporary = s.temporary.plus(d.fleet.Targets[it.target].Load)
	}
	return to
}

// canScaleUp reports whether more shards are allowed or already starting.
func (d *planner) canScaleUp() bool {
	return len(d.shards) < d.Max || slices.ContainsFunc(d.fleet.Shards, func(s Shard) bool { return s.State == Starting })
}

func (d *planner) assign(i, to int) {
	s := &d.shards[to]
	if s.count == 0 {
		s.kind = d.kinds[i]
	}
	if d.kinds[i] == dedicated {
		s.dedicatedTo = i
	}
	d.addLoad(to, d.fleet.Targets[i].Load)
	d.plan.On[i] = to
	d.tenants.markShard(i, to)
}

// tryMove reports whether another shard has capacity for target i, and moves it there if mayMove allows.
func (d *planner) tryMove(i int, reason Reason) bool {
	from := d.plan.On[i]
	to := d.chooseShard(i, d.kinds[i], fitsWithoutStale)
	if to == None {
		return false
	}
	if d.mayMove(i) {
		d.move(i, from, to, reason)
	} else if s := &d.shards[to]; s.count == 0 {
		s.kind = d.kinds[i] // Reserve the shard for the later move.
	}
	return true
}

func (d *planner) move(i, from, to int, reason Reason) {
	if d.shards[from].utilization() <= 1 { // Moves off an overloaded shard do not use up the budget.
		d.movesLeft--
	}
	d.removeLoad(from, d.fleet.Targets[i].Load)
	d.assign(i, to)
	d.plan.Moves = append(d.plan.Moves, Move{Target: i, From: from, To: to, Why: reason})
}

// mayMove reports whether the move budget and the cooldown allow moving target i. Overloaded shards are exempt.
func (d *planner) mayMove(i int) bool {
	return d.shards[d.plan.On[i]].utilization() > 1 || d.movesLeft > 0 && !d.inCooldown(i)
}

// inMoveBackoff reports whether a move of target i failed recently. Each attempt can lose scrapes.
func (d *planner) inMoveBackoff(i int) bool {
	failedAt := d.fleet.Targets[i].Back
	return !failedAt.IsZero() && d.fleet.Now.Sub(failedAt) < failedMoveCooldowns*d.Cool
}

// failedMoveCooldowns is the backoff after a failed move, in multiples of the move cooldown (Policy.Cool).
const failedMoveCooldowns = 6

func (d *planner) inCooldown(i int) bool {
	moved := d.fleet.Targets[i].Moved
	return !moved.IsZero() && d.fleet.Now.Sub(moved) < d.Cool
}

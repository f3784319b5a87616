package assign

import (
	"cmp"
	"slices"
)

// Decide where each target is scraped. What comes first wins: every target has a shard, no shard is over its cap, few series move, the fullest shard has little
// load, there are few shards.
func Decide(f *Fleet, p *Policy) Plan {
	d := newDecision(f, p)
	d.budgets()
	d.shrink()
	d.separate()
	d.place()
	d.relieve()
	d.even()
	d.grow()
	d.noteTargets()
	return d.plan
}

// decision is a plan while it is made. What is by target has the place of Fleet.Targets, what is by shard that of Fleet.Shards.
type decision struct {
	*Policy
	f           *Fleet
	plan        Plan
	shards      []shard
	kinds       []kind // of targets
	tenants     tenants
	zones       map[string]int32 // numbers of those that shards have; 0 for others
	waits       []item           // new targets, and those whose shards are lost
	left        []item           // that need a shard more than there is
	free        int              // moves that the budget allows still
	partitioned bool             // most shards do not answer: that is a broken network rather than so many dead servers, and no lack of shards
	order       []int32          // shards by what they hold, the least first
	victim      int              // shard that is emptied; None if there is none
	fills       bool             // only shards that have targets get more: one that is emptied into an empty one would be emptied for ever
}

// item is a target and what it weighs.
type item struct {
	target int32
	weight float64
}

// heaviest first; the same order for the same targets, however they came.
func heaviest(a, b item) int {
	if a.weight != b.weight {
		return cmp.Compare(b.weight, a.weight)
	}
	return cmp.Compare(a.target, b.target)
}

func newDecision(f *Fleet, p *Policy) *decision {
	d := &decision{
		Policy: p, f: f, free: p.Moves, victim: None, zones: map[string]int32{},
		shards: make([]shard, len(f.Shards)), order: make([]int32, len(f.Shards)),
		kinds: make([]kind, len(f.Targets)), waits: make([]item, 0, len(f.Targets)),
		plan: Plan{On: make([]int, len(f.Targets)), Shards: len(f.Shards)},
	}
	for n := range f.Shards {
		d.shards[n], d.order[n] = newShard(&f.Shards[n]), int32(n)
		d.shards[n].zone = d.number(f.Shards[n].Zone)
	}
	d.partitioned = partitioned(f.Shards)
	largest := d.largest()
	for i := range f.Targets {
		d.find(i, &largest)
	}
	slices.SortFunc(d.order, d.byLoad)
	return d
}

// number of a shard's zone.
func (d *decision) number(zone string) int32 {
	if zone == "" {
		return None
	}
	if d.zones[zone] == 0 {
		d.zones[zone] = int32(len(d.zones) + 1)
	}
	return d.zones[zone]
}

// find a target where it was, or among those that have no shard.
func (d *decision) find(i int, largest *shard) {
	t := &d.f.Targets[i]
	if t.Isolated {
		s := &d.shards[t.On]
		s.take(t.Load)
		s.kind, s.owner, s.open, s.isolated = own, i, false, true
		d.kinds[i], d.plan.On[i] = own, t.On
		return
	}
	weight, has := largest.share(t.Load), d.f.has(t.On)
	if weight > d.High || has && d.shards[t.On].share(t.Load) > d.High { // series that change all the time make its shard's cap smaller, and would do so elsewhere
		d.kinds[i] = own
	}
	if d.plan.On[i] = t.On; !has {
		d.plan.On[i] = None
		d.waits = append(d.waits, item{int32(i), weight})
		return
	}
	s := &d.shards[t.On]
	s.take(t.Load)
	if d.kinds[i] == own && !s.isolated && (s.owner == None || weight > largest.share(d.f.Targets[s.owner].Load)) {
		s.kind, s.owner = own, i
	}
}

// largest is an empty shard with the highest caps that there are.
func (d *decision) largest() shard {
	var most shard
	for i := range d.shards {
		if per := d.shards[i].per; i == 0 {
			most.per = per
		} else {
			most.per = Load{min(most.per.Series, per.Series), min(most.per.Samples, per.Samples), min(most.per.Bytes, per.Bytes)}
		}
	}
	return most
}

// place the targets that have no shard, whatever the budget of moves: those that had one have lost it.
func (d *decision) place() {
	for _, it := range d.inOrder(d.waits) {
		i := int(it.target)
		to := d.cover(it)
		if to == None {
			continue
		}
		d.put(i, to)
		if from := d.f.Targets[i].On; from >= 0 && from != to {
			d.plan.Moves = append(d.plan.Moves, Move{Target: i, From: from, To: to, Why: ShardLost})
		}
	}
}

// partitioned reports whether more than half of the shards that have ever responded are unreachable.
func partitioned(shards []Shard) bool {
	silent, known := 0, 0
	for i := range shards {
		switch shards[i].State {
		case Starting:
			continue
		case Lost, Suspected:
			silent++
		case Answers:
		}
		known++
	}
	return 2*silent > known
}

// cover a target: where there is room; otherwise where it does least harm until there are more shards, or for good if there cannot be more. The few that answer never
// get what those have that do not: it would kill one after the other.
func (d *decision) cover(it item) int {
	k := d.kinds[it.target]
	to := d.choose(int(it.target), k, fitsButStale)
	if to != None {
		return to
	}
	d.left = append(d.left, it)
	if !d.more() && !d.partitioned {
		if to = d.choose(int(it.target), k, full); to == None {
			to = d.choose(int(it.target), anything, full)
		}
	} else if k == quarantine {
		to = d.choose(int(it.target), common, fitsButStale)
	} else if k == common {
		to = d.choose(int(it.target), common, bearable)
	}
	if to != None {
		s := &d.shards[to]
		s.extra = s.extra.plus(d.f.Targets[it.target].Load)
	}
	return to
}

// more says whether there can be more shards that answer than there are.
func (d *decision) more() bool {
	return len(d.shards) < d.Max || slices.ContainsFunc(d.f.Shards, func(s Shard) bool { return s.State == Starting })
}

func (d *decision) put(i, to int) {
	s := &d.shards[to]
	if s.count == 0 {
		s.kind = d.kinds[i]
	}
	if d.kinds[i] == own {
		s.owner = i
	}
	d.take(to, d.f.Targets[i].Load)
	d.plan.On[i] = to
	d.tenants.settle(i, to)
}

// move a target to a shard that has room, and say whether there is one. When the budget of moves is spent, it stays for now.
func (d *decision) move(i int, why Why) bool {
	from := d.plan.On[i]
	to := d.choose(i, d.kinds[i], fitsButStale)
	if to == None {
		return false
	}
	if d.may(i) {
		d.carry(i, from, to, why)
	} else if s := &d.shards[to]; s.count == 0 {
		s.kind = d.kinds[i] // it is kept for when it may
	}
	return true
}

func (d *decision) carry(i, from, to int, why Why) {
	if d.shards[from].load() <= 1 {
		d.free--
	}
	d.drop(from, d.f.Targets[i].Load)
	d.put(i, to)
	d.plan.Moves = append(d.plan.Moves, Move{Target: i, From: from, To: to, Why: why})
}

// may says whether a target may move now. Those of a shard that is over its cap always may.
func (d *decision) may(i int) bool {
	return d.shards[d.plan.On[i]].load() > 1 || d.free > 0 && !d.cools(i)
}

// stays says whether a target came back from another shard that could not scrape it as well: each try costs scrapes.
func (d *decision) stays(i int) bool {
	back := d.f.Targets[i].Back
	return !back.IsZero() && d.f.Now.Sub(back) < tries*d.Cool
}

// tries of a target that came back are so many times Policy.Cool apart. Ours.
const tries = 6

func (d *decision) cools(i int) bool {
	moved := d.f.Targets[i].Moved
	return !moved.IsZero() && d.f.Now.Sub(moved) < d.Cool
}

package assign

import (
	"math"
	"slices"
)

// uneven is how much more than the mean the fullest shard may have before targets move to even that out, and evened down to what they do.
const (
	uneven = 1.10
	evened = 1.05
)

// separate the targets that must not be beside others from these, where that is so.
func (d *decision) separate() {
	if !slices.ContainsFunc(d.shards, func(s shard) bool { return s.kind != common }) && !slices.Contains(d.kinds, quarantine) {
		return
	}
	var wrong []item
	for i, on := range d.plan.On {
		if on != None && d.misplaced(i, on) {
			wrong = append(wrong, item{int32(i), d.shards[on].share(d.f.Targets[i].Load)})
		}
	}
	for _, it := range d.inOrder(wrong) {
		why := Oversized
		if d.kinds[it.target] == quarantine || d.quarantined(int(it.target)) {
			why = OverBudget
		} else if d.shards[d.plan.On[it.target]].isolated {
			why = Isolated
		}
		if !d.move(int(it.target), why) {
			d.left = append(d.left, it)
			s := &d.shards[d.plan.On[it.target]]
			s.extra = s.extra.plus(d.f.Targets[it.target].Load)
		}
	}
}

func (d *decision) misplaced(i, on int) bool {
	s := &d.shards[on]
	if s.isolated {
		return !d.f.Targets[i].Isolated
	}
	return d.f.Shards[on].State == Answers && s.kind != d.kinds[i] || s.kind == own && s.owner != i
}

// inOrder are targets that need a shard without others first, before these take it, and of a kind the heaviest first. Weights count to a quarter of a power of two,
// which is as good, for the last ones are light; and targets of the same weight stay as they lie in memory, which makes a large plan twice as fast.
func (d *decision) inOrder(all []item) []item {
	const weights = 1 << 10 // exponent and two bits of a float32
	place := func(it item) int {
		return int(anything-d.kinds[it.target])*weights + weights - 1 - int(math.Float32bits(float32(it.weight))>>21)
	}
	var next [(int(anything) + 1) * weights]int32
	for _, it := range all {
		next[place(it)]++
	}
	sum := int32(0)
	for n, count := range next {
		next[n], sum = sum, sum+count
	}
	sorted := make([]item, len(all))
	for _, it := range all {
		n := &next[place(it)]
		sorted[*n] = it
		*n++
	}
	return sorted
}

// relieve shards that have too much, by what they have now: memory of series that have left is not freed by moving more. When all are crammed, what can be borne waits
// for the next shard: else it would move twice. When most have more than Policy.Low, one is relieved a quarter of the way to their mean: little moves, and the others do
// not get too much in turn.
func (d *decision) relieve() {
	mean := d.mean()
	aim := d.Low
	if mean > d.Low {
		aim = min((mean+3*d.High)/4, d.High)
	}
	waits := mean > crammed*d.High && d.more()
	for n := range d.shards {
		s := &d.shards[n]
		switch {
		case s.kind == own || d.f.Shards[n].State != Answers || s.lasting() <= d.High:
		case waits && s.lasting() <= brink:
			d.left = append(d.left, d.excess(n, d.High)...)
		default:
			d.lighten(n, aim)
		}
	}
}

// lighten a shard down to an aim with the fewest series; or, if these find no room, below Policy.High with any that do. What is too much still needs another shard.
func (d *decision) lighten(n int, aim float64) {
	for _, it := range d.excess(n, aim) {
		if d.move(int(it.target), ShardFull) && d.plan.On[it.target] == n {
			return // there is room for it, and it may not move yet
		}
	}
	s := &d.shards[n]
	if s.lasting() <= d.High {
		return
	}
	ready, cooling := d.movable(n)
	ready = append(ready, cooling...)
	need := s.lasting() - d.High
	for at, it := range ready {
		if at+1 < len(ready) && ready[at+1].weight >= need {
			continue // a lighter one is enough
		}
		if d.move(int(it.target), ShardFull) && (s.lasting() <= d.High || d.plan.On[it.target] == n) {
			return
		}
	}
	d.left = append(d.left, d.excess(n, d.High)...)
}

// even out what shards have when one has much more than the mean, and nothing else is going on. When there is a shard too many, all have little.
func (d *decision) even() {
	if d.plan.Spare != (Spare{}) || len(d.left) > 0 || !d.calm(Answers) {
		return
	}
	mean := d.mean()
	for n := range d.shards {
		if s := &d.shards[n]; s.kind == common && s.load() > uneven*mean && d.free > 0 {
			d.level(n, evened*mean)
		}
	}
}

// calm says whether no shard is in a worse state.
func (d *decision) calm(worst State) bool {
	return !slices.ContainsFunc(d.f.Shards, func(s Shard) bool { return s.State > worst })
}

// mean load of the shards that are for all.
func (d *decision) mean() float64 {
	sum, n := 0.0, 0
	for i := range d.shards {
		if s := &d.shards[i]; s.open && s.kind == common {
			sum, n = sum+s.load(), n+1
		}
	}
	return sum / float64(max(n, 1))
}

// level a shard down to an aim, by targets that leave others below it, too.
func (d *decision) level(n int, aim float64) {
	for _, it := range d.excess(n, aim) {
		i := int(it.target)
		if to := d.choose(i, common, enough); to != None && d.shards[to].with(d.f.Targets[i].Load) <= aim {
			d.move(i, Uneven)
		}
	}
}

// excess are the targets without which a shard has as much as is aimed at. Those that cool down are among them only if others are not enough, and the shard is over
// its cap.
func (d *decision) excess(n int, aim float64) []item {
	s := &d.shards[n]
	need := s.tightest()(s.has.minus(s.extra)) - aim
	ready, cooling := d.movable(n)
	if sum(ready) < need && len(cooling) > 0 {
		ready = append(ready, cooling...)
		slices.SortFunc(ready, heaviest)
	}
	return subset(ready, need)
}

// movable are the targets that a shard had and has still, heaviest first. Those that cool down may move if it is over its cap.
func (d *decision) movable(n int) (ready, cooling []item) {
	weigh, over := d.shards[n].tightest(), d.shards[n].load() > 1
	for i, on := range d.plan.On {
		if on != n || d.f.Targets[i].On != n || d.stays(i) {
			continue
		}
		it := item{int32(i), weigh(d.f.Targets[i].Load)}
		if !d.cools(i) {
			ready = append(ready, it)
		} else if over {
			cooling = append(cooling, it)
		}
	}
	slices.SortFunc(ready, heaviest)
	slices.SortFunc(cooling, heaviest)
	return ready, cooling
}

func sum(all []item) (weight float64) {
	for _, it := range all {
		weight += it.weight
	}
	return weight
}

// subset of items, which are sorted, that weighs at least so much and little more: the heaviest that fit in, and the lightest that fills up; or the lightest that
// is enough alone, if that is less.
func subset(all []item, need float64) []item {
	if need <= 0 || len(all) == 0 {
		return nil
	}
	var taken []item
	sum, last, alone := 0.0, None, None
	for n, it := range all {
		switch {
		case it.weight >= need:
			last, alone = n, n
		case sum+it.weight <= need:
			taken, sum = append(taken, it), sum+it.weight
		default:
			last = n
		}
	}
	if sum < need && last != None {
		taken, sum = append(taken, all[last]), sum+all[last].weight
	}
	if alone != None && (sum < need || all[alone].weight <= sum) {
		return all[alone : alone+1]
	}
	return taken
}

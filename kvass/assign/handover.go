package assign

// View is how the shards' data is queried, which decides how targets are handed over.
type View string

// Views.
const (
	// Dedup merges what several shards say of a target, as Thanos does by labels: two may scrape it at once, and no scrape is missed.
	Dedup View = "dedup"
	// Single is one storage that all shards write to: two that scrape a target at once would spoil its series, so a scrape may be missed.
	Single View = "single"
)

// Orders are the targets, by place in Fleet.Targets and in this order, that each replica of each shard has to scrape now.
type Orders [][][]int

// Hand is the former name of [Handover].
func Hand(plan *Plan, h *Holdings, view View) Orders { return Handover(plan, h, view) }

// Handover returns the next step towards a plan. It continues from what the replicas hold, and so needs no state:
//
//	Dedup    the old shard stops once the new one has scraped the target, one replica at a time
//	Single   the new shard starts once the old one has stopped or is lost
func Handover(plan *Plan, h *Holdings, view View) Orders {
	orders := make(Orders, len(h.reports))
	for shard, replicas := range h.reports {
		orders[shard] = make([][]int, len(replicas))
	}
	var old []*holding
	for i, on := range plan.On {
		if on == None {
			h.keep(orders, i)
			continue
		}
		old = h.elsewhere(i, on, old[:0])
		if view == Single && len(old) > 0 && h.last(i).shard != on {
			continue // the old ones end first, also if the new one has it still, as one does that was lost and is back
		}
		h.handOver(orders, i, on, old, view)
	}
	return orders
}

// keep leaves an unassigned target with the replicas that have it. A server that is not ready may still scrape.
func (h *Holdings) keep(orders Orders, i int) {
	for n := h.first[i]; n != None; n = h.all[n].next {
		one := &h.all[n]
		orders[one.shard][one.replica] = append(orders[one.shard][one.replica], i)
	}
}

// handOver adds a target to the orders of its new shard, and of the old replicas that cannot stop yet.
func (h *Holdings) handOver(orders Orders, i, on int, old []*holding, view View) {
	ready, sure := h.progress(i, on)
	for replica := range orders[on] {
		if len(old) == 0 || h.held(i, on, replica) != nil || view == Dedup && replica <= ready {
			orders[on][replica] = append(orders[on][replica], i)
		}
	}
	if view == Single {
		return // the old ones end at once
	}
	for _, o := range old {
		if !sure || ready <= min(o.replica, len(orders[on])-1) {
			orders[o.shard][o.replica] = append(orders[o.shard][o.replica], i)
		}
	}
}

// elsewhere appends the replicas of other shards that still scrape a target.
func (h *Holdings) elsewhere(i, on int, all []*holding) []*holding {
	for n := h.first[i]; n != None; n = h.all[n].next {
		if one := &h.all[n]; one.shard != on && !h.gone(one) {
			all = append(all, one)
		}
	}
	return all
}

// progress returns how many leading replicas of the new shard have confirmed a move or are unreachable, and whether any
// has confirmed it.
func (h *Holdings) progress(i, on int) (ready int, sure bool) {
	before := h.before(i, on)
	if before == nil {
		return 0, false
	}
	waits := false
	for replica := range h.reports[on] {
		held := h.held(i, on, replica)
		done := held != nil && held.confirmed(before.Up)
		sure = sure || done
		waits = waits || !done && h.reports[on][replica].Answers
		if !waits {
			ready++
		}
	}
	return ready, sure
}

// held returns a replica's report on a target, or nil if it does not have the target.
func (h *Holdings) held(i, shard, replica int) *Held {
	for n := h.first[i]; n != None; n = h.all[n].next {
		if one := &h.all[n]; one.shard == shard && one.replica == replica {
			return one.Held
		}
	}
	return nil
}

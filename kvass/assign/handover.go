package assign

// StorageMode says how the shards' data is stored, which decides how targets are handed over.
type StorageMode string

// The storage modes.
const (
	// Dedup is for a deduplicating querier such as Thanos. Scrapes overlap during a move, and none is missed.
	Dedup StorageMode = "dedup"
	// Single is for one shared remote storage. Overlapping scrapes would corrupt a series, so a move may miss one.
	Single StorageMode = "single"
)

// Orders lists, by shard and replica, the sorted indexes of the targets to scrape now.
type Orders [][][]int

// Handover returns what each replica must scrape now, as the next step towards the plan. It keeps no state, because it
// continues from the targets that the replicas report. A move depends on the storage mode:
//
//	Dedup   the old shard stops once the new one has scraped the target, one replica at a time
//	Single  the new shard starts once the old one has stopped or is lost
func Handover(plan *Plan, h *Holdings, mode StorageMode) Orders {
	orders := make(Orders, len(h.reports))
	for shard, replicas := range h.reports {
		orders[shard] = make([][]int, len(replicas))
	}
	var old []*holding
	for i, on := range plan.On {
		if on == None {
			h.keepInPlace(orders, i)
			continue
		}
		old = h.otherHolders(i, on, old[:0])
		if mode == Single && len(old) > 0 && h.newestHolder(i).shard != on {
			continue // The old shard stops first, even if the new one still has the target from before an outage.
		}
		h.handOver(orders, i, on, old, mode)
	}
	return orders
}

// keepInPlace leaves an unassigned target on the replicas that have it, because an unready server may still scrape.
func (h *Holdings) keepInPlace(orders Orders, i int) {
	for n := h.first[i]; n != None; n = h.all[n].next {
		holder := &h.all[n]
		orders[holder.shard][holder.replica] = append(orders[holder.shard][holder.replica], i)
	}
}

// handOver adds target i to the scrape lists of its planned shard (on), and of the replicas of other shards (old) that
// cannot stop yet. With Dedup, replica n of the new shard starts once the replicas before it have scraped the target,
// and replica n of the old shard stops once its counterpart has.
func (h *Holdings) handOver(orders Orders, i, on int, old []*holding, mode StorageMode) {
	ready, anyConfirmed := h.progress(i, on)
	for replica := range orders[on] {
		if len(old) == 0 || h.held(i, on, replica) != nil || mode == Dedup && replica <= ready {
			orders[on][replica] = append(orders[on][replica], i)
		}
	}
	if mode == Single {
		return // The old replicas stop immediately.
	}
	for _, o := range old {
		if !anyConfirmed || ready <= min(o.replica, len(orders[on])-1) {
			orders[o.shard][o.replica] = append(orders[o.shard][o.replica], i)
		}
	}
}

// otherHolders appends the replicas of other shards that still scrape a target.
func (h *Holdings) otherHolders(i, on int, all []*holding) []*holding {
	for n := h.first[i]; n != None; n = h.all[n].next {
		if holder := &h.all[n]; holder.shard != on && !h.inactive(holder) {
			all = append(all, holder)
		}
	}
	return all
}

// progress reports how far target i has moved to shard on. ready counts the shard's replicas, from the first, that have
// scraped the target or are unreachable. anyConfirmed is true if at least one has scraped it.
func (h *Holdings) progress(i, on int) (ready int, anyConfirmed bool) {
	before := h.previousHolder(i, on)
	if before == nil {
		return 0, false
	}
	blocked := false
	for replica := range h.reports[on] {
		held := h.held(i, on, replica)
		done := held != nil && held.confirmed(before.Up) // If the target was up before, it must be up here too.
		anyConfirmed = anyConfirmed || done
		reachable := h.reports[on][replica].Answers
		blocked = blocked || !done && reachable
		if !blocked {
			ready++
		}
	}
	return ready, anyConfirmed
}

// held returns a replica's report on a target, or nil if it does not have the target.
func (h *Holdings) held(i, shard, replica int) *Held {
	for n := h.first[i]; n != None; n = h.all[n].next {
		if holder := &h.all[n]; holder.shard == shard && holder.replica == replica {
			return holder.Held
		}
	}
	return nil
}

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
func Handover(plan *Plan, h *ReplicaIndex, mode StorageMode) Orders {
	orders := make(Orders, len(h.reports))
	for shard, replicas := range h.reports {
		orders[shard] = make([][]int, len(replicas))
	}
	var oldHolders []*holding
	for i, planned := range plan.On {
		if planned == None {
			h.keepInPlace(orders, i)
			continue
		}
		oldHolders = h.otherHolders(i, planned, oldHolders[:0])
		if mode == Single && len(oldHolders) > 0 && h.newestHolder(i).shard != planned {
			continue // The old shard stops first, even if the new one still has the target from before an outage.
		}
		h.handOver(orders, i, planned, oldHolders, mode)
	}
	return orders
}

// keepInPlace leaves an unassigned target on the replicas that have it, because an unready server may still scrape.
func (h *ReplicaIndex) keepInPlace(orders Orders, i int) {
	for holder := range h.holders(i) {
		orders[holder.shard][holder.replica] = append(orders[holder.shard][holder.replica], i)
	}
}

// handOver adds target i to the scrape lists of its planned shard, and of the replicas of other shards that
// cannot stop yet. With Dedup, replica n of the new shard starts once the replicas before it have scraped the target,
// and replica n of the old shard stops once its counterpart has.
func (h *ReplicaIndex) handOver(orders Orders, i, planned int, oldHolders []*holding, mode StorageMode) {
	ready, anyConfirmed := h.progress(i, planned)
	for replica := range orders[planned] {
		if len(oldHolders) == 0 || h.held(i, planned, replica) != nil || mode == Dedup && replica <= ready {
			orders[planned][replica] = append(orders[planned][replica], i)
		}
	}
	if mode == Single {
		return // The old replicas stop immediately.
	}
	for _, holder := range oldHolders {
		if !anyConfirmed || ready <= min(holder.replica, len(orders[planned])-1) {
			orders[holder.shard][holder.replica] = append(orders[holder.shard][holder.replica], i)
		}
	}
}

// otherHolders appends the holders of target i (the replicas that have it) that still scrape it on other shards.
func (h *ReplicaIndex) otherHolders(i, planned int, all []*holding) []*holding {
	for holder := range h.holders(i) {
		if holder.shard != planned && !h.inactive(holder) {
			all = append(all, holder)
		}
	}
	return all
}

// progress reports how far target i has moved to its planned shard. ready counts the leading replicas there that have
// scraped the target or are unreachable. anyConfirmed is true if at least one has scraped it.
func (h *ReplicaIndex) progress(i, planned int) (ready int, anyConfirmed bool) {
	previous := h.previousHolder(i, planned)
	if previous == nil {
		return 0, false
	}
	blocked := false
	for replica := range h.reports[planned] {
		status := h.held(i, planned, replica)
		done := status != nil && status.confirmed(previous.Up) // If the target was up before, it must be up here too.
		anyConfirmed = anyConfirmed || done
		reachable := h.reports[planned][replica].Answers
		blocked = blocked || !done && reachable
		if !blocked {
			ready++
		}
	}
	return ready, anyConfirmed
}

// held returns a replica's report on a target, or nil if it does not have the target.
func (h *ReplicaIndex) held(i, shard, replica int) *ReplicaTarget {
	for holder := range h.holders(i) {
		if holder.shard == shard && holder.replica == replica {
			return holder.ReplicaTarget
		}
	}
	return nil
}

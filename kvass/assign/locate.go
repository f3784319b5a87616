package assign

import (
	"cmp"
	"fmt"
	"iter"
	"slices"
	"time"

	"github.com/metapilot/metapilot/internal/format/timeutil"
)

// UnreachableTimeout is how long a shard may not respond before it counts as lost, unless two scrape intervals are
// longer. Together with fileSDDelay, it lets the shard's targets fail over within 30s.
const UnreachableTimeout = 30*time.Second - fileSDDelay

// fileSDDelay is how long Prometheus may take to read a changed target file. The measured maximum is 7.4s.
const fileSDDelay = 10 * time.Second

// handoverTimeout bounds the wait for the old shard to stop. A shard without a sidecar polls only once a minute.
const handoverTimeout = 2 * time.Minute

// Report is the last known state of one replica.
type Report struct {
	// Heard is the time of the last response, or zero for a starting replica. A restarted coordinator uses its own
	// start time for existing replicas, and must not plan until each has responded or is lost.
	Heard   time.Time
	Answers bool            // the replica is reachable and ready
	Waits   bool            // it has restarted, and scrapes nothing until the coordinator sends it an order
	Holds   []ReplicaTarget // its reported targets and those ordered since, sorted by Key
}

// ReplicaTarget is a target that is assigned to a replica.
type ReplicaTarget struct {
	Key     uint64
	Since   time.Time // time of the assignment, by the replica's clock
	Scraped time.Time // time of the last scrape, if any
	Up      bool      // result of the last scrape
}

// Join adds newly ordered targets to those that a replica reported. It may be scraping them even without a response.
func Join(reported, ordered []ReplicaTarget) []ReplicaTarget {
	if len(ordered) == 0 {
		return reported
	}
	all := slices.Concat(reported, ordered)
	slices.SortStableFunc(all, func(a, b ReplicaTarget) int { return cmp.Compare(a.Key, b.Key) })
	return slices.CompactFunc(all, func(a, b ReplicaTarget) bool { return a.Key == b.Key })
}

// confirmed reports whether the replica has scraped the target. With mustBeUp, the scrape must have succeeded.
func (h *ReplicaTarget) confirmed(mustBeUp bool) bool {
	return h.Scraped.After(h.Since) && (h.Up || !mustBeUp)
}

// ReplicaIndex indexes the replicas that have each target, as one linked list per target.
type ReplicaIndex struct {
	reports [][]Report
	states  [][]State // by shard and replica
	first   []int32   // by target: index in all, or None
	all     []holding
}

// holding records that one replica has one target. That replica is called a holder of the target.
type holding struct {
	*ReplicaTarget
	shard, replica int
	next           int32 // the target's next holding, or None
}

// holders yields the replicas that have target i.
func (h *ReplicaIndex) holders(i int) iter.Seq[*holding] {
	return func(yield func(*holding) bool) {
		for n := h.first[i]; n != None && yield(&h.all[n]); {
			n = h.all[n].next
		}
	}
}

// Locate updates the fleet's shard states and target locations from the reports, which are indexed by shard and
// replica. A new coordinator thus continues the moves of the previous one. The notes describe failed moves.
func Locate(f *Fleet, reports [][]Report) (*ReplicaIndex, []Note) {
	h := newReplicaIndex(f, reports)
	for n := range f.Shards {
		f.Shards[n].State = h.state(n)
		// A shard that still has targets is not safe to remove (Saved), even if its data is uploaded.
		f.Shards[n].Saved = f.Shards[n].Saved && !slices.ContainsFunc(reports[n], func(r Report) bool { return len(r.Holds) > 0 })
	}
	var notes []Note
	for i := range f.Targets {
		if failed := h.locateTarget(f, i); failed != None {
			notes = append(notes, Note{Why: MoveFailed, Shard: failed, Target: i, Says: fmt.Sprintf(
				"move failed: shard %s did not scrape the target successfully in time, so it stays on shard %s; "+
					"check the network from the new shard to the target",
				f.Shards[failed].Name, f.Shards[f.Targets[i].On].Name)})
		}
	}
	return h, notes
}

func newReplicaIndex(f *Fleet, reports [][]Report) *ReplicaIndex {
	h := &ReplicaIndex{reports: reports, states: make([][]State, len(reports)), first: slices.Repeat([]int32{None}, len(f.Targets))}
	for shard := range reports {
		h.states[shard] = make([]State, len(reports[shard]))
		for replica := range reports[shard] {
			minInterval := h.addReplica(f, shard, replica)
			h.states[shard][replica] = stateOf(f.Now, &reports[shard][replica], minInterval)
		}
	}
	return h
}

// addReplica indexes a replica's targets that still exist, and returns their shortest scrape interval.
func (h *ReplicaIndex) addReplica(f *Fleet, shard, replica int) (minInterval time.Duration) {
	assigned, target := h.reports[shard][replica].Holds, 0
	for n := range assigned {
		i, ok := slices.BinarySearchFunc(f.Targets[target:], assigned[n].Key, func(t Target, key uint64) int { return cmp.Compare(t.Key, key) })
		target += i
		if ok {
			h.all = append(h.all, holding{ReplicaTarget: &assigned[n], shard: shard, replica: replica, next: h.first[target]})
			h.first[target] = int32(len(h.all) - 1)
			if interval := f.Targets[target].Interval; minInterval == 0 || interval < minInterval {
				minInterval = interval
			}
		}
	}
	return minInterval
}

func stateOf(now time.Time, r *Report, minInterval time.Duration) State {
	switch {
	case r.Answers: // reachable and ready
		return Responding
	case r.Heard.IsZero(): // has never responded
		return Starting
	case now.Sub(r.Heard) < max(UnreachableTimeout, 2*minInterval):
		return Suspected
	}
	return Lost
}

// state returns the state of a shard's healthiest replica.
func (h *ReplicaIndex) state(shard int) State {
	best := Starting
	for _, s := range h.states[shard] {
		best = min(best, s) // States are ordered from best to worst.
	}
	return best
}

// inactive reports whether the holder scrapes nothing, because it is lost or waits for an order.
func (h *ReplicaIndex) inactive(holder *holding) bool {
	return h.states[holder.shard][holder.replica] == Lost || h.reports[holder.shard][holder.replica].Waits
}

// locateTarget sets target i's shard to the one that received it last. If that move has failed, it reverts the move and
// returns the failed shard. Otherwise it returns None.
func (h *ReplicaIndex) locateTarget(f *Fleet, i int) (failed int) {
	t, newest := &f.Targets[i], h.newestHolder(i)
	if f.moveInProgress(t, newest) {
		return None
	}
	if newest == nil {
		t.On = None // No shard received it.
		return None
	}
	t.On = newest.shard
	t.Moved = timeutil.Later(t.Moved, newest.Since)
	if previous := h.previousHolder(i, t.On); previous != nil {
		t.From, t.Up = previous.shard, previous.Up
	}
	if h.moveFailed(f, i) {
		t.On = t.From                  // Return the target to the shard that last scraped it.
		t.Moved, t.Back = f.Now, f.Now // Start the cooldown, and the backoff after a failed move.
		return newest.shard
	}
	moveComplete := t.From == t.On || !f.mayBeScraping(t.From) || newest.confirmed(t.Up)
	if moveComplete {
		t.From, t.Up = t.On, newest.Up
	}
	return None
}

// moveInProgress reports whether the planned shard (t.On) is still expected to receive the target.
func (f *Fleet) moveInProgress(t *Target, newest *holding) bool {
	return f.state(t.On) == Responding &&
		(newest == nil || newest.shard != t.On && t.Moved.After(newest.Since) && f.Now.Sub(t.Moved) < handoverTimeout)
}

// newestHolder returns the replica that got target i last, or nil.
func (h *ReplicaIndex) newestHolder(i int) (newest *holding) {
	for holder := range h.holders(i) {
		if newest == nil || h.isNewer(holder, newest) {
			newest = holder
		}
	}
	return newest
}

// previousHolder returns a replica of another shard that still scrapes target i, preferably with success.
func (h *ReplicaIndex) previousHolder(i, except int) (previous *holding) {
	for holder := range h.holders(i) {
		if holder.shard != except && !h.inactive(holder) && (previous == nil || holder.Up && !previous.Up) {
			previous = holder
		}
	}
	return previous
}

// moveFailed reports whether the new shard has not scraped target i in time, and the old shard (From) can take it back.
func (h *ReplicaIndex) moveFailed(f *Fleet, i int) bool {
	t := &f.Targets[i]
	if t.From == t.On || f.state(t.From) != Responding || f.Now.Sub(t.Moved) < fileSDDelay+3*t.Interval {
		return false
	}
	for holder := range h.holders(i) {
		if holder.shard == t.On && h.states[holder.shard][holder.replica] == Responding && !holder.confirmed(t.Up) {
			return true
		}
	}
	return false
}

// isNewer reports whether a got the target after b. An active holder always wins over an inactive one.
func (h *ReplicaIndex) isNewer(a, b *holding) bool {
	if aInactive, bInactive := h.inactive(a), h.inactive(b); aInactive != bInactive {
		return bInactive
	}
	if !a.Since.Equal(b.Since) {
		return a.Since.After(b.Since)
	}
	return a.shard < b.shard
}

package assign

import (
	"cmp"
	"fmt"
	"slices"
	"time"
)

// Patience is after how long without an answer a shard is lost, or after two scrapes of its targets if that is more. Its targets shall be scraped again 30 s and an
// interval after it died, and delivery is part of that.
const Patience = 30*time.Second - delivery

// delivery is how long it may take until a Prometheus has read a changed file of targets: 7.4 s at most when it was measured.
const delivery = 10 * time.Second

// longest that a move may take until the new shard is told: a Prometheus without a sidecar asks once a minute what it has to end.
const longest = 2 * time.Minute

// Report is what one replica of a shard said.
type Report struct {
	// Heard is when it answered last, and zero if it never did: it is starting. A coordinator that has just begun writes its own start for those that were there
	// before, so that they have their time to answer; it makes no plan before each has, or is lost.
	Heard   time.Time
	Answers bool   // now
	Waits   bool   // it has started anew, and scrapes nothing of what it holds before it is told to
	Holds   []Held // by its last answer, joined with what it was told since; sorted by Key
}

// Held is a target that a replica has to scrape.
type Held struct {
	Key     uint64
	Since   time.Time // when it was told to; by its own clock, as Scraped
	Scraped time.Time // last; zero if never
	Up      bool      // then
}

// Join what a replica is told to what it holds, each target once. Until it has answered it may scrape both: its answer can be lost, and the order not.
func Join(holds, told []Held) []Held {
	if len(told) == 0 {
		return holds
	}
	all := slices.Concat(holds, told)
	slices.SortStableFunc(all, func(a, b Held) int { return cmp.Compare(a.Key, b.Key) })
	return slices.CompactFunc(all, func(a, b Held) bool { return a.Key == b.Key })
}

// confirmed says whether a replica has scraped the target, and found it up if it was up before.
func (h *Held) confirmed(up bool) bool { return h.Scraped.After(h.Since) && (h.Up || !up) }

// Holdings say for each target which replicas have it.
type Holdings struct {
	reports [][]Report
	states  [][]State // by shard and replica
	first   []int32   // by target: place in all, or None
	all     []holding
}

type holding struct {
	*Held
	shard, replica int
	next           int32 // of the same target, or None
}

// Locate writes into the fleet what reports, by shard and replica, say of it: states of shards, where each target is and since when. So a coordinator that has
// just begun goes on where the last one was. A target that is on its way stays where the last plan has it, if that shard answers. Notes tell of moves that failed.
func Locate(f *Fleet, reports [][]Report) (*Holdings, []Note) {
	h := hold(f, reports)
	for n := range f.Shards {
		f.Shards[n].State = h.state(n)
		f.Shards[n].Saved = f.Shards[n].Saved && !slices.ContainsFunc(reports[n], func(r Report) bool { return len(r.Holds) > 0 })
	}
	var notes []Note
	for i := range f.Targets {
		if failed := h.find(f, i); failed != None {
			notes = append(notes, Note{Why: MoveFailed, Shard: failed, Target: i, Says: fmt.Sprintf(
				"move failed: shard %s did not scrape the target successfully in time, so it stays on shard %s; "+
					"check the network from the new shard to the target",
				f.Shards[failed].Name, f.Shards[f.Targets[i].On].Name)})
		}
	}
	return h, notes
}

func hold(f *Fleet, reports [][]Report) *Holdings {
	h := &Holdings{reports: reports, states: make([][]State, len(reports)), first: make([]int32, len(f.Targets))}
	for i := range h.first {
		h.first[i] = None
	}
	for shard := range reports {
		h.states[shard] = make([]State, len(reports[shard]))
		for replica := range reports[shard] {
			pace := h.add(f, shard, replica)
			h.states[shard][replica] = stateOf(f.Now, &reports[shard][replica], pace)
		}
	}
	return h
}

// add what a replica holds, and return the shortest interval of that. Targets that are not there any more are left out, and so in nobody's orders.
func (h *Holdings) add(f *Fleet, shard, replica int) (pace time.Duration) {
	holds, rest := h.reports[shard][replica].Holds, 0
	for n := range holds {
		i, ok := slices.BinarySearchFunc(f.Targets[rest:], holds[n].Key, func(t Target, key uint64) int { return cmp.Compare(t.Key, key) })
		if rest += i; ok {
			h.all = append(h.all, holding{Held: &holds[n], shard: shard, replica: replica, next: h.first[rest]})
			h.first[rest] = int32(len(h.all) - 1)
			if interval := f.Targets[rest].Interval; pace == 0 || interval < pace {
				pace = interval
			}
		}
	}
	return pace
}

func stateOf(now time.Time, r *Report, pace time.Duration) State {
	switch {
	case r.Answers:
		return Answers
	case r.Heard.IsZero():
		return Starting
	case now.Sub(r.Heard) < max(Patience, 2*pace):
		return Suspected
	}
	return Lost
}

// state of a shard is that of its best replica. One that never answered is no better than one that is lost: it has nothing.
func (h *Holdings) state(shard int) State {
	best := Starting
	for _, s := range h.states[shard] {
		if best == Starting || s < best {
			best = s
		}
	}
	return best
}

// gone says that a replica scrapes nothing of what it holds: it is lost, or back and has not been told what is its own still.
func (h *Holdings) gone(one *holding) bool {
	return h.states[one.shard][one.replica] == Lost || h.reports[one.shard][one.replica].Waits
}

// find where a target is: with the shard that got it last, so that a move that is under way goes on; or, if that has failed to scrape it as well, with the one before.
func (h *Holdings) find(f *Fleet, i int) (failed int) {
	t, on := &f.Targets[i], h.last(i)
	if f.underWay(t, on) {
		return None
	}
	if on == nil {
		t.On = None // it never got there
		return None
	}
	if t.On = on.shard; on.Since.After(t.Moved) {
		t.Moved = on.Since
	}
	if before := h.before(i, t.On); before != nil {
		t.From, t.Up = before.shard, before.Up
	}
	if h.fails(f, i) {
		t.On, t.Moved, t.Back = t.From, f.Now, f.Now
		return on.shard
	}
	if t.From == t.On || !f.has(t.From) || on.confirmed(t.Up) {
		t.From, t.Up = t.On, on.Up
	}
	return None
}

// underWay says whether a target is where it was planned, though the shard does not have it yet: others may have to end first, or its order is on the way.
func (f *Fleet) underWay(t *Target, last *holding) bool {
	return f.state(t.On) == Answers && (last == nil || last.shard != t.On && t.Moved.After(last.Since) && f.Now.Sub(t.Moved) < longest)
}

// last replica that got a target, and nil if none has it.
func (h *Holdings) last(i int) (last *holding) {
	for n := h.first[i]; n != None; n = h.all[n].next {
		if one := &h.all[n]; last == nil || h.later(one, last) {
			last = one
		}
	}
	return last
}

// before is a replica of another shard that scrapes a target still, if possible one that finds it up.
func (h *Holdings) before(i, on int) (before *holding) {
	for n := h.first[i]; n != None; n = h.all[n].next {
		if one := &h.all[n]; one.shard != on && !h.gone(one) && (before == nil || one.Up && !before.Up) {
			before = one
		}
	}
	return before
}

// fails says whether a replica of a target's shard has not scraped it as well as the shard before, though it had the time that this takes.
func (h *Holdings) fails(f *Fleet, i int) bool {
	t := &f.Targets[i]
	if t.From == t.On || f.state(t.From) != Answers || f.Now.Sub(t.Moved) < delivery+3*t.Interval {
		return false
	}
	for n := h.first[i]; n != None; n = h.all[n].next {
		one := &h.all[n]
		if one.shard == t.On && h.states[one.shard][one.replica] == Answers && !one.confirmed(t.Up) {
			return true
		}
	}
	return false
}

// later says whether a replica got a target after another one. What is said by those that do not scrape it does not count if there is another.
func (h *Holdings) later(a, b *holding) bool {
	if ga, gb := h.gone(a), h.gone(b); ga != gb {
		return gb
	}
	if !a.Since.Equal(b.Since) {
		return a.Since.After(b.Since)
	}
	return a.shard < b.shard
}

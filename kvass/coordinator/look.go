package coordinator

import (
	"cmp"
	"iter"
	"slices"
	"time"

	"github.com/metapilot/metapilot/kvass/assign"
	"github.com/metapilot/metapilot/kvass/coordinator/discovery"
	"github.com/metapilot/metapilot/kvass/coordinator/estimate"
	"github.com/metapilot/metapilot/kvass/wire"
)

// look is what was observed, and what the planner is given of it.
type look struct {
	now     time.Time
	waits   string
	set     *discovery.Set
	loads   []estimate.Load
	roster  *roster
	said    [][]said // by shard and replica; a shard without a sidecar has none
	fleet   assign.Fleet
	reports [][]assign.Report
	policy  *assign.Policy
	holders []uint8 // how many shards have each target
	unsure  [][]int // by shard: scraped targets of which it does not tell the size, by place in set
	// leaving are targets that wait for another shard to end, in the single view.
	leaving map[wire.Key]bool
	known   map[wire.Key]bool // targets that were planned before
	sure    bool              // what no service discovery knows is gone, if all of its job have answered
}

func (c *Coordinator) look(now time.Time) *look {
	l := &look{now: now, set: c.Discovery.Set(), roster: c.list.Load(), known: c.known}
	l.sure = now.Sub(c.began) >= c.Doubt && !c.told.Load().refused
	l.fleet = assign.Fleet{Now: now, Spare: c.spare}
	l.holders = make([]uint8, len(l.set.Targets))
	if l.roster != nil {
		c.listen(l)
	}
	l.loads = c.Estimator.Loads(now, l.set.Targets)
	for i := range l.unsure {
		for _, place := range l.unsure[i] {
			l.fleet.Shards[i].Debt -= l.loads[place].Series
		}
		l.fleet.Shards[i].Debt = max(l.fleet.Shards[i].Debt, 0)
		if len(l.said[i]) > 0 {
			c.burden(now, &l.fleet.Shards[i], &l.said[i][0])
		}
	}
	l.patient()
	c.targets(l)
	l.policy = &c.Policy
	if c.Policy.Max == 0 {
		given := c.Policy
		given.Min, given.Max = len(l.fleet.Shards), len(l.fleet.Shards)
		l.policy = &given
	}
	return l
}

// listen to what shards say of themselves and of targets.
func (c *Coordinator) listen(l *look) {
	l.said, l.unsure = make([][]said, len(l.roster.shards)), make([][]int, len(l.roster.shards))
	for i, shard := range l.roster.shards {
		s := assign.Shard{Name: shard.Name, Zone: shard.Zone, Cap: c.Cap}
		reports := make([]assign.Report, len(shard.Replicas))
		has := false
		for r, url := range shard.Replicas {
			if !c.ready {
				c.peers.at(url).assume(c.began)
			}
			one := c.peers.at(url).last()
			l.said[i] = append(l.said[i], one)
			reports[r] = assign.Report{Heard: one.heard, Answers: one.ready(), Waits: one.waits(), Holds: c.learn(l, &one, i, r == 0)}
			if one.heard.IsZero() {
				reports[r].Heard = one.there
			}
			has = has || len(one.held) > 0
			if c.Options.View == assign.Single && l.now.Sub(one.heard) < assign.Patience {
				l.wait(one.leaving)
			}
			if r == 0 {
				s.Debt = debt(one.state)
			}
		}
		if len(shard.Replicas) == 0 {
			reports = []assign.Report{c.pull(shard.Name).report(l.now)}
		}
		s.Saved = !has && c.saved(l.now, l.said[i])
		l.fleet.Shards, l.reports = append(l.fleet.Shards, s), append(l.reports, reports)
	}
}

// wait for targets that a server still scrapes. One whose job was edited has another key by now.
func (l *look) wait(leaving []wire.Status) {
	for i := range leaving {
		if l.leaving == nil {
			l.leaving = map[wire.Key]bool{}
		}
		l.leaving[leaving[i].Key] = true
		if at := l.set.Successor(&leaving[i]); at >= 0 {
			l.leaving[l.set.Targets[at].Key] = true
		}
	}
}

// learn what a replica of a shard tells of targets, and return those that it has, by their keys of now. Replicas hold the same, so the first one counts. One that does not answer
// tells nothing new.
func (c *Coordinator) learn(l *look, said *said, shard int, first bool) []assign.Held {
	var renamed []assign.Held
	for at, s := range l.told(said) {
		t := &l.set.Targets[at]
		if said.reached {
			c.Estimator.Learn(t, s)
		}
		if t.Key != s.Key {
			renamed = append(renamed, holding(t.Key, s))
		}
		if first {
			l.holders[at]++
		}
		if first && s.Kept < 0 && !s.Scraped.IsZero() {
			l.unsure[shard] = append(l.unsure[shard], at)
		}
	}
	return assign.Join(said.held, renamed)
}

// told are the statuses that a replica told last, by the target's place in the set. Both are sorted by key. A target whose job was edited has another key there.
func (l *look) told(said *said) iter.Seq2[int, *wire.Status] {
	return func(yield func(int, *wire.Status) bool) {
		if said.state == nil {
			return
		}
		targets, at := l.set.Targets, 0
		for i := range said.state.Targets {
			s := &said.state.Targets[i]
			n, ok := slices.BinarySearchFunc(targets[at:], s.Key, func(t discovery.Target, key wire.Key) int { return cmp.Compare(t.Key, key) })
			at += n
			place := at
			if !ok {
				place = l.set.Successor(s)
			}
			if place >= 0 && !yield(place, s) {
				return
			}
		}
	}
}

// forsake what lost shards had when they answered last: they are not among the holders of targets any more.
func (l *look) forsake() {
	for i := range l.fleet.Shards {
		if l.fleet.Shards[i].State == assign.Lost && len(l.said[i]) > 0 {
			for at := range l.told(&l.said[i][0]) {
				l.holders[at]--
			}
		}
	}
}

// debt is the series in a Prometheus's memory that its targets do not have now, as far as it tells their sizes.
func debt(state *wire.State) float64 {
	if state == nil || state.Server.Head < 0 {
		return 0
	}
	left := state.Server.Head
	for i := range state.Targets {
		if state.Targets[i].Kept >= 0 {
			left -= state.Targets[i].Kept + estimate.Own
		}
	}
	return float64(left)
}

// saved tells whether nothing is lost when a shard without targets goes. Unknown is no.
func (c *Coordinator) saved(now time.Time, replicas []said) bool {
	for _, r := range replicas {
		switch {
		case r.state == nil || !r.ready() || r.state.Server.Pending > 0:
			return false
		case r.state.Server.Kind != "prometheus": // agents keep nothing but what waits
		case r.state.Server.Unsaved != nil && *r.state.Server.Unsaved, r.state.Idle.IsZero(), now.Sub(r.state.Idle) < c.Retention:
			return false
		}
	}
	return len(replicas) > 0
}

// patient leaves out new targets whose probe is on its way. Those that some shard has are not new.
func (l *look) patient() {
	if !slices.ContainsFunc(l.loads, func(one estimate.Load) bool { return one.Source == estimate.Waiting }) {
		return // as nearly always: copies of a large fleet take as long as its plan
	}
	kept := &discovery.Set{Jobs: l.set.Jobs}
	var loads []estimate.Load
	var holders []uint8
	for i := range l.loads {
		if l.loads[i].Source != estimate.Waiting || l.holders[i] > 0 {
			kept.Targets, loads, holders = append(kept.Targets, l.set.Targets[i]), append(loads, l.loads[i]), append(holders, l.holders[i])
		}
	}
	l.set, l.loads, l.holders = kept, loads, holders
}

func (c *Coordinator) targets(l *look) {
	l.fleet.Targets = make([]assign.Target, len(l.set.Targets))
	for i := range l.set.Targets {
		t := &l.set.Targets[i]
		p, ok := c.placed[t.Series]
		if !ok {
			p.on, p.from = assign.None, assign.None
		}
		l.fleet.Targets[i] = assign.Target{Key: uint64(t.Key), Load: l.loads[i].Load, Interval: t.Interval, On: p.on, Moved: p.moved, From: p.from, Up: p.up, Back: p.back}
		if c.Tenant != "" {
			l.fleet.Targets[i].Tenant = t.Labels.Get(c.Tenant)
		}
		if c.Zone != "" {
			l.fleet.Targets[i].Zone = t.Labels.Get(c.Zone)
		}
	}
}

// unheard names a shard that may still say what it holds.
func (l *look) unheard() string {
	for i, replicas := range l.said {
		for _, r := range replicas {
			if r.heard.IsZero() && l.now.Sub(r.there) < assign.Patience {
				return "shard " + l.roster.shards[i].Name + " is not ready yet: " + cmp.Or(r.problem, "waiting for its first response")
			}
		}
	}
	return ""
}

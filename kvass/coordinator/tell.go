package coordinator

import (
	"fmt"
	"slices"
	"time"

	"github.com/metapilot/metapilot/kvass/assign"
	"github.com/metapilot/metapilot/kvass/wire"
)

// remembered is how many moves people can look back on.
const remembered = 1000

// remember where targets are planned, so that what is on its way is not planned anew.
func (c *Coordinator) remember(l *look, plan *assign.Plan, orders assign.Orders) {
	c.spare = plan.Spare
	for _, m := range plan.Moves {
		t := &l.set.Targets[m.Target]
		if p, ok := c.placed[t.Series]; ok && p.on == m.To {
			continue // it is under way
		}
		move := Move{At: l.now, Key: t.Key, Target: t.URL(), To: l.fleet.Shards[m.To].Name, Why: string(m.Why)}
		if m.From < len(l.fleet.Shards) {
			move.From = l.fleet.Shards[m.From].Name
		}
		c.moves = append(c.moves, move)
		c.metrics.moves.WithLabelValues(move.Why).Inc()
	}
	c.moves = c.moves[max(0, len(c.moves)-remembered):]
	c.place(l, plan)
	for i, shard := range l.roster.shards {
		if len(shard.Replicas) > 0 || c.term.Load() == nil {
			continue
		}
		keys := make([]wire.Key, len(orders[i][0]))
		for n, place := range orders[i][0] {
			keys[n] = l.set.Targets[place].Key
		}
		c.pull(shard.Name).give(l.now, keys)
	}
}

// place keeps what targets were planned for, also of some that are gone: one that comes back finds its series where it left them.
func (c *Coordinator) place(l *look, plan *assign.Plan) {
	if len(c.placed) > 2*len(plan.On)+1000 {
		c.placed, c.known = make(map[wire.Key]placed, len(plan.On)), make(map[wire.Key]bool, len(plan.On))
	}
	for i, on := range plan.On {
		t := &l.fleet.Targets[i]
		now := placed{on: on, from: t.From, moved: t.Moved, up: t.Up, back: t.Back}
		if t.On != assign.None && on != t.On {
			now.moved = l.now
		}
		c.placed[l.set.Targets[i].Series], c.known[l.set.Targets[i].Key] = now, true
	}
}

// tell people and programs what is known and planned.
func (c *Coordinator) tell(l *look, plan *assign.Plan, orders assign.Orders) {
	v := &View{
		At: l.now, Waits: l.waits, Set: l.set, Loads: l.loads, On: plan.On, Wanted: plan.Shards, Moves: c.moves[:len(c.moves):len(c.moves)],
		Shards: c.shardsOf(l, plan, orders), Notes: c.notes(l, plan), Blind: c.told.Load().Blind, Took: time.Since(l.now),
	}
	if term := c.term.Load(); term != nil {
		v.Leads, v.Epoch = true, term.Epoch()
	}
	c.metrics.tell(c.view.Swap(v), v, l.holders)
	c.metrics.reportUndiscovered(c.told.Load().Unsupported, l.set.Jobs)
}

func (c *Coordinator) shardsOf(l *look, plan *assign.Plan, orders assign.Orders) []Shard {
	all := make([]Shard, len(l.fleet.Shards))
	for i := range all {
		s := &l.fleet.Shards[i]
		all[i] = Shard{Shard: l.roster.shards[i], Cap: s.Cap, Debt: s.Debt, Lost: s.State == assign.Lost}
		if orders != nil {
			all[i].Given = orders[i][0]
		}
		if len(l.said[i]) == 0 {
			all[i].assumed = Replica{State: c.pull(all[i].Name).state()}
		}
		for r, one := range l.said[i] {
			all[i].Replicas = append(all[i].Replicas, Replica{URL: all[i].Shard.Replicas[r], State: one.state, Heard: one.heard, Problem: one.problem})
		}
	}
	for i, on := range plan.On {
		if on != assign.None {
			all[on].Targets++
			all[on].Load.Series += l.loads[i].Series
			all[on].Load.Samples += l.loads[i].Samples
			all[on].Load.Bytes += l.loads[i].Bytes
		}
	}
	return all
}

func (c *Coordinator) notes(l *look, plan *assign.Plan) []string {
	told := c.told.Load()
	all := slices.Clone(told.Warnings)
	if told.problem != "" {
		all = append(all, told.problem)
	}
	if l.roster != nil && l.roster.problem != "" {
		all = append(all, l.roster.problem)
	}
	if problem := *c.scaled.Load(); problem != "" {
		all = append(all, problem)
	}
	for _, n := range plan.Notes {
		says := n.Says
		if n.Target != assign.None {
			says = fmt.Sprintf("%s: %s", l.set.Targets[n.Target].URL(), says)
		}
		if n.Shard != assign.None {
			says = fmt.Sprintf("shard %s: %s", l.fleet.Shards[n.Shard].Name, says)
		}
		all = append(all, says)
	}
	return append(all, l.set.Problems()...)
}

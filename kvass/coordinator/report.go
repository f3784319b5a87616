package coordinator

import (
	"fmt"
	"slices"
	"time"

	"github.com/metapilot/metapilot/kvass/assign"
	"github.com/metapilot/metapilot/kvass/wire"
)

// moveHistory is the number of moves that the status page can show.
const moveHistory = 1000

// recordPlan stores the plan for the next pass, so that moves in progress are not planned again.
func (c *Coordinator) recordPlan(obs *observation, plan *assign.Plan, orders assign.Orders) {
	c.scaleDownTimer = plan.Spare
	for _, m := range plan.Moves {
		t := &obs.set.Targets[m.Target]
		if p, ok := c.placements[t.Series]; ok && p.shard == m.To {
			continue // The move is already in progress.
		}
		move := Move{At: obs.now, Key: t.Key, Target: t.URL(), To: obs.fleet.Shards[m.To].Name, Why: string(m.Why)}
		if m.From < len(obs.fleet.Shards) {
			move.From = obs.fleet.Shards[m.From].Name
		}
		c.moves = append(c.moves, move)
		c.metrics.moves.WithLabelValues(move.Why).Inc()
	}
	c.moves = c.moves[max(0, len(c.moves)-moveHistory):]
	c.recordPlacements(obs, plan)
	for i, shard := range obs.shardList.shards {
		if len(shard.Replicas) > 0 || c.term.Load() == nil {
			continue
		}
		keys := make([]wire.Key, len(orders[i][0])) // A shard without a sidecar counts as one replica, and uses HTTP SD.
		for n, index := range orders[i][0] {
			keys[n] = obs.set.Targets[index].Key
		}
		c.httpSDShard(shard.Name).setTargets(obs.now, keys)
	}
}

// recordPlacements stores the shard of each target. Removed targets are kept for a while, so that a returning target
// goes back to the shard that has its series.
func (c *Coordinator) recordPlacements(obs *observation, plan *assign.Plan) {
	if len(c.placements) > 2*len(plan.On)+1000 { // Most entries are of removed targets.
		c.placements, c.known = make(map[wire.Key]placement, len(plan.On)), make(map[wire.Key]bool, len(plan.On))
	}
	for i, shard := range plan.On {
		t := &obs.fleet.Targets[i]
		current := placement{shard: shard, previousShard: t.From, movedAt: t.Moved, up: t.Up, moveFailedAt: t.Back}
		if t.On != assign.None && shard != t.On {
			current.movedAt = obs.now
		}
		c.placements[obs.set.Targets[i].Series], c.known[obs.set.Targets[i].Key] = current, true
	}
}

// report publishes the result of a pass to the API and the metrics.
func (c *Coordinator) report(obs *observation, plan *assign.Plan, orders assign.Orders) {
	active := c.config.Load()
	v := &View{
		At: obs.now, Waits: obs.notReady, Set: obs.set, Loads: obs.loads, On: plan.On, Wanted: plan.Shards, Moves: slices.Clip(c.moves),
		Shards: c.shardsOf(obs, plan, orders), Notes: c.notes(obs, plan), Incomplete: len(active.all.Unsupported) > 0, Took: time.Since(obs.now),
	}
	v.Blind = v.Incomplete // Blind is the former name, as Debt is of StaleSeries.
	if term := c.term.Load(); term != nil {
		v.Leads, v.Epoch = true, term.Epoch()
	}
	c.metrics.report(c.view.Swap(v), v, obs.holders)
	c.metrics.reportUndiscovered(active.all.Unsupported, obs.set.Jobs)
	c.metrics.reportConfig(active, v)
	c.metrics.isolated.Set(float64(obs.isolated))
}

func (c *Coordinator) shardsOf(obs *observation, plan *assign.Plan, orders assign.Orders) []Shard {
	all := make([]Shard, len(obs.fleet.Shards))
	for i := range all {
		s := &obs.fleet.Shards[i]
		all[i] = Shard{
			Shard: obs.shardList.shards[i], Cap: s.Cap, StaleSeries: s.StaleSeries, Debt: s.StaleSeries, Lost: s.State == assign.Lost,
		}
		if orders != nil {
			all[i].Given = orders[i][0] // the targets that its first replica must scrape
		}
		if len(obs.replicas[i]) == 0 {
			all[i].assumed = Replica{State: c.httpSDShard(all[i].Name).state()}
		}
		for r, replica := range obs.replicas[i] {
			all[i].Replicas = append(all[i].Replicas, Replica{
				URL: all[i].Shard.Replicas[r], State: replica.state, Heard: replica.lastReady, Problem: replica.problem,
			})
		}
	}
	for i, shard := range plan.On {
		if shard != assign.None {
			all[shard].Targets++
			all[shard].Load.Series += obs.loads[i].Series
			all[shard].Load.Samples += obs.loads[i].Samples
			all[shard].Load.Bytes += obs.loads[i].Bytes
		}
	}
	return all
}

func (c *Coordinator) notes(obs *observation, plan *assign.Plan) []string {
	active := c.config.Load()
	all := slices.Concat(active.all.Warnings, active.all.Errors)
	if active.problem != "" {
		all = append(all, active.problem)
	}
	if obs.shardList != nil && obs.shardList.problem != "" {
		all = append(all, obs.shardList.problem)
	}
	if problem := *c.scaleError.Load(); problem != "" {
		all = append(all, problem)
	}
	for _, n := range plan.Notes {
		message := n.Says
		if n.Target != assign.None {
			message = fmt.Sprintf("%s: %s", obs.set.Targets[n.Target].URL(), message)
		}
		if n.Shard != assign.None {
			message = fmt.Sprintf("shard %s: %s", obs.fleet.Shards[n.Shard].Name, message)
		}
		all = append(all, message)
	}
	return append(all, obs.set.Problems()...)
}

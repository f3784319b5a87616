package coordinator

import (
	"cmp"
	"iter"
	"slices"
	"time"

	"github.com/metapilot/metapilot/kvass/assign"
	"github.com/metapilot/metapilot/kvass/coordinator/discovery"
	"github.com/metapilot/metapilot/kvass/coordinator/estimate"
	"github.com/metapilot/metapilot/kvass/internal/jobfiles"
	"github.com/metapilot/metapilot/kvass/wire"
)

// observation is the input of one planning pass: the discovered targets and the state of the shards.
type observation struct {
	now       time.Time
	notReady  string // why no plan can be made yet
	shardList *shardList
	replicas  [][]replicaState // by shard; empty for a shard without a sidecar

	set      *discovery.Set
	loads    []estimate.Load   // by index in set
	holders  []uint8           // number of shards that have each target
	unsized  [][]int           // by shard: scraped targets whose size it does not report
	leaving  map[wire.Key]bool // targets that their old shard still scrapes, if scrapes must not overlap
	known    map[wire.Key]bool // targets of earlier plans
	isolated int               // number of isolated targets
	// discoverySettled means that a target which no provider reports can be removed.
	discoverySettled bool

	files       map[string]*jobfiles.File // of tenants, by job name
	sampleLimit uint

	fleet   assign.Fleet
	reports [][]assign.Report
	policy  *assign.Policy
}

// observe collects the input of one pass from service discovery, the estimator and the last poll of the shards.
func (c *Coordinator) observe(now time.Time) *observation {
	obs := &observation{now: now, set: c.Discovery.Set(), shardList: c.shardList.Load(), known: c.known}
	obs.discoverySettled = now.Sub(c.started) >= c.Doubt && !c.config.Load().refused // Doubt is the startup grace period.
	obs.files, obs.sampleLimit = c.config.Load().all.Tenants, c.SampleLimit
	obs.fleet = assign.Fleet{Now: now, Spare: c.scaleDownTimer}
	obs.leaving = map[wire.Key]bool{}
	obs.holders = make([]uint8, len(obs.set.Targets))
	if obs.shardList != nil {
		c.observeShards(obs)
	}
	obs.loads = c.Estimator.Loads(now, obs.set.Targets)
	for i := range obs.unsized { // staleSeries could not subtract these targets, so subtract their estimates.
		for _, index := range obs.unsized[i] {
			obs.fleet.Shards[i].StaleSeries -= obs.loads[index].Series
		}
		obs.fleet.Shards[i].StaleSeries = max(obs.fleet.Shards[i].StaleSeries, 0)
		if len(obs.replicas[i]) > 0 {
			c.applyChurn(now, &obs.fleet.Shards[i], &obs.replicas[i][0])
		}
	}
	obs.skipTargetsAwaitingProbe()
	c.buildFleetTargets(obs)
	obs.policy = &c.Policy
	if c.Policy.Max == 0 { // Shard autoscaling is off.
		fixed := c.Policy
		fixed.Min, fixed.Max = len(obs.fleet.Shards), len(obs.fleet.Shards)
		obs.policy = &fixed
	}
	return obs
}

// observeShards converts the last state of each replica into the planner's shards and reports.
func (c *Coordinator) observeShards(obs *observation) {
	obs.replicas, obs.unsized = make([][]replicaState, len(obs.shardList.shards)), make([][]int, len(obs.shardList.shards))
	for i, shard := range obs.shardList.shards {
		s := assign.Shard{Name: shard.Name, Zone: shard.Zone, Cap: c.Cap}
		reports := make([]assign.Report, len(shard.Replicas))
		hasTargets := false
		for r, url := range shard.Replicas {
			if !c.ready {
				c.peers.get(url).assumeReadyAt(c.started)
			}
			replica := c.peers.get(url).snapshot()
			obs.replicas[i] = append(obs.replicas[i], replica)
			reports[r] = assign.Report{
				Heard: cmp.Or(replica.lastReady, replica.assumedReady), Answers: replica.ready(), Waits: replica.awaitsOrder(),
				Holds: c.observeTargets(obs, &replica, i, r == 0),
			}
			hasTargets = hasTargets || len(replica.held) > 0
			if c.Options.View == assign.Single && obs.now.Sub(replica.lastReady) < assign.UnreachableTimeout {
				obs.recordLeaving(replica.leaving)
			}
			if r == 0 {
				s.StaleSeries = staleSeries(replica.state)
			}
		}
		if len(shard.Replicas) == 0 {
			reports = []assign.Report{c.httpSDShard(shard.Name).report(obs.now)}
			c.trackWithoutSidecar(obs, reports[0].Holds)
		}
		s.Saved = !hasTargets && c.safeToRemove(obs.now, obs.replicas[i]) // Removing the shard would lose no data.
		obs.fleet.Shards, obs.reports = append(obs.fleet.Shards, s), append(obs.reports, reports)
	}
}

// recordLeaving records the removed targets that a server still scrapes, under both their old key and the key that they
// have after an edit of their job.
func (obs *observation) recordLeaving(leaving []wire.Status) {
	for i := range leaving {
		obs.leaving[leaving[i].Key] = true
		if at := obs.set.Successor(&leaving[i]); at >= 0 {
			obs.leaving[obs.set.Targets[at].Key] = true
		}
	}
}

// observeTargets passes a replica's target sizes to the estimator, and returns its targets under their current keys.
// obs.holders counts shards, so only the first replica of a shard adds to it.
func (c *Coordinator) observeTargets(obs *observation, replica *replicaState, shard int, firstReplica bool) []assign.ReplicaTarget {
	var rekeyed []assign.ReplicaTarget
	for at, s := range obs.statuses(replica) {
		t := &obs.set.Targets[at]
		if replica.ready() {
			c.Estimator.Learn(t, s)
		}
		if firstReplica && replica.ready() {
			c.trackOnAgent(obs.now, t, s, &replica.state.Server)
		}
		if t.Key != s.Key { // Its job was edited.
			rekeyed = append(rekeyed, replicaTarget(t.Key, s))
		}
		if firstReplica {
			obs.holders[at]++
		}
		if firstReplica && s.Kept < 0 && !s.Scraped.IsZero() { // Kept is the sample count after relabeling, if known.
			obs.unsized[shard] = append(obs.unsized[shard], at)
		}
	}
	return assign.Join(replica.held, rekeyed)
}

// trackOnAgent probes a target whose size the server cannot report: vmagent counts samples only before
// metric_relabel_configs, and Prometheus Agent reports only the total series of all targets.
func (c *Coordinator) trackOnAgent(now time.Time, t *discovery.Target, s *wire.Status, server *wire.Server) {
	if server.Kind != "prometheus" && s.Health == wire.Up && estimate.Kept(t, s) < 0 {
		c.Estimator.Track(now, t, max(s.Samples, server.Head))
	}
}

// trackWithoutSidecar probes the targets of a shard that reports nothing.
func (c *Coordinator) trackWithoutSidecar(obs *observation, assigned []assign.ReplicaTarget) {
	for _, target := range assigned {
		if t := obs.set.Find(wire.Key(target.Key)); t != nil && target.Up {
			c.Estimator.Track(obs.now, t, 0)
		}
	}
}

// statuses yields a replica's last target statuses with their indexes in the set. Both are sorted by key.
func (obs *observation) statuses(replica *replicaState) iter.Seq2[int, *wire.Status] {
	return func(yield func(int, *wire.Status) bool) {
		if replica.state == nil {
			return
		}
		targets, at := obs.set.Targets, 0
		for i := range replica.state.Targets {
			s := &replica.state.Targets[i]
			n, ok := slices.BinarySearchFunc(targets[at:], s.Key, func(t discovery.Target, key wire.Key) int { return cmp.Compare(t.Key, key) })
			at += n
			index := at
			if !ok {
				index = obs.set.Successor(s)
			}
			if index >= 0 && !yield(index, s) {
				return
			}
		}
	}
}

// discountLost stops counting lost shards as holders of their targets.
func (obs *observation) discountLost() {
	for i := range obs.fleet.Shards {
		if obs.fleet.Shards[i].State == assign.Lost && len(obs.replicas[i]) > 0 {
			for at := range obs.statuses(&obs.replicas[i][0]) {
				obs.holders[at]--
			}
		}
	}
}

// staleSeries returns the series in a server's head block that belong to no target of known size.
func staleSeries(state *wire.State) float64 {
	if state == nil || state.Server.Head < 0 { // The number of head series is unknown.
		return 0
	}
	stale := state.Server.Head
	for i := range state.Targets {
		if state.Targets[i].Kept >= 0 {
			stale -= state.Targets[i].Kept + estimate.ScrapeSeries
		}
	}
	return float64(stale)
}

// safeToRemove reports whether an empty shard is known to be removable without losing data.
func (c *Coordinator) safeToRemove(now time.Time, replicas []replicaState) bool {
	for _, r := range replicas {
		switch {
		case r.state == nil || !r.ready() || r.state.Server.Pending > 0:
			return false
		case r.state.Server.Kind != "prometheus": // Agents store only pending samples.
		case r.state.Server.Unsaved != nil && *r.state.Server.Unsaved, r.state.Idle.IsZero(), now.Sub(r.state.Idle) < c.Retention:
			return false
		}
	}
	return len(replicas) > 0
}

// skipTargetsAwaitingProbe removes from this pass the unassigned targets that are waiting for a size probe.
func (obs *observation) skipTargetsAwaitingProbe() {
	if !slices.ContainsFunc(obs.loads, func(l estimate.Load) bool { return l.Source == estimate.Waiting }) {
		return // Avoid the copy, which for a large fleet takes as long as planning.
	}
	kept := &discovery.Set{Jobs: obs.set.Jobs}
	var loads []estimate.Load
	var holders []uint8
	for i := range obs.loads {
		if obs.loads[i].Source != estimate.Waiting || obs.holders[i] > 0 {
			kept.Targets, loads, holders = append(kept.Targets, obs.set.Targets[i]), append(loads, obs.loads[i]), append(holders, obs.holders[i])
		}
	}
	obs.set, obs.loads, obs.holders = kept, loads, holders
}

func (c *Coordinator) buildFleetTargets(obs *observation) {
	obs.fleet.Targets = make([]assign.Target, len(obs.set.Targets))
	for i := range obs.set.Targets {
		t := &obs.set.Targets[i]
		p, ok := c.placements[t.Series] // Series is a key that survives edits of the job.
		if !ok {
			p.shard, p.previousShard = assign.None, assign.None
		}
		obs.fleet.Targets[i] = assign.Target{
			Key: uint64(t.Key), Load: obs.loads[i].Load, Interval: t.Interval,
			On: p.shard, Moved: p.movedAt, From: p.previousShard, Up: p.up, Back: p.moveFailedAt,
			Tenant: t.Labels.Get(c.Tenant), Zone: t.Labels.Get(c.Zone),
		}
	}
}

// pendingShard describes a shard that may still report its targets for the first time, if there is one.
func (obs *observation) pendingShard() string {
	for i, replicas := range obs.replicas {
		for _, r := range replicas {
			if r.lastReady.IsZero() && obs.now.Sub(r.assumedReady) < assign.UnreachableTimeout {
				return "shard " + obs.shardList.shards[i].Name + " is not ready yet: " + cmp.Or(r.problem, "waiting for its first response")
			}
		}
	}
	return ""
}

package coordinator

import (
	"maps"
	"slices"
	"time"

	"github.com/metapilot/metapilot/kvass/assign"
	"github.com/metapilot/metapilot/kvass/coordinator/estimate"
	"github.com/metapilot/metapilot/kvass/wire"
)

const (
	// crashRecordTTL is how long a crash counts against the targets that the shard had.
	crashRecordTTL = time.Hour
	// isolationPeriod is how long a shard must run with isolated targets before they are released.
	isolationPeriod = 15 * time.Minute
)

// crashTracker keeps failover from carrying a target that crashes Prometheus from shard to shard. A target that was on
// two crashing shards is isolated: it stays on the second one, and the other targets are moved away.
type crashTracker struct {
	crashed  map[string]bool       // by shard name, in the last pass
	suspects map[wire.Key]*suspect // by Target.Series, a key that survives edits of the job
}

// suspect is a target that was on a shard when that crashed.
type suspect struct {
	shard    string
	lastDown time.Time
	series   float64 // before the first crash
	isolated bool
}

// crashed reports whether the server has stopped responding while its sidecar kept running, as after an OOM kill. A
// rollout or a node failure takes the sidecar down too, and a new sidecar does not know the server's start time.
func (s *replicaState) crashed() bool {
	return s.reached && !s.state.Server.Ready && !s.state.Server.Started.IsZero()
}

// record marks as suspects the targets of each shard that has been lost to a crash since the last pass.
func (c *crashTracker) record(obs *observation) {
	maps.DeleteFunc(c.suspects, func(_ wire.Key, s *suspect) bool { return obs.now.Sub(s.lastDown) > crashRecordTTL })
	crashed := map[string]bool{}
	for n, shard := range obs.fleet.Shards {
		replica := slices.IndexFunc(obs.replicas[n], func(s replicaState) bool { return s.crashed() })
		if shard.State != assign.Lost || replica < 0 {
			continue
		}
		crashed[shard.Name] = true
		if c.crashed[shard.Name] {
			continue
		}
		for i := range obs.statuses(&obs.replicas[n][replica]) {
			s := c.suspects[obs.set.Targets[i].Series]
			if s == nil {
				s = &suspect{shard: shard.Name, series: obs.loads[i].Series}
				c.suspects[obs.set.Targets[i].Series] = s
			}
			s.isolated = s.isolated || s.shard != shard.Name // A second shard has crashed with it.
			s.shard, s.lastDown = shard.Name, obs.now
		}
	}
	c.crashed = crashed
}

// isolated returns the indexes of the isolated targets by shard. It releases those whose shard is gone, unreachable
// or stable again.
func (c *crashTracker) isolated(obs *observation) map[int][]int {
	byShard := map[int][]int{}
	for i := range obs.set.Targets {
		s := c.suspects[obs.set.Targets[i].Series]
		if s == nil || !s.isolated {
			continue
		}
		n := slices.IndexFunc(obs.fleet.Shards, func(shard assign.Shard) bool { return shard.Name == s.shard })
		if n >= 0 && slices.ContainsFunc(obs.replicas[n], func(r replicaState) bool { return r.reached && !r.ready() }) {
			s.lastDown = obs.now
		}
		s.isolated = n >= 0 && obs.now.Sub(s.lastDown) < isolationPeriod
		if s.isolated {
			byShard[n] = append(byShard[n], i)
		}
	}
	return byShard
}

// isolate marks the isolated targets for the planner. It probes them, because a crashing shard reports no sizes. If one
// target has grown enough to explain the crashes, the targets that have not grown are released.
func (c *Coordinator) isolate(obs *observation) {
	c.crashes.record(obs)
	for n, targets := range c.crashes.isolated(obs) {
		grown := func(i int) bool { // to more than twice its size, and a quarter of a shard's capacity
			return obs.loads[i].Series > max(2*c.crashes.suspects[obs.set.Targets[i].Series].series, c.Cap.Series/4)
		}
		causeFound := slices.ContainsFunc(targets, grown)
		for _, i := range targets {
			t := &obs.set.Targets[i]
			if causeFound && obs.loads[i].Source == estimate.Probe && !grown(i) {
				c.crashes.suspects[t.Series].isolated = false
				continue
			}
			c.Estimator.Track(obs.now, t, 0)
			obs.fleet.Targets[i].On, obs.fleet.Targets[i].Isolated = n, true
			obs.isolated++
		}
	}
}

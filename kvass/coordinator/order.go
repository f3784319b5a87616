package coordinator

import (
	"context"
	"slices"
	"time"

	"github.com/metapilot/metapilot/kvass/assign"
	"github.com/metapilot/metapilot/kvass/coordinator/discovery"
	"github.com/metapilot/metapilot/kvass/coordinator/shards"
	"github.com/metapilot/metapilot/kvass/internal/jobfiles"
	"github.com/metapilot/metapilot/kvass/wire"
)

// partitionTimeout is how long a leader continues while no sidecar responds. A standby may still reach them.
const partitionTimeout = time.Minute

// checkLeadership ends the term if no shard is reachable. It also raises the epoch above those of the shards, because
// the Lease or file that counts epochs may have been deleted.
func (c *Coordinator) checkLeadership(ctx context.Context, term *tenure, obs *observation) bool {
	if !obs.silent() {
		term.answered = obs.now
	}
	if obs.now.Sub(term.answered) >= partitionTimeout {
		c.Log.Error("Giving up leadership: no sidecar has responded for a minute; check the network to the shards")
		term.end()
		return false
	}
	if term.followed.Load() {
		return true
	}
	for _, replicas := range obs.replicas {
		for _, r := range replicas {
			if r.state == nil {
				continue
			}
			if err := term.Above(ctx, r.state.Epoch); err != nil {
				c.Log.Error("Giving up leadership: failed to advance the epoch", "error", err)
				term.end()
				return false
			}
		}
	}
	return true
}

// silent reports whether there are sidecars and none responded to its last request.
func (obs *observation) silent() bool {
	all := slices.Concat(obs.replicas...)
	return len(all) > 0 && !slices.ContainsFunc(all, func(s replicaState) bool { return !s.silent })
}

// order sends each reachable replica the changes to its assignment.
func (c *Coordinator) order(ctx context.Context, term *tenure, obs *observation, orders assign.Orders) {
	for i, shard := range obs.roster.shards {
		for r, url := range shard.Replicas {
			s := &obs.replicas[i][r]
			if !s.reached || s.told {
				continue
			}
			o := obs.change(term.Epoch(), s, orders[i][r])
			if o == nil {
				continue
			}
			o.Leader, o.Alone = term.ID, c.Options.View == assign.Single
			one := c.peers.at(url)
			c.peers.send(ctx, one, o, func(err error) { c.answered(term, one, err) })
		}
	}
}

// change returns the order that gives a replica the wanted targets, or nil if none is needed. A new leader always sends
// one, so that the replica rejects the previous leader.
func (obs *observation) change(epoch int64, s *replicaState, want []int) *wire.Order {
	o, has := following(epoch, s)
	var files map[string]*jobfiles.File
	if s.state.AcceptsFiles {
		files, o.SampleLimit = obs.files, obs.sampleLimit
	}
	for _, i := range want {
		t := &obs.set.Targets[i]
		for len(has) > 0 && has[0].Key < t.Key {
			has = obs.drop(o, has)
		}
		if file := files[t.Job.JobName]; obs.due(t, file, has) {
			addTarget(o, t.Wire(), file)
		}
		if len(has) > 0 && has[0].Key == t.Key {
			has = has[1:]
		}
	}
	for len(has) > 0 {
		has = obs.drop(o, has)
	}
	if changesNothing(o, s.state) {
		return nil
	}
	return o
}

func changesNothing(o *wire.Order, state *wire.State) bool {
	return len(o.Add)+len(o.Remove) == 0 && o.Epoch == state.Epoch && o.SampleLimit == state.SampleLimit &&
		state.Generation > 0 && !state.Waits
}

// addTarget adds a target to an order, with the file of its job unless that is nil.
func addTarget(o *wire.Order, t wire.Target, file *jobfiles.File) {
	if file != nil {
		if o.Files == nil {
			o.Files = map[string]string{}
		}
		t.File, t.FileHash, o.Files[file.Path] = file.Path, file.Hash, file.Text
	}
	o.Add = append(o.Add, t)
}

// due reports whether a target must be sent: the replica lacks it, or has an outdated job file or lasting key. has must
// start at the target's key or a later one.
func (obs *observation) due(t *discovery.Target, file *jobfiles.File, has []wire.Status) bool {
	if len(has) == 0 || has[0].Key != t.Key {
		return !obs.leaving[t.Key]
	}
	if file != nil && has[0].FileHash != file.Hash {
		return true
	}
	return has[0].Job != "" && has[0].Lasting != t.Series // an older sidecar tells neither
}

// following returns an empty successor of the replica's order, and the targets that it is based on.
func following(epoch int64, s *replicaState) (o *wire.Order, has []wire.Status) {
	o = &wire.Order{Epoch: epoch, Generation: 1}
	if s.state.Epoch == epoch {
		o.Generation = s.state.Generation + 1
	}
	if s.state.Generation == 0 || s.refused > 1 { // of two refusals in a row, the base was not what the state said
		return o, nil
	}
	if o.Base = s.state.Generation; s.state.Epoch != epoch {
		o.BaseEpoch = s.state.Epoch
	}
	return o, s.state.Targets
}

// drop removes the first target of has, and returns the rest. A target that this coordinator has never seen stays while
// service discovery may still report it.
func (obs *observation) drop(o *wire.Order, has []wire.Status) []wire.Status {
	first := &has[0]
	complete := obs.discoverySettled || first.FileHash != 0 // The first result for a tenant's job has all its pods.
	if obs.known[first.Key] || complete && !obs.set.SilentOn(first.Job) || obs.set.Find(first.Key) != nil || obs.set.Successor(first) >= 0 {
		o.Remove = append(o.Remove, first.Key)
	}
	return has[1:]
}

// answered handles rejected orders. Other errors appear in the replica's state.
func (c *Coordinator) answered(term *tenure, one *peer, err error) {
	one.lock.Lock()
	if wire.Refused(err, wire.OtherBase) {
		one.current.refused++
	} else {
		one.current.refused = 0
	}
	one.lock.Unlock()
	switch {
	case err == nil:
		term.followed.Store(true)
	case wire.Refused(err, wire.OldEpoch) && term.followed.Load():
		c.Log.Error("Shard follows another leader; if this persists, "+
			"give all coordinators the same --leader.file or --leader.lease", "shard", one.client.URL, "error", err)
		term.end()
	}
}

// scale sets the number of shards. It also does so if the number is right but some shards lack replicas.
func (c *Coordinator) scale(ctx context.Context, obs *observation, n int) {
	partial := c.Policy.Max > 0 && slices.ContainsFunc(obs.roster.shards, func(s shards.Shard) bool { return s.Partial })
	if n == len(obs.roster.shards) && !partial {
		c.asked = 0
		c.scaled.Store(new(string))
		return
	}
	if obs.roster.problem != "" || !c.scaling.CompareAndSwap(false, true) {
		return
	}
	if c.asked != n {
		c.Log.Info("Scaling shards", "from", len(obs.roster.shards), "to", n)
		c.asked = n
	}
	go func() {
		defer c.scaling.Store(false)
		problem := ""
		if err := c.Shards.Scale(ctx, n); err != nil {
			problem = err.Error()
		}
		c.scaled.Store(&problem)
	}()
}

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

// checkLeadership reports whether this coordinator may keep leading, and ends the term if no shard is reachable. It
// also raises the epoch above those of the shards, because the Lease or file that stores it may have been deleted.
func (c *Coordinator) checkLeadership(ctx context.Context, term *leaderTerm, obs *observation) bool {
	if !obs.allUnreachable() {
		term.lastResponse = obs.now
	}
	if obs.now.Sub(term.lastResponse) >= partitionTimeout {
		c.Log.Error("Giving up leadership: no sidecar has responded for a minute; check the network to the shards")
		term.end()
		return false
	}
	if term.accepted.Load() {
		return true
	}
	for _, replicas := range obs.replicas {
		for _, r := range replicas {
			if r.state == nil {
				continue
			}
			if err := term.EnsureEpochAbove(ctx, r.state.Epoch); err != nil {
				c.Log.Error("Giving up leadership: failed to advance the epoch", "error", err)
				term.end()
				return false
			}
		}
	}
	return true
}

// allUnreachable reports whether there are sidecars and none responded to its last request.
func (obs *observation) allUnreachable() bool {
	all := slices.Concat(obs.replicas...)
	return len(all) > 0 && !slices.ContainsFunc(all, func(s replicaState) bool { return !s.noResponse })
}

// sendOrders sends each reachable sidecar an order: a request with the targets to add and to remove.
func (c *Coordinator) sendOrders(ctx context.Context, term *leaderTerm, obs *observation, orders assign.Orders) {
	for i, shard := range obs.shardList.shards {
		for r, url := range shard.Replicas {
			s := &obs.replicas[i][r]
			if !s.reached || s.orderInFlight {
				continue
			}
			o := obs.nextOrder(term.Epoch(), s, orders[i][r])
			if o == nil {
				continue
			}
			o.Leader, o.Alone = term.ID, c.Options.View == assign.Single // Alone forbids overlapping scrapes.
			replica := c.peers.get(url)
			c.peers.send(ctx, replica, o, func(err error) { c.handleOrderResult(term, replica, err) })
		}
	}
}

// nextOrder returns the order that gives a replica the wanted targets, or nil if none is needed. A new leader always
// sends one, so that the replica rejects the previous leader.
func (obs *observation) nextOrder(epoch int64, s *replicaState, want []int) *wire.Order {
	o, current := emptyOrder(epoch, s)
	var files map[string]*jobfiles.File
	if s.state.AcceptsFiles {
		files, o.SampleLimit = obs.files, obs.sampleLimit
	}
	for _, i := range want { // want and current are both sorted by key.
		t := &obs.set.Targets[i]
		for len(current) > 0 && current[0].Key < t.Key {
			current = obs.removeFirst(o, current)
		}
		if file := files[t.Job.JobName]; obs.mustSend(t, file, current) {
			addTarget(o, t.Wire(), file)
		}
		if len(current) > 0 && current[0].Key == t.Key {
			current = current[1:]
		}
	}
	for len(current) > 0 {
		current = obs.removeFirst(o, current)
	}
	if changesNothing(o, s.state) {
		return nil
	}
	return o
}

func changesNothing(o *wire.Order, state *wire.State) bool {
	return len(o.Add)+len(o.Remove) == 0 && o.Epoch == state.Epoch && o.SampleLimit == state.SampleLimit &&
		state.Generation > 0 && !state.Waits // A restarted shard waits for an order, even an empty one.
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

// mustSend reports whether a replica lacks a target, or has it with an outdated job file or stable key (Lasting).
// current holds the replica's remaining targets, and must start at the target's key or a later one.
func (obs *observation) mustSend(t *discovery.Target, file *jobfiles.File, current []wire.Status) bool {
	if len(current) == 0 || current[0].Key != t.Key {
		return !obs.leaving[t.Key] // Wait until its old shard has stopped scraping it.
	}
	if file != nil && current[0].FileHash != file.Hash {
		return true
	}
	return current[0].Job != "" && current[0].Lasting != t.Series // Older sidecars report neither field.
}

// emptyOrder returns the replica's next order, still without changes, and the targets that it is a delta to.
func emptyOrder(epoch int64, s *replicaState) (o *wire.Order, current []wire.Status) {
	o = &wire.Order{Epoch: epoch, Generation: 1}
	if s.state.Epoch == epoch {
		o.Generation = s.state.Generation + 1
	}
	if s.state.Generation == 0 || s.baseMismatches > 1 { // After two base mismatches, send the full assignment.
		return o, nil
	}
	o.Base = s.state.Generation
	if s.state.Epoch != epoch {
		o.BaseEpoch = s.state.Epoch
	}
	return o, s.state.Targets
}

// removeFirst adds the first target of current to the order's removals, and returns the rest. A target that this
// coordinator has never seen is not removed while service discovery may still report it.
func (obs *observation) removeFirst(o *wire.Order, current []wire.Status) []wire.Status {
	first := &current[0]
	complete := obs.discoverySettled || first.FileHash != 0 // The first result for a tenant's job has all its pods.
	seen := obs.known[first.Key] || obs.set.Find(first.Key) != nil || obs.set.Successor(first) >= 0
	if seen || complete && !obs.set.JobPending(first.Job) {
		o.Remove = append(o.Remove, first.Key)
	}
	return current[1:]
}

// handleOrderResult handles rejected orders. Other errors appear in the replica's state.
func (c *Coordinator) handleOrderResult(term *leaderTerm, replica *peer, err error) {
	replica.lock.Lock()
	if wire.Refused(err, wire.OtherBase) {
		replica.current.baseMismatches++
	} else {
		replica.current.baseMismatches = 0
	}
	replica.lock.Unlock()
	switch {
	case err == nil:
		term.accepted.Store(true)
	case wire.Refused(err, wire.OldEpoch) && term.accepted.Load():
		c.Log.Error("Shard follows another leader; if this persists, "+
			"give all coordinators the same --leader.file or --leader.lease", "shard", replica.client.URL, "error", err)
		term.end()
	}
}

// scale sets the number of shards. It also does so if the number is right but some shards lack replicas.
func (c *Coordinator) scale(ctx context.Context, obs *observation, n int) {
	partial := c.Policy.Max > 0 && slices.ContainsFunc(obs.shardList.shards, func(s shards.Shard) bool { return s.Partial })
	if n == len(obs.shardList.shards) && !partial {
		c.requestedShards = 0
		c.scaleError.Store(new(string))
		return
	}
	if obs.shardList.problem != "" || !c.scaling.CompareAndSwap(false, true) {
		return
	}
	if c.requestedShards != n {
		c.Log.Info("Scaling shards", "from", len(obs.shardList.shards), "to", n)
		c.requestedShards = n
	}
	go func() {
		defer c.scaling.Store(false)
		problem := ""
		if err := c.Shards.Scale(ctx, n); err != nil {
			problem = err.Error()
		}
		c.scaleError.Store(&problem)
	}()
}

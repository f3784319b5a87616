package coordinator

import (
	"context"
	"slices"
	"time"

	"github.com/metapilot/metapilot/kvass/assign"
	"github.com/metapilot/metapilot/kvass/coordinator/discovery"
	"github.com/metapilot/metapilot/kvass/coordinator/shards"
	"github.com/metapilot/metapilot/kvass/wire"
)

// isolated is for how long a leader goes on whom no sidecar answers: a standby may reach them.
const isolated = time.Minute

// assert that shards can be led: they answer, and the epoch is later than those that they have from others. The lease or the file that counts them may have been deleted.
func (c *Coordinator) assert(ctx context.Context, term *tenure, l *look) bool {
	if !l.silent() {
		term.answered = l.now
	}
	if l.now.Sub(term.answered) >= isolated {
		c.Log.Error("Giving up leadership: no sidecar has responded for a minute; check the network to the shards")
		term.end()
		return false
	}
	if term.followed.Load() {
		return true
	}
	for _, replicas := range l.said {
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

// silent says that there are sidecars, and that none has answered when it was asked last.
func (l *look) silent() bool {
	all := slices.Concat(l.said...)
	return len(all) > 0 && !slices.ContainsFunc(all, func(s said) bool { return !s.silent })
}

// order each replica what it does not do yet.
func (c *Coordinator) order(ctx context.Context, term *tenure, l *look, orders assign.Orders) {
	for i, shard := range l.roster.shards {
		for r, url := range shard.Replicas {
			s := &l.said[i][r]
			if !s.reached || s.told {
				continue
			}
			o := l.change(term.Epoch(), s, orders[i][r])
			if o == nil {
				continue
			}
			o.Leader, o.Alone = term.ID, c.Options.View == assign.Single
			one := c.peers.at(url)
			c.peers.send(ctx, one, o, func(err error) { c.answered(term, one, err) })
		}
	}
}

// change of what a replica has into what it should have; nil if there is none. A new leader says so also if there is nothing else to say: only then does the
// replica refuse the one before.
func (l *look) change(epoch int64, s *said, want []int) *wire.Order {
	o, has := following(epoch, s)
	for _, i := range want {
		t := &l.set.Targets[i]
		for len(has) > 0 && has[0].Key < t.Key {
			has = l.drop(o, has)
		}
		if l.due(t, has) {
			o.Add = append(o.Add, t.Wire())
		}
		if len(has) > 0 && has[0].Key == t.Key {
			has = has[1:]
		}
	}
	for len(has) > 0 {
		has = l.drop(o, has)
	}
	if len(o.Add)+len(o.Remove) == 0 && s.state.Epoch == epoch && s.state.Generation > 0 && !s.state.Waits {
		return nil
	}
	return o
}

// due tells whether a replica has to be told of a target, where has begins with that or a later one. One that it has is told again when another key lasts: the next coordinator goes
// by what shards say.
func (l *look) due(t *discovery.Target, has []wire.Status) bool {
	if len(has) == 0 || has[0].Key != t.Key {
		return !l.leaving[t.Key]
	}
	return has[0].Job != "" && has[0].Lasting != t.Series // an older sidecar tells neither
}

// following is an order without targets after the one that a replica has, and what that has.
func following(epoch int64, s *said) (o *wire.Order, has []wire.Status) {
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

// drop the first of what a replica has. One that was never known stays as long as there may be service discoveries of its job that know it. One that was, and is no more, has been
// given up by its own job, or is scraped in another way.
func (l *look) drop(o *wire.Order, has []wire.Status) []wire.Status {
	first := &has[0]
	if l.known[first.Key] || l.sure && !l.set.SilentOn(first.Job) || l.set.Find(first.Key) != nil || l.set.Successor(first) >= 0 {
		o.Remove = append(o.Remove, first.Key)
	}
	return has[1:]
}

// answered deals with refusals. All other errors show in the replica's state.
func (c *Coordinator) answered(term *tenure, one *peer, err error) {
	one.lock.Lock()
	if wire.Refused(err, wire.OtherBase) {
		one.said.refused++
	} else {
		one.said.refused = 0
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

// scale to the number of shards that the plan asks for, also when there are so many and some lack replicas: one of several sets was not scaled as the others were.
func (c *Coordinator) scale(ctx context.Context, l *look, n int) {
	partial := c.Policy.Max > 0 && slices.ContainsFunc(l.roster.shards, func(s shards.Shard) bool { return s.Partial })
	if n == len(l.roster.shards) && !partial {
		c.asked = 0
		c.scaled.Store(new(string))
		return
	}
	if l.roster.problem != "" || !c.scaling.CompareAndSwap(false, true) {
		return
	}
	if c.asked != n {
		c.Log.Info("Scaling shards", "from", len(l.roster.shards), "to", n)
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

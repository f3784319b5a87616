// Package coordinator assigns scrape targets to Prometheus shards.
//
// Each pass observes the discovered targets and the shards, plans with package assign, and sends each sidecar an order
// (a [wire.Order]) with its changes. The shards store the assignment, so the coordinator can restart at any time
// without interrupting scrapes.
package coordinator

import (
	"cmp"
	"context"
	"log/slog"
	"net/http"
	"slices"
	"sync/atomic"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/metapilot/metapilot/internal/sleep"
	"github.com/metapilot/metapilot/kvass/assign"
	"github.com/metapilot/metapilot/kvass/config"
	"github.com/metapilot/metapilot/kvass/coordinator/discovery"
	"github.com/metapilot/metapilot/kvass/coordinator/estimate"
	"github.com/metapilot/metapilot/kvass/coordinator/lead"
	"github.com/metapilot/metapilot/kvass/coordinator/shards"
	"github.com/metapilot/metapilot/kvass/internal/jobfiles"
	"github.com/metapilot/metapilot/kvass/wire"
)

// Options configure a Coordinator.
type Options struct {
	Policy   assign.Policy      // Policy.Max of 0 disables shard autoscaling.
	View     assign.StorageMode // whether two shards may scrape a target at once during a move
	Cap      assign.Load        // capacity of each shard
	Look     time.Duration      // interval at which the shards are polled
	Patience time.Duration      // timeout of the first plan's wait for service discovery
	// Doubt is a grace period after startup, in which shards keep the targets that discovery has not reported yet.
	Doubt        time.Duration
	Retention    time.Duration // how long a drained Prometheus keeps running to serve its local data
	Tenant, Zone string        // names of the target labels that hold the tenant and the zone
	Kept         string        // optional path of the file that stores the last good configuration
	// Loader reads the configuration. It is a pointer so that Options stay comparable; nil has the defaults.
	Loader *config.Loader
	// SampleLimit is the sample_limit of jobs that have none. 0 means unlimited.
	SampleLimit uint
}

// Deps are the dependencies of a Coordinator.
type Deps struct {
	Discovery *discovery.Discovery
	Estimator *estimate.Estimator
	Shards    shards.Provider
	HTTP      *http.Client // for sidecars
	Log       *slog.Logger
	Registry  prometheus.Registerer
	// LastGood is optional. If set, it is used instead of the file Options.Kept.
	LastGood Store
}

// Coordinator runs the planning loop.
type Coordinator struct {
	Options
	Deps
	peers      *peers
	metrics    *metrics
	view       atomic.Pointer[View]
	term       atomic.Pointer[leaderTerm] // nil on a standby
	shardList  atomic.Pointer[shardList]
	passDone   chan struct{}
	scaling    atomic.Bool // a call of Shards.Scale is in flight
	config     atomic.Pointer[activeConfig]
	scaleError atomic.Pointer[string] // from the last attempt; empty on success

	// Only the goroutine of Run uses the remaining fields.
	started         time.Time
	placements      map[wire.Key]placement  // by Target.Series, so that editing a job moves no target
	known           map[wire.Key]bool       // targets that were planned
	httpSDShards    map[string]*httpSDShard // by shard name
	churns          map[string]*churnWindow // by shard name
	crashes         crashTracker
	scaleDownTimer  assign.ScaleDownTimer
	moves           []Move
	requestedShards int  // 0 unless scaling is in progress
	ready           bool // a plan was made
}

// shardList is the last successful listing of the shards.
type shardList struct {
	shards  []shards.Shard
	problem string // the error of a later attempt
}

// placement carries the location fields of an assign.Target from one pass to the next.
type placement struct {
	shard, previousShard  int
	movedAt, moveFailedAt time.Time
	up                    bool
}

// New returns a coordinator, which is a standby until Lead is called.
func New(o Options, d Deps) *Coordinator {
	o.Loader = cmp.Or(o.Loader, &config.Loader{})
	c := &Coordinator{
		Options: o, Deps: d, peers: newPeers(d.HTTP), metrics: newMetrics(d.Registry), passDone: make(chan struct{}, 1),
		placements: map[wire.Key]placement{}, known: map[wire.Key]bool{}, httpSDShards: map[string]*httpSDShard{},
		churns: map[string]*churnWindow{}, crashes: crashTracker{suspects: map[wire.Key]*suspect{}},
	}
	c.view.Store(&View{Set: &discovery.Set{}, Waits: "the coordinator is starting"})
	c.scaleError.Store(new(string))
	c.config.Store(&activeConfig{File: &config.File{}, all: &jobfiles.Snapshot{}})
	return c
}

// View returns the result of the last pass.
func (c *Coordinator) View() *View { return c.view.Load() }

// leaderTerm is the state of the current leadership.
type leaderTerm struct {
	*lead.Term
	accepted     atomic.Bool // a shard accepted an order, so a later rejection means another leader
	end          context.CancelFunc
	lastResponse time.Time // from any sidecar; used only by the goroutine of Run
}

// Lead sends orders until ctx ends or the term is lost. A standby observes and plans too, so it can take over at once.
func (c *Coordinator) Lead(ctx context.Context, term *lead.Term) {
	ctx, end := context.WithCancel(ctx)
	defer end()
	c.Log.Info("Started leading", "epoch", term.Epoch())
	c.term.Store(&leaderTerm{Term: term, end: end, lastResponse: time.Now()})
	c.peers.notify()
	<-ctx.Done()
	c.term.Store(nil)
	c.Log.Info("Stopped leading", "epoch", term.Epoch())
}

// The pause after a pass batches changes. It is three times the duration of the pass, within these bounds.
const (
	minPassPause = 100 * time.Millisecond
	maxPassPause = 500 * time.Millisecond
)

// Run plans after every change until ctx is canceled.
func (c *Coordinator) Run(ctx context.Context) {
	c.started = time.Now()
	go c.pollShards(ctx)
	for {
		select {
		case <-ctx.Done():
			return
		case <-c.Discovery.Changed():
		case <-c.Estimator.Changed():
		case <-c.peers.changed:
		}
		start := time.Now()
		c.pass(ctx, start)
		select {
		case c.passDone <- struct{}{}:
		default:
		}
		if sleep.For(ctx, min(max(minPassPause, 3*time.Since(start)), maxPassPause)) != nil {
			return
		}
	}
}

// pollShards lists the shards and reads their states periodically. A sidecar gets no order while it is being polled, so
// the loop waits for a pass between polls. Otherwise slow polls of a large fleet would starve the orders.
func (c *Coordinator) pollShards(ctx context.Context) {
	tick := time.NewTicker(c.Look)
	defer tick.Stop()
	for {
		current := &shardList{}
		listed, err := c.Shards.List(ctx)
		current.shards = listed
		if err != nil {
			current.problem = "listing the shards: " + err.Error()
			if last := c.shardList.Load(); last != nil {
				current.shards = last.shards
			}
		}
		c.shardList.Store(current)
		c.peers.prune(current.shards)
		c.peers.poll(ctx, current.shards)
		polled := time.Now() // Taken before notify, because the awaited pass may start immediately.
		c.peers.notify()
		for c.View().At.Before(polled) {
			select {
			case <-ctx.Done():
				return
			case <-c.passDone:
			}
		}
		select {
		case <-ctx.Done():
			return
		case <-tick.C:
		}
	}
}

// pass runs one planning cycle: it observes, plans, sends orders if this is the leader, and publishes the result.
func (c *Coordinator) pass(ctx context.Context, now time.Time) {
	obs := c.observe(now)
	obs.notReady = c.notReadyReason(obs)
	if obs.notReady != "" {
		c.report(obs, &assign.Plan{On: slices.Repeat([]int{assign.None}, len(obs.set.Targets))}, nil)
		return
	}
	c.ready = true
	replicaIndex, notes := assign.Locate(&obs.fleet, obs.reports)
	obs.discountLost()
	c.isolate(obs)
	plan := assign.Decide(&obs.fleet, obs.policy)
	plan.Notes = append(notes, plan.Notes...)
	orders := assign.Handover(&plan, replicaIndex, c.Options.View)
	if term := c.term.Load(); term != nil && c.checkLeadership(ctx, term, obs) {
		c.sendOrders(ctx, term, obs, orders)
		c.scale(ctx, obs, plan.Shards)
	}
	c.recordPlan(obs, &plan, orders)
	c.report(obs, &plan, orders)
}

// notReadyReason returns why the first plan must wait, or "". A plan from partial input would move or drop targets.
func (c *Coordinator) notReadyReason(obs *observation) string {
	if c.ready {
		return ""
	}
	switch {
	case obs.shardList == nil:
		return "the shards have not been listed yet"
	case len(obs.shardList.shards) == 0 && obs.shardList.problem != "":
		return obs.shardList.problem
	case c.config.Load().Path == "":
		return "the configuration has not been loaded yet"
	case obs.set.Pending() && obs.now.Sub(c.started) < c.Patience:
		return "service discovery has not returned results for all jobs yet"
	}
	return obs.pendingShard()
}

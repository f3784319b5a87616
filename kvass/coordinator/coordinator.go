// Package coordinator keeps every target scraped by one shard.
//
// It owns the loop: look at what is to be scraped and at what shards do, decide (kvass/assign), give orders, tell. What shards hold is its only memory, so it can
// die at any time. It never scrapes for others, and shards go on without it.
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

	"github.com/metapilot/metapilot/kvass/assign"
	"github.com/metapilot/metapilot/kvass/config"
	"github.com/metapilot/metapilot/kvass/coordinator/discovery"
	"github.com/metapilot/metapilot/kvass/coordinator/estimate"
	"github.com/metapilot/metapilot/kvass/coordinator/lead"
	"github.com/metapilot/metapilot/kvass/coordinator/shards"
	"github.com/metapilot/metapilot/kvass/internal/jobfiles"
	"github.com/metapilot/metapilot/kvass/wire"
)

// Options of a coordinator.
type Options struct {
	// Policy with Max 0 says that the number of shards is not the coordinator's to change.
	Policy assign.Policy
	View   assign.View
	Cap    assign.Load // of each shard
	// Look is how often the states of shards are read.
	Look time.Duration
	// Patience is how long the first plan waits for service discoveries that are silent.
	Patience time.Duration
	// Doubt is how long after the coordinator's start shards keep what no service discovery knows: some providers find nothing while they fail, and others tell
	// piece by piece.
	Doubt time.Duration
	// Retention is how long a Prometheus keeps samples that are nowhere else: so long it stays when it has no targets any more.
	Retention time.Duration
	// Tenant and Zone are the names of the labels that say whose a target is, and where.
	Tenant, Zone string
	// Kept is the file that keeps the last good configuration for the next start; empty if none does.
	Kept string
	// Loader reads the configuration. It is a pointer so that Options stay comparable; nil has the defaults.
	Loader *config.Loader
	// SampleLimit is the sample_limit of jobs that have none. 0 means unlimited.
	SampleLimit uint
}

// Deps are what a coordinator works with.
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

// Coordinator of shards.
type Coordinator struct {
	Options
	Deps
	peers   *peers
	metrics *metrics
	view    atomic.Pointer[View]
	term    atomic.Pointer[tenure] // nil if somebody else leads
	list    atomic.Pointer[roster]
	passed  chan struct{} // sent to after a pass
	scaling atomic.Bool
	config  atomic.Pointer[activeConfig]
	scaled  atomic.Pointer[string] // why the last scaling failed; empty if it did not

	// What follows belongs to the goroutine of Run.
	began   time.Time
	placed  map[wire.Key]placed // by series: an edited interval moves nothing
	known   map[wire.Key]bool   // targets that were planned
	pulled  map[string]*pulled  // by name of the shard
	churns  map[string]*churn   // also by that
	crashes crashTracker
	spare   assign.Spare
	moves   []Move
	asked   int  // for so many shards, and they are not there yet; 0 if none is lacking
	ready   bool // a plan was made
}

// roster is the shards as they were listed last.
type roster struct {
	shards  []shards.Shard
	problem string // why it is not newer
}

// placed is where a target was planned last, and the rest that the planner wants to know again.
type placed struct {
	on, from    int
	moved, back time.Time
	up          bool
}

// New coordinator, which follows until it is given a term.
func New(o Options, d Deps) *Coordinator {
	o.Loader = cmp.Or(o.Loader, &config.Loader{})
	c := &Coordinator{
		Options: o, Deps: d, peers: newPeers(d.HTTP), metrics: newMetrics(d.Registry), passed: make(chan struct{}, 1),
		placed: map[wire.Key]placed{}, known: map[wire.Key]bool{}, pulled: map[string]*pulled{}, churns: map[string]*churn{},
		crashes: crashTracker{suspects: map[wire.Key]*suspect{}},
	}
	c.view.Store(&View{Set: &discovery.Set{}, Waits: "the coordinator is starting"})
	c.scaled.Store(new(string))
	c.config.Store(&activeConfig{File: &config.File{}, all: &jobfiles.Snapshot{}})
	return c
}

// View of now.
func (c *Coordinator) View() *View { return c.view.Load() }

// tenure is a term that is served.
type tenure struct {
	*lead.Term
	followed atomic.Bool // by a shard: one that refuses later has another leader
	end      context.CancelFunc
	answered time.Time // by a sidecar last, or when the term began. It belongs to the goroutine of Run
}

// Lead for a term. Without one, a coordinator looks and plans all the same, and gives no orders: so it can take over at once.
func (c *Coordinator) Lead(ctx context.Context, term *lead.Term) {
	ctx, end := context.WithCancel(ctx)
	defer end()
	c.Log.Info("Started leading", "epoch", term.Epoch())
	c.term.Store(&tenure{Term: term, end: end, answered: time.Now()})
	c.peers.notify()
	<-ctx.Done()
	c.term.Store(nil)
	c.Log.Info("Stopped leading", "epoch", term.Epoch())
}

// Changes are collected after a plan for three times as long as it took, so that a large fleet leaves time for others, and within these bounds: on a busy machine
// plans take long for no fault of their own.
const (
	shortest = 100 * time.Millisecond
	longest  = 500 * time.Millisecond
)

// Run until the context ends.
func (c *Coordinator) Run(ctx context.Context) {
	c.began = time.Now()
	go c.watch(ctx)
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
		case c.passed <- struct{}{}:
		default:
		}
		select {
		case <-ctx.Done():
			return
		case <-time.After(min(max(shortest, 3*time.Since(start)), longest)):
		}
	}
}

// watch the shards. One that is being asked gets no order meanwhile, so before they are asked again a pass has its turn: states of a large fleet can take
// longer to read than Look.
func (c *Coordinator) watch(ctx context.Context) {
	tick := time.NewTicker(c.Look)
	defer tick.Stop()
	for {
		now := &roster{}
		listed, err := c.Shards.List(ctx)
		if now.shards = listed; err != nil {
			now.problem = "listing the shards: " + err.Error()
			if last := c.list.Load(); last != nil {
				now.shards = last.shards
			}
		}
		c.list.Store(now)
		c.peers.forget(now.shards)
		c.peers.read(ctx, now.shards)
		read := time.Now() // before others are told: the pass that follows may begin at once, and there may be no other
		c.peers.notify()
		for c.View().At.Before(read) {
			select {
			case <-ctx.Done():
				return
			case <-c.passed:
			}
		}
		select {
		case <-ctx.Done():
			return
		case <-tick.C:
		}
	}
}

// pass observes, decides, acts and reports once.
func (c *Coordinator) pass(ctx context.Context, now time.Time) {
	obs := c.observe(now)
	if obs.waits = c.waits(obs); obs.waits != "" {
		c.report(obs, &assign.Plan{On: slices.Repeat([]int{assign.None}, len(obs.set.Targets))}, nil)
		return
	}
	c.ready = true
	holdings, notes := assign.Locate(&obs.fleet, obs.reports)
	obs.discountLost()
	c.isolate(obs)
	plan := assign.Decide(&obs.fleet, obs.policy)
	plan.Notes = append(notes, plan.Notes...)
	orders := assign.Handover(&plan, holdings, c.Options.View)
	if term := c.term.Load(); term != nil && c.checkLeadership(ctx, term, obs) {
		c.order(ctx, term, obs, orders)
		c.scale(ctx, obs, plan.Shards)
	}
	c.recordPlan(obs, &plan, orders)
	c.report(obs, &plan, orders)
}

// waits is why no plan is made yet. The first one has to know what there is: it would give up, or move, what it does not see.
func (c *Coordinator) waits(obs *observation) string {
	if c.ready {
		return ""
	}
	switch {
	case obs.roster == nil:
		return "the shards have not been listed yet"
	case len(obs.roster.shards) == 0 && obs.roster.problem != "":
		return obs.roster.problem
	case c.config.Load().Path == "":
		return "the configuration has not been loaded yet"
	case obs.set.Silent() && obs.now.Sub(c.began) < c.Patience:
		return "service discovery has not returned results for all jobs yet"
	}
	return obs.pendingShard()
}

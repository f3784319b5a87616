package sim

import (
	"fmt"
	"math/rand/v2"
	"time"

	"github.com/metapilot/metapilot/scaler/model"
)

// Config configures one simulation run.
type Config struct {
	Seed    uint64
	Tenants int
	Days    int
	Step    time.Duration // virtual time per step; each controller runs once per step
	Worlds
}

// Worlds selects a run's optional scenarios. They are independent, so that a violation can be traced to one of them.
type Worlds struct {
	RareRecords bool // check that few ScalingRecords are written once the load is constant
	Restarts    bool // GOMEMLIMIT is fixed when a pod is created, so a larger memory limit needs a restart
	Refusals    bool // some kubelets reject resizes as Infeasible although they fit the node's allocatable resources
	Crowded     bool // nodes are so small that pods compete for capacity
	Shrinks     bool // exercise scale-downs: the recommender runs, and components start oversized
	Follows     bool // set follow.enabled, so that requests rise and fall with the daily load
	Seasons     bool // all loads repeat daily or weekly, and never become constant
}

// Report counts what happened in a run, and lists the violated invariants.
type Report struct {
	Components, Pods int // size of the fleet at the start
	Decisions        int // calls of plan.Decide
	Records          int // ScalingRecords written
	Ups, Downs       int // applied scale-ups and scale-downs
	Follows          int // requests lowered to track the daily load (follow.enabled)
	Boosts, Releases int // temporary CPU increases (boosts) applied to pods, and removed again
	// Returns counts the scale-downs that are applied although mode.down is DryRun. They only take back CPU that the
	// scaler itself added, because every peak would otherwise raise the request for good.
	Returns    int
	Startups   int            // boosts for a starting container
	Requests   int            // memory requests that grew without their limit
	Peers      int            // memory limits raised because the tenant's etcd or API server ran out of memory
	Reverts    int            // sizes undone because the pods could not get them
	Restarts   int            // rolling restarts that the scaler requested
	Replaced   int            // pods replaced by rollouts
	Needless   int            // replaced pods that already had the right GOMEMLIMIT
	Kills      int            // OOM kills
	Deaths     int            // crashes of the scaler
	Holds      map[string]int // blocked decisions, by guard
	LongestRow time.Duration  // the longest crash loop
	Broken     []string       // violated invariants, at most maxViolations
}

const maxViolations = 10

func (r *Report) violation(format string, args ...any) {
	if len(r.Broken) < maxViolations {
		r.Broken = append(r.Broken, fmt.Sprintf(format, args...))
	}
}

var startTime = time.Date(2026, 11, 23, 0, 0, 0, 0, time.UTC)

// fleet is the state of the simulation.
type fleet struct {
	config               Config
	random               *rand.Rand
	now                  time.Time
	settled              time.Time // loads are constant from then on
	convergeBy           time.Time // sizes should be constant from then on
	end                  time.Time
	nodes                []*node
	nodesByName          map[string]*node
	tenants              []*tenant
	restartTimes         []time.Time // times of recorded restarts, for the disruption budget
	metricsDownUntil     time.Time
	recommenderDownUntil time.Time
	lastContainerID      int
	queue                queue
	observed             model.Observed
	report               *Report
}

// settlingTime is how long sizes may keep changing after the loads have settled.
const settlingTime = 2 * time.Hour

// Run simulates a fleet. The same Config gives the same Report.
func Run(config Config) *Report {
	f := newFleet(config)
	for f.now = startTime; f.now.Before(f.end); f.now = f.now.Add(config.Step) {
		f.step()
	}
	f.checkFinalState()
	return f.report
}

// step runs each tenant's controllers once, in random order.
func (f *fleet) step() {
	f.injectFaults()
	f.updateNodeDemand()
	f.planQueue()
	controllers := []func(*fleet, *tenant){runKubelet, runMetricsAPI, runOperator, runScaler}
	if f.config.Shrinks {
		controllers = append(controllers, runRecommender)
	}
	for _, t := range f.tenants {
		f.random.Shuffle(len(controllers), func(i, j int) { controllers[i], controllers[j] = controllers[j], controllers[i] })
		for _, run := range controllers {
			run(f, t)
		}
		for _, c := range t.components {
			f.checkExcessCPUIsRemoved(c)
			f.checkRequestCoversUsage(c)
		}
	}
}

// injectFaults causes outages of the metrics API and the recommender, and restarts of the scaler, each about daily.
func (f *fleet) injectFaults() {
	if f.oneIn(2 * f.stepsPerDay() / 3) {
		f.metricsDownUntil = f.now.Add(time.Duration(1+f.random.IntN(30)) * time.Minute)
	}
	if f.oneIn(f.stepsPerDay()) {
		f.restartScaler()
	}
	if f.config.Shrinks && f.oneIn(f.stepsPerDay()) {
		f.recommenderDownUntil = f.now.Add(time.Duration(1+f.random.IntN(60)) * time.Minute)
	}
}

func (f *fleet) stepsPerDay() int { return int(24 * time.Hour / f.config.Step) }

// restartScaler drops the scaler's in-memory state and refills its caches.
func (f *fleet) restartScaler() {
	clear(f.queue.admissions)
	for _, t := range f.tenants {
		for _, c := range t.components {
			for _, p := range c.pods {
				p.usage = nil
			}
			c.syncCache(f)
		}
	}
}

// oneIn returns true with probability 1/n.
func (f *fleet) oneIn(n int) bool { return f.random.IntN(max(n, 1)) == 0 }

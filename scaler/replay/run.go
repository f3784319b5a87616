package replay

import (
	"cmp"
	"fmt"
	"maps"
	"strconv"
	"time"

	"github.com/metapilot/metapilot/internal/format/timeutil"
	"github.com/metapilot/metapilot/internal/format/units"
	"github.com/metapilot/metapilot/scaler/estimator"
	"github.com/metapilot/metapilot/scaler/model"
	"github.com/metapilot/metapilot/scaler/plan"
)

// Run is the state of one component's replay.
type Run struct {
	config        Config
	component     Component
	observed      model.Observed // as the cluster-scaler knows it now
	configured    *model.Policy
	policy        model.Policy // a copy of configured, without root-cause analysis
	demand        Demand
	usage         []model.Sample    // of the busiest pod, since its container started
	usageBuffer   [128]model.Sample // backing array of usage, to avoid allocations
	latest        []model.Sample    // the latest sample, which the other pods share
	throttled     []model.Throttle
	peaks         peaks
	reportedKills int // entries of observed.Kills that the recommender has seen
	killCount     int
	crash         crashLoop
	recheck       time.Duration // zero if the last decision needs no recheck
	blockedBy     string        // the guard that blocks a change
	dryRun        model.Decision
	queuedSize    model.Size
	lastKey       decisionKey
	expiry        time.Time // until when the last decision can be reused
	blockedUntil  time.Time // when the guard's block ends; zero if unknown
	nextIdle      model.IdlePeriods
	totals        Totals
}

// crashLoop is the state of the busiest pod's container after an OOM kill.
type crashLoop struct {
	restartAt time.Time // when the kubelet starts it again; zero if it runs
	backOff   time.Duration
	startedAt time.Time // when it last started after a kill
}

// idleNode always has spare CPU, because recorded usage does not show contention.
var idleNode = model.NodeCPU{Used: 1, Allocatable: 1000}

// New starts a replay.
func New(c Component, config Config) *Run {
	c.Replicas, c.Size = max(c.Replicas, 1), c.Size.Pod() // The replica count is fixed.
	r := &Run{config: config, component: c}
	r.observed = model.Observed{
		Now: config.From, Component: c.Name, Quorum: c.Quorum, Replaced: c.Replaced, Resizable: true,
		Replicas: c.Replicas, Size: c.Size, Scale: c.Scale, BySize: c.BySize,
		Pods: make([]model.Pod, c.Replicas), Packed: c.Packed,
	}
	r.observed.Initial = cmp.Or(c.Initial, c.Size)
	if c.Replaced { // For a plain workload, the scaler knows only the initial CPU request.
		r.observed.Initial = model.Size{Requests: model.Amounts{CPU: r.observed.Initial.Requests.CPU}}
	}
	if r.observed.BySize == (model.BySize{}) {
		r.observed.BySize.Unknown = "the cluster size is unknown"
	}
	r.observed.Profile.Unknown = "it has no WorkloadProfile"
	for i := range r.observed.Pods {
		r.observed.Pods[i] = model.Pod{
			Name: c.Name + "-" + strconv.Itoa(i), Node: fmt.Sprint("node-", i),
			Placed: true, Running: true, Ready: true, Throttled: -1, NodeCPU: idleNode,
		}
	}
	r.resize(c.Size)
	r.restartPods()
	return r
}

// Size returns the component's current size.
func (r *Run) Size() model.Size { return r.observed.Size }

// Totals returns the totals so far.
func (r *Run) Totals() Totals {
	t := r.totals
	t.Holds = maps.Clone(t.Holds)
	return t
}

// Decide returns the current plan without applying it.
func (r *Run) Decide() model.Plan {
	r.observe()
	r.observeSchedules()
	return plan.Decide(&r.observed, &r.policy)
}

// Advance replays one step with a constant demand.
func (r *Run) Advance(length time.Duration, demand Demand) Step {
	end, before := r.observed.Now.Add(length), r.totals
	r.demand = demand
	if demand.Asleep {
		r.sleep(end)
	}
	for next := r.firstReconcile(end); r.observed.Now.Before(end); next = r.nextReconcile(end) {
		if r.exceedsMemoryLimit() {
			r.kill()
			r.reconcile()
			next = r.nextReconcile(end)
		}
		r.advanceClock(r.nextEvent(next))
		if r.observed.Now.Equal(end) {
			r.updateProfile()
		}
		r.reconcile()
	}
	return Step{
		At: end, Size: r.observed.Size, Held: r.blockedBy, Would: r.dryRun, Lower: r.queuedSize,
		Kills: r.totals.Kills - before.Kills, Up: r.totals.Up - before.Up, Down: r.totals.Down - before.Down,
		Restarts: r.totals.Restarts - before.Restarts, Regrets: r.totals.Regrets - before.Regrets,
	}
}

// sleep skips to the end of a hibernation, when the component gets new pods.
func (r *Run) sleep(end time.Time) {
	r.totals.Time += end.Sub(r.observed.Now)
	r.observed.Now, r.usage, r.latest, r.throttled = end, nil, nil, nil
	r.observed.Idle.Resume(end)
	r.startContainer()
	r.restartPods()
}

// reconcileInterval is the shortest time between two periodic reconciles.
const reconcileInterval = time.Minute

// firstReconcile returns the end of the step, or the time when usage has been above a threshold for long enough.
func (r *Run) firstReconcile(end time.Time) time.Time {
	p, size := r.config.Policy(r.observed.Now), &r.observed.Size
	cpu, _ := estimator.CPUSource(&r.observed, p)
	delay := time.Duration(0)
	if have := size.Amount(model.CPU); have > 0 && r.demand.CPU*100 > have*cpu.Above {
		delay = cpu.For + reconcileInterval
	}
	if have := size.Amount(model.Memory); have > 0 && r.demand.Memory*100 > have*p.Memory.Above {
		delay = max(delay, p.Memory.For+reconcileInterval)
	}
	if delay == 0 || r.demand.Unknown {
		return end
	}
	return timeutil.Earlier(r.observed.Now.Add(delay), end)
}

// nextReconcile returns when the last decision must be rechecked, or the end of the step.
func (r *Run) nextReconcile(end time.Time) time.Time {
	if r.recheck == 0 {
		return end
	}
	return timeutil.Earlier(r.observed.Now.Add(max(r.recheck, reconcileInterval)), end)
}

// nextEvent returns the next reconcile, or the restart of a killed container if that is earlier.
func (r *Run) nextEvent(next time.Time) time.Time {
	if r.crash.restartAt.IsZero() {
		return next
	}
	return timeutil.Earlier(r.crash.restartAt, next)
}

// exceedsMemoryLimit reports whether the running container needs more memory than its limit.
func (r *Run) exceedsMemoryLimit() bool {
	limit := r.observed.Size.Limits.Memory
	return limit > 0 && r.demand.Memory > limit && r.crash.restartAt.IsZero() && !r.demand.Unknown
}

// The kubelet's restart backoff doubles from 10 seconds to 5 minutes, and is reset after 10 minutes of running. A
// resize also resets it, because the master-operator replaces the crashing pod.
const (
	firstBackOff = 10 * time.Second
	maxBackOff   = 5 * time.Minute
	backOffReset = 10 * time.Minute
)

// maxHistory is the number of OOM kills that a ClusterScaler's status holds. It also bounds the other histories.
const maxHistory = 16

// kill simulates an OOM kill of the busiest pod's container, and schedules its restart.
func (r *Run) kill() {
	pod, now := &r.observed.Pods[0], r.observed.Now
	r.killCount++
	r.observed.Kills = append(r.observed.Kills, model.Kill{Pod: pod.Name, Container: strconv.Itoa(r.killCount), At: now, Limit: r.observed.Size.Limits.Memory})
	if extra := len(r.observed.Kills) - maxHistory; extra > 0 {
		r.observed.Kills, r.reportedKills = append(r.observed.Kills[:0], r.observed.Kills[extra:]...), max(r.reportedKills-extra, 0)
	}
	pod.Running, pod.Ready, pod.Turned = false, false, now // Turned is the last transition of Ready.
	r.usage, r.throttled = r.usage[:0], r.throttled[:0]
	r.crash.backOff = min(2*r.crash.backOff, maxBackOff)
	if r.crash.backOff == 0 || now.Sub(r.crash.startedAt) >= backOffReset {
		r.crash.backOff = firstBackOff
	}
	r.crash.restartAt = now.Add(r.crash.backOff)
	r.totals.Kills++
}

func (r *Run) startContainer() {
	pod := &r.observed.Pods[0]
	r.crash.restartAt, r.crash.startedAt = time.Time{}, r.observed.Now
	pod.Running, pod.Ready, pod.Turned = true, true, r.observed.Now
}

// resize gives all pods a new size at once.
func (r *Run) resize(to model.Size) {
	r.observed.Size = to
	for i := range r.observed.Pods {
		r.observed.Pods[i].Size, r.observed.Pods[i].Actual = to, to
	}
	if !r.crash.restartAt.IsZero() {
		r.crash.restartAt, r.crash.backOff = timeutil.Earlier(r.crash.restartAt, r.observed.Now.Add(firstBackOff)), 0
	}
}

// restartPods updates GOMEMLIMIT, as a rolling restart does.
func (r *Run) restartPods() {
	for i := range r.observed.Pods {
		if r.component.GoMemLimit && r.observed.Size.Limits.Memory > 0 {
			r.observed.Pods[i].GoMemLimit = units.GoMemLimit(r.observed.Size.Limits.Memory)
		}
	}
}

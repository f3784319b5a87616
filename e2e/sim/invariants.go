package sim

import (
	"slices"
	"strings"
	"time"

	"github.com/metapilot/metapilot/internal/format/units"
	"github.com/metapilot/metapilot/scaler/model"
)

// The simulation checks that the scaler keeps these invariants for any load and order of events:
//
//  - Modes, pauses and bounds are respected.
//  - A scale-up needs evidence and lowers nothing. By default, CPU usage is evidence only under contention.
//  - CPU usage raises a size only under a CPU limit or with follow.enabled. Otherwise the pod gets a temporary
//     increase (a boost) that fits its node and ends in one step, a minute after it was last needed.
//  - Under mode.down DryRun, only added CPU is taken back, and not below the declared request.
//  - The memory request covers the usual usage if the node has capacity, and rises within the fleet's budget.
//  - After etcd runs out of memory, the limit of its peer, the API server, grows at most in proportion, and vice versa.
//  - A scale-down keeps the initial memory limit, the headroom for lists and the usual usage, and restarts nothing.
//  - A scale-down is one step, needs complete data, and respects the cooldown and the stabilization window. A quorum's
//     memory limit falls only in a maintenance window.
//  - Scale-downs stay within the budgets of the fleet and the group, and stop after too many rollbacks.
//  - Periodic load causes no scale-up within a day of a scale-down, unless the CPU request follows the recommendation
//    or OOM kills have hidden the peak.
//  - A size that a node refuses is reverted, and not retried at once.
//  - Pods restart once for a larger memory limit, and never while another quorum member is down.
//  - Once the load has settled, each resource grows at most once more, and status and records are rarely written.
//  - Every container that is allowed to grow ends up running.

// groundTruth records what really happened to a component, as opposed to what the scaler has observed. Only the
// invariant checks read it. They return a description of the violation, or "". That is a clause such as "during a
// pause", which checkPlan appends to its description of the decision.
type groundTruth struct {
	kills        []model.Kill // OOM kills of the last hour
	reverted     time.Time    // when a size was last reverted
	refused      model.Size   // the size that was reverted
	revertedTo   model.Size   // the size that it was reverted to
	hour         time.Time    // the hour for which records counts ScalingRecords
	records      int
	lateChanges  int // resizes since the load settled
	reconciles   int
	statusWrites int                          // reconciles that changed the idle periods in the status
	lastScaleUp  time.Time                    // when the last scale-up was applied
	lowered      map[model.Resource]time.Time // when each resource was last scaled down
	busySince    map[model.Resource]time.Time // start of the current period in which a scale-down is not allowed
	lastBusy     map[model.Resource]time.Time // when such a period last exceeded maxObservationGap

	cpuJustified    time.Time // when the CPU request last had a reason to stay
	memoryJustified time.Time // when the memory request last covered the usual usage, or had a reason not to
	limitRaised     time.Time // when the memory limit was last raised
	replaced        time.Time // when a rollout last replaced a pod
	rescued         time.Time // when the memory limit was last raised after a kill or under pressure
}

func (g *groundTruth) countReconcile(wroteStatus bool) {
	g.reconciles++
	if wroteStatus {
		g.statusWrites++
	}
}

func (g *groundTruth) addKill(k model.Kill) {
	for len(g.kills) > 0 && k.At.Sub(g.kills[0].At) > time.Hour {
		g.kills = g.kills[1:]
	}
	g.kills = append(g.kills, k)
}

// maxRecordsPerHour limits ScalingRecords once the load has settled. A few are allowed, because different guards may
// block.
const maxRecordsPerHour = 3

func (g *groundTruth) countRecord(f *fleet, c *component) {
	if hour := f.now.Truncate(time.Hour); hour != g.hour {
		g.hour, g.records = hour, 0
	}
	g.records++
	if f.config.RareRecords && f.now.After(f.convergeBy) && g.records == maxRecordsPerHour+1 {
		f.report.violation("%s %s: more than %d records in a quiet hour", f.timestamp(), c.name, maxRecordsPerHour)
	}
}

func (f *fleet) timestamp() string { return f.now.Format("Jan 2 15:04:05") }

// checkPlan checks a decision before it is applied.
func (f *fleet) checkPlan(c *component, o *model.Observed, p *model.Plan) {
	violation := f.checkAllowed(c, p)
	switch p.Decision {
	case model.Up:
		f.report.Ups++
		violation = join(violation, f.checkScaleUp(c, o, p), f.checkFlapping(c, p))
		f.recordScaleUp(c, p)
	case model.Down:
		f.report.Downs++
		violation = join(violation, f.checkScaleDown(c, p), f.checkBudgets(c), c.checkFloors(p), f.checkDownMode(c, p))
		c.truth.recordLowered(p, f.now)
	case model.Follow: // a lower request that tracks the daily load
		f.report.Follows++
		violation = join(violation, f.checkFollow(c, p), c.checkFloors(p), f.checkDownMode(c, p))
	case model.Revert:
		f.report.Reverts++
		c.truth.reverted, c.truth.refused, c.truth.revertedTo = f.now, p.From, p.To
	case model.Restart:
		f.report.Restarts++
		violation = join(violation, f.checkRestart(c, o))
	default:
		violation = join(violation, "which is not an action")
	}
	if violation != "" {
		f.report.violation("%s %s: %s %+v -> %+v, %s: %s", f.timestamp(), c.name, p.Decision, p.From, p.To, violation, p.Reason)
	}
}

// checkRestart checks that a restart follows a larger memory limit. It may be repeated only after its rollout timed
// out.
func (f *fleet) checkRestart(c *component, o *model.Observed) string {
	outdated := slices.ContainsFunc(c.pods, c.outdated)
	timedOut := f.now.Sub(c.restartedAt) >= rolloutTimeout && (outdated || f.now.Sub(c.truth.replaced) < maxApplyDelay)
	tooLow := func(pod model.Pod) bool { return pod.GoMemLimit < units.GoMemLimit(pod.Size.Limits.Memory) }
	switch {
	case !slices.ContainsFunc(o.Pods, tooLow):
		return "although no GOMEMLIMIT is too low"
	case !c.truth.limitRaised.After(c.restartedAt) && !timedOut:
		return "although the memory limit has not grown since the last restart"
	}
	return ""
}

func (f *fleet) recordScaleUp(c *component, p *model.Plan) {
	c.truth.lastScaleUp = f.now
	if p.To.Limits.Memory > p.From.Limits.Memory {
		c.truth.limitRaised = f.now
	}
	if p.Source == "peer" {
		f.report.Peers++
	}
}

// recordOOMScaleUp records a memory increase after an OOM kill or under pressure. It counts from when its record
// is written, because the peer sees the record even if the scaler crashes before it applies the size.
func (f *fleet) recordOOMScaleUp(c *component, o *model.Observed, p *model.Plan) {
	needed := c.wasKilledAtLimit(o.Size, f.now) || starvedOfMemory(o, &c.policy) || f.justifiesRollback(c, o) && !o.Lowered.At.IsZero()
	if needed && p.Decision == model.Up && p.To.Limits.Memory > p.From.Limits.Memory {
		c.truth.rescued = f.now
	}
}

func join(violations ...string) string {
	return strings.Join(slices.DeleteFunc(violations, func(v string) bool { return v == "" }), ", ")
}

// checkAllowed checks the mode and the pause, and that sizes stop changing after the load has settled.
func (f *fleet) checkAllowed(c *component, p *model.Plan) string {
	switch {
	case c.policy.Up != model.Auto:
		return "although the mode is " + string(c.policy.Up)
	case c.policy.Paused != "" && f.now.Before(c.policy.PausedUntil):
		return "during a pause"
	case p.Decision == model.Restart || p.Decision == model.Down || p.Decision == model.Follow || f.now.Before(f.convergeBy) || f.config.Refusals:
		return ""
	}
	c.truth.lateChanges++
	if c.truth.lateChanges > 2 { // CPU and memory may each grow once more.
		return "although the load has settled long ago"
	}
	return ""
}

// maxApplyDelay is how long before a change its record may be written, if the scaler crashes in between. The scaler's
// cooldowns start with the record.
const maxApplyDelay = 5 * time.Minute

// revertCooldown is how long a refused size must not be retried.
const revertCooldown = time.Hour - maxApplyDelay

func (f *fleet) checkScaleUp(c *component, o *model.Observed, p *model.Plan) string {
	for _, r := range []model.Resource{model.CPU, model.Memory} {
		from, to, maxAllowed := p.From.Amount(r), p.To.Amount(r), c.policy.Max.Of(r)
		switch {
		case f.now.Sub(c.truth.reverted) < revertCooldown && c.truth.repeatsRefused(p, r):
			return "soon after a revert"
		case p.To.Requests.Of(r) < p.From.Requests.Of(r), p.To.Limits.Of(r) < p.From.Limits.Of(r):
			return "which lowers " + string(r)
		case to <= from: // This resource does not grow.
		case maxAllowed > 0 && to > maxAllowed:
			return "beyond the bounds of " + string(r)
		case !f.hasEvidence(c, o, r) && (r != model.Memory || !f.justifiedByPeer(c, to)):
			return "without evidence for " + string(r)
		}
	}
	if raisesRequest(p) {
		return f.checkRequestIncrease(c, o, p)
	}
	return ""
}

// repeatsRefused reports whether the plan requests at least the amount that was refused.
func (g *groundTruth) repeatsRefused(p *model.Plan, r model.Resource) bool {
	refused, requested := g.refused.Requests.Of(r), p.To.Requests.Of(r)
	return refused > g.revertedTo.Requests.Of(r) && requested > p.From.Requests.Of(r) && requested >= refused
}

// justifiedByPeer reports whether the peer ran out of memory recently, and its memory limit has grown by at least the
// factor that the given limit would mean for this component.
func (f *fleet) justifiedByPeer(c *component, limit int64) bool {
	if c.peer == nil || f.now.Sub(c.peer.truth.rescued) > c.policy.RepeatWithin+maxApplyDelay {
		return false
	}
	peerKiB, peerInitialKiB := c.peer.size.Limits.Memory>>10, c.peer.initial.Limits.Memory>>10 // Bytes would overflow.
	return limit <= c.initial.Limits.Memory*peerKiB/peerInitialKiB+roundingSlack
}

// wasKilledAtLimit reports whether a container was killed recently at the limit of a size, or above it.
func (c *component) wasKilledAtLimit(size model.Size, now time.Time) bool {
	return slices.ContainsFunc(c.truth.kills, func(k model.Kill) bool {
		return k.Limit >= size.Limits.Memory && now.Sub(k.At) <= c.policy.RepeatWithin
	})
}

// hasEvidence reports whether a kill, the profile, a rollback or recent usage justifies more of a resource.
func (f *fleet) hasEvidence(c *component, o *model.Observed, r model.Resource) bool {
	if r == model.Memory && (c.wasKilledAtLimit(o.Size, f.now) || starvedOfMemory(o, &c.policy)) {
		return true
	}
	limitForLists := o.Profile.Memory.Target * c.policy.ListRoom / 100 // with headroom for LIST requests
	if r == model.Memory && c.policy.Follow && c.servesLists && limitForLists > o.Size.Limits.Memory {
		return true
	}
	if o.Profile.Of(r).Target > o.Size.Amount(r) || o.Lowered.Reduced(r, o.Size) && f.justifiesRollback(c, o) {
		return true
	}
	return c.anyPodJustifiesGrowth(o, r)
}

func (c *component) anyPodJustifiesGrowth(o *model.Observed, r model.Resource) bool {
	return c.policy.Estimate && slices.ContainsFunc(o.Pods, func(pod model.Pod) bool {
		if r == model.Memory {
			return usageJustifiesGrowth(pod.Usage, o.Size.Limits.Memory, r, &c.policy)
		}
		return o.Size.Limits.CPU > 0 && needsCPU(&pod, o.Size, &c.policy) || c.followsUsage() && lastCPUAbove(pod.Usage, o.Size.Requests.CPU)
	})
}

func lastCPUAbove(usage []model.Sample, cpu int64) bool {
	return len(usage) > 0 && usage[len(usage)-1].CPU > cpu
}

// justifiesRollback reports whether there is any sign that the last scale-down was wrong.
func (f *fleet) justifiesRollback(c *component, o *model.Observed) bool {
	if slices.ContainsFunc(c.truth.kills, func(k model.Kill) bool { return !k.At.Before(o.Lowered.At) }) {
		return true // A container was OOM-killed since that scale-down.
	}
	for i := range o.Pods {
		pod := &o.Pods[i]
		for _, r := range []model.Resource{model.CPU, model.Memory} {
			if !pod.Ready || usageJustifiesGrowth(pod.Usage, o.Size.Amount(r), r, &c.policy) {
				return true
			}
		}
	}
	return false
}

// checkReplacement checks that a rollout does not break a quorum.
func (f *fleet) checkReplacement(c *component, p *pod) {
	f.report.Replaced++
	c.truth.replaced = f.now
	if p.running && p.goMemLimit == units.GoMemLimit(c.size.Limits.Memory) {
		f.report.Needless++ // The pod already had the right GOMEMLIMIT.
	}
	for _, other := range c.pods {
		if c.quorum && p.running && other != p && !other.ready(f.now) {
			f.report.violation("%s %s: %s is replaced while %s is missing", f.timestamp(), c.name, p.name, other.name)
		}
	}
}

// scaleUpsEnabled reports whether scale-ups are applied now.
func (c *component) scaleUpsEnabled(now time.Time) bool {
	return c.policy.Up == model.Auto && (c.policy.Paused == "" || !now.Before(c.policy.PausedUntil))
}

// unrestricted reports whether no mode, pause or bound limits the component's memory.
func (c *component) unrestricted() bool {
	return c.policy.Up == model.Auto && c.policy.Paused == "" && c.policy.Max.Memory == 0
}

// recoveryDeadline is how long a crash loop or an infeasible size may last: three kills with backoff, plus delays.
func (f *fleet) recoveryDeadline() time.Duration { return 10*time.Minute + 10*f.config.Step }

// checkCrashLoop checks that OOM kills end in time, unless the policy or the node may keep the limit from growing.
func (f *fleet) checkCrashLoop(c *component, p *pod) {
	guaranteed := p.size.Requests.Memory == p.size.Limits.Memory
	if !c.unrestricted() || p.node == nil || p.memoryAtKill > p.node.capacity.Memory/10*9 ||
		f.config.Crowded && guaranteed || !c.truth.reverted.IsZero() {
		return
	}
	duration := f.now.Sub(p.crashLoopSince)
	f.report.LongestRow = max(f.report.LongestRow, duration) // the longest crash loop
	if duration > f.recoveryDeadline() {
		f.report.violation("%s %s: %s is being killed for %s, with %+v, stored is %+v", f.timestamp(), c.name, p.name, duration, p.actual, c.size)
	}
}

// checkInfeasible checks that a size which the node refuses is reverted in time.
func (f *fleet) checkInfeasible(c *component, p *pod) {
	if p.pending == "Infeasible" && c.unrestricted() && f.now.Sub(p.infeasibleSince) > f.recoveryDeadline() {
		f.report.violation("%s %s: since %s the node of %s refuses %+v",
			f.timestamp(), c.name, p.infeasibleSince.Format(time.TimeOnly), p.name, p.size)
		p.infeasibleSince = f.now
	}
}

// checkFinalState checks the rate of status writes, and the crash loops that are still going on.
func (f *fleet) checkFinalState() {
	for _, t := range f.tenants {
		for _, c := range t.components {
			if g := &c.truth; g.statusWrites > g.reconciles/2 {
				f.report.violation("%s: its status was written after %d of %d reconciles", c.name, g.statusWrites, g.reconciles)
			}
			for _, p := range c.pods {
				if !p.crashLoopSince.IsZero() {
					f.checkCrashLoop(c, p)
				}
			}
		}
	}
}

package sim

import (
	"slices"
	"time"

	"github.com/metapilot/metapilot/internal/units"
	"github.com/metapilot/metapilot/scaler/model"
)

// The promises, for any load and any order of events:
//
//   - what people forbid is not done, and bounds are not passed;
//   - nothing grows without evidence, and growing lowers nothing; by default, CPU usage is evidence only with contention;
//   - CPU usage raises a size only under a CPU limit or with follow. Otherwise a running pod gets a boost, within what its
//     node lends, which ends in one step a minute after the need;
//   - under mode.down DryRun, added CPU returns, not below the declared request, and nothing else is lowered;
//   - the memory request covers the usual usage where the node has room, and rises within the fleet's budget;
//   - a memory limit grows with that of a rescued peer no further than in proportion;
//   - a scale-down leaves the initial memory limit, the headroom for lists and the usual usage, and causes no restart;
//   - nothing shrinks soon after it grew, on data that is missing, before its stabilization window, or further than a step;
//     the memory limit of a quorum only in a maintenance window;
//   - of the whole fleet and of each group no more is made smaller within a time than is allowed, and nothing where too much was taken back;
//   - what comes again by the day or the week is no reason to grow within a day after a step down: there is no saw-tooth. A CPU request
//     that is left to the recommendation follows it instead;
//   - that nothing changes is hardly ever written;
//   - what a node refuses is taken back, and not tried again at once;
//   - pods are restarted by choice once for a larger memory limit, and never a member of a quorum of which another one is missing;
//   - once the load has settled, so have the sizes, but for one last growth of a resource that is used so much that noise alone brings it above a threshold for
//     long enough; and nothing is told over and over;
//   - in the end everything that may grow runs.

// history is what really happened to a component, as nobody in the world knows it.
type history struct {
	kills    []model.Kill // of the last hour
	reverted time.Time
	refused  model.Size // that was taken back then
	kept     model.Size // in its place
	hour     time.Time  // in which records are counted
	records  int
	late     int // changes of size since the load has settled
	looks    int
	notes    int // of them, after which other spells were written into the status
	grown    time.Time
	lowered  map[model.Resource]time.Time
	needing  map[model.Resource]time.Time // since when it is so
	needed   map[model.Resource]time.Time // when more than the share of the size that may shrink had been needed for some time

	cpuJustified time.Time // when the CPU request last had a reason to stay
	covered      time.Time // when the memory request last covered the usual usage, or had a reason not to
	limitRaised  time.Time
	replaced     time.Time // when a pod was last replaced by choice
	rescued      time.Time // when the memory limit was last raised after a kill or under pressure
}

func (h *history) note(news bool) {
	h.looks++
	if news {
		h.notes++
	}
}

func (h *history) kill(k model.Kill) {
	for len(h.kills) > 0 && k.At.Sub(h.kills[0].At) > time.Hour {
		h.kills = h.kills[1:]
	}
	h.kills = append(h.kills, k)
}

// recordsAnHour is what a component may tell in one hour when nothing changes: each hold that it has once, and hardly more than two in turn.
const recordsAnHour = 3

func (h *history) record(f *fleet, c *component) {
	if hour := f.now.Truncate(time.Hour); hour != h.hour {
		h.hour, h.records = hour, 0
	}
	if h.records++; f.config.Talk && f.now.After(f.quiet) && h.records == recordsAnHour+1 {
		f.report.broken("%s %s: more than %d records in a quiet hour", f.clock(), c.name, recordsAnHour)
	}
}

func (f *fleet) clock() string { return f.now.Format("Jan 2 15:04:05") }

// judge looks at what is about to be done.
func (f *fleet) judge(c *component, o *model.Observed, p *model.Plan) {
	fault := f.forbidden(c, p)
	switch p.Decision {
	case model.Up:
		f.report.Ups++
		fault = join(fault, f.judgeGrowth(c, o, p))
		fault = join(fault, f.judgeTeeth(c, p))
		f.noteGrowth(c, p)
	case model.Down:
		f.report.Downs++
		fault = join(fault, join(f.judgeShrinking(c, p), f.judgeTurn(c)))
		fault = join(fault, c.judgeFloors(p))
		fault = join(fault, f.judgeMode(c, p))
		c.truth.lower(p, f.now)
	case model.Follow:
		f.report.Follows++
		fault = join(fault, join(f.judgeFollowing(c, p), c.judgeFloors(p)))
		fault = join(fault, f.judgeMode(c, p))
	case model.Revert:
		f.report.Reverts++
		c.truth.reverted, c.truth.refused, c.truth.kept = f.now, p.From, p.To
	case model.Restart:
		f.report.Restarts++
		fault = join(fault, f.judgeRestart(c, o))
	default:
		fault = join(fault, "which is nothing to carry out")
	}
	if fault != "" {
		f.report.broken("%s %s: %s %+v -> %+v, %s: %s", f.clock(), c.name, p.Decision, p.From, p.To, fault, p.Reason)
	}
}

// judgeRestart checks that a larger memory limit calls for a restart. Only one that has timed out is repeated.
func (f *fleet) judgeRestart(c *component, o *model.Observed) string {
	outdated := slices.ContainsFunc(c.pods, func(p *pod) bool { return p.created.Before(c.restartedAt) })
	timedOut := f.now.Sub(c.restartedAt) >= rolling && (outdated || f.now.Sub(c.truth.replaced) < recordedEarlier)
	tooLow := func(pod model.Pod) bool { return pod.GoMemLimit < units.GoMemLimit(pod.Size.Limits.Memory) }
	switch {
	case !slices.ContainsFunc(o.Pods, tooLow):
		return "although no GOMEMLIMIT is too low"
	case !c.truth.limitRaised.After(c.restartedAt) && !timedOut:
		return "although the memory limit has not grown since the last restart"
	}
	return ""
}

func (f *fleet) noteGrowth(c *component, p *model.Plan) {
	c.truth.grown = f.now
	if p.To.Limits.Memory > p.From.Limits.Memory {
		c.truth.limitRaised = f.now
	}
	if p.Source == "peer" {
		f.report.Peers++
	}
}

// noteRescue counts a rescue from its record on: the peer sees that even if the scaler crashes before applying it.
func (f *fleet) noteRescue(c *component, o *model.Observed, p *model.Plan) {
	needed := c.killedAt(o.Size, f.now) || starved(o, &c.policy) || f.regrettable(c, o) && !o.Lowered.At.IsZero()
	if needed && p.Decision == model.Up && p.To.Limits.Memory > p.From.Limits.Memory {
		c.truth.rescued = f.now
	}
}

func join(a, b string) string {
	if a == "" || b == "" {
		return a + b
	}
	return a + ", " + b
}

// forbidden is why nothing, or no change of size, may be done now.
func (f *fleet) forbidden(c *component, p *model.Plan) string {
	switch {
	case c.policy.Up != model.Auto:
		return "although the mode is " + string(c.policy.Up)
	case c.policy.Paused != "" && f.now.Before(c.policy.PausedUntil):
		return "during a pause"
	case p.Decision == model.Restart || p.Decision == model.Down || p.Decision == model.Follow || f.now.Before(f.quiet) || f.config.Refusals:
		return ""
	}
	if c.truth.late++; c.truth.late > len([...]model.Resource{model.CPU, model.Memory}) {
		return "although the load has settled long ago"
	}
	return ""
}

// recordedEarlier is by how much a record may precede its change, if the scaler crashes in between. Cooldowns begin
// with the record.
const recordedEarlier = 5 * time.Minute

// leftFor is how long what was refused is not tried again.
const leftFor = time.Hour - recordedEarlier

func (f *fleet) judgeGrowth(c *component, o *model.Observed, p *model.Plan) string {
	for _, r := range []model.Resource{model.CPU, model.Memory} {
		from, to, most := p.From.Steered(r), p.To.Steered(r), c.policy.Max.Of(r)
		switch {
		case f.now.Sub(c.truth.reverted) < leftFor && c.truth.again(p, r):
			return "not long after it was taken back"
		case p.To.Requests.Of(r) < p.From.Requests.Of(r), p.To.Limits.Of(r) < p.From.Limits.Of(r):
			return "which lowers " + string(r)
		case to <= from:
		case most > 0 && to > most:
			return "beyond the bounds of " + string(r)
		case !f.evident(c, o, r) && (r != model.Memory || !f.withPeer(c, to)):
			return "without evidence for " + string(r)
		}
	}
	if raisesRequest(p) {
		return f.judgeRequest(c, o, p)
	}
	return ""
}

// again: what is about to be asked for is what was refused, or more.
func (h *history) again(p *model.Plan, r model.Resource) bool {
	refused, asked := h.refused.Requests.Of(r), p.To.Requests.Of(r)
	return refused > h.kept.Requests.Of(r) && asked > p.From.Requests.Of(r) && asked >= refused
}

// withPeer reports whether the peer was rescued recently, and has grown at least as much as the given limit would.
func (f *fleet) withPeer(c *component, limit int64) bool {
	other := c.peer
	return other != nil && f.now.Sub(other.truth.rescued) <= c.policy.RepeatWithin+recordedEarlier &&
		limit <= c.initial.Limits.Memory*(other.size.Limits.Memory>>10)/(other.initial.Limits.Memory>>10)+1<<20
}

// killedAt reports whether a container was killed recently at the limit of a size, or above it.
func (c *component) killedAt(size model.Size, now time.Time) bool {
	return slices.ContainsFunc(c.truth.kills, func(k model.Kill) bool {
		return k.Limit >= size.Limits.Memory && now.Sub(k.At) <= c.policy.RepeatWithin
	})
}

// evident: there is a kill at the decided limit, or the readings say it.
func (f *fleet) evident(c *component, o *model.Observed, r model.Resource) bool {
	if r == model.Memory && (c.killedAt(o.Size, f.now) || starved(o, &c.policy)) {
		return true
	}
	if r == model.Memory && c.policy.Follow && c.servesLists && o.Profile.Memory.Target*c.policy.ListRoom/100 > o.Size.Limits.Memory {
		return true
	}
	if o.Profile.Of(r).Target > o.Size.Steered(r) || o.Lowered.Took(r, o.Size) && f.regrettable(c, o) {
		return true
	}
	return c.pressed(o, r)
}

// pressed: a pod's readings ask for more.
func (c *component) pressed(o *model.Observed, r model.Resource) bool {
	return c.policy.Estimate && slices.ContainsFunc(o.Pods, func(pod model.Pod) bool {
		if r == model.Memory {
			return pressed(pod.Usage, o.Size.Limits.Memory, r, &c.policy)
		}
		return o.Size.Limits.CPU > 0 && needsCPU(&pod, o.Size, &c.policy) || c.followsUsage() && above(pod.Usage, o.Size.Requests.CPU)
	})
}

// above: a request that follows is to have room for all readings, also the last one.
func above(usage []model.Sample, cpu int64) bool {
	return len(usage) > 0 && usage[len(usage)-1].CPU > cpu
}

// regrettable: there is a sign that the last step down was wrong, of whatever resource.
func (f *fleet) regrettable(c *component, o *model.Observed) bool {
	for _, k := range c.truth.kills {
		if !k.At.Before(o.Lowered.At) {
			return true
		}
	}
	for i := range o.Pods {
		pod := &o.Pods[i]
		for _, r := range []model.Resource{model.CPU, model.Memory} {
			if !pod.Ready || pressed(pod.Usage, o.Size.Steered(r), r, &c.policy) {
				return true
			}
		}
	}
	return false
}

// judgeReplacement looks at a pod that is about to be replaced by choice, while all that is true is known.
func (f *fleet) judgeReplacement(c *component, p *pod) {
	f.report.Replaced++
	c.truth.replaced = f.now
	if p.running && p.goMemLimit == units.GoMemLimit(c.size.Limits.Memory) {
		f.report.Needless++
	}
	for _, other := range c.pods {
		if c.quorum && p.running && other != p && !other.ready(f.now) {
			f.report.broken("%s %s: %s is replaced while %s is missing", f.clock(), c.name, p.name, other.name)
		}
	}
}

// active reports whether scale-ups are applied now.
func (c *component) active(now time.Time) bool {
	return c.policy.Up == model.Auto && (c.policy.Paused == "" || !now.Before(c.policy.PausedUntil))
}

// free: nobody has forbidden or bounded the component's growth.
func (c *component) free() bool {
	return c.policy.Up == model.Auto && c.policy.Paused == "" && c.policy.Max.Memory == 0
}

// patience is how long a container that may grow may be killed again and again, or a refused size may stay: three kills, their back-offs, and
// everybody late by some steps.
func (f *fleet) patience() time.Duration { return 10*time.Minute + 10*f.config.Step }

// judgeRow looks at a container that was killed. One that a node has no room for, or refuses to give it, is nobody's fault.
func (f *fleet) judgeRow(c *component, p *pod) {
	guaranteed := p.size.Requests.Memory == p.size.Limits.Memory
	if !c.free() || p.node == nil || p.hungry > p.node.capacity.Memory/10*9 || f.config.Crowded && guaranteed || !c.truth.reverted.IsZero() {
		return
	}
	row := f.now.Sub(p.row)
	f.report.LongestRow = max(f.report.LongestRow, row)
	if row > f.patience() {
		f.report.broken("%s %s: %s is being killed for %s, with %+v, stored is %+v", f.clock(), c.name, p.name, row, p.actual, c.size)
	}
}

// judgeRefusal looks at a pod whose node refuses its size.
func (f *fleet) judgeRefusal(c *component, p *pod) {
	if p.pending == "Infeasible" && c.free() && f.now.Sub(p.refused) > f.patience() {
		f.report.broken("%s %s: since %s the node of %s refuses %+v", f.clock(), c.name, p.refused.Format(time.TimeOnly), p.name, p.size)
		p.refused = f.now
	}
}

// judgeEnd looks whether everything that may grow runs.
func (f *fleet) judgeEnd() {
	for _, t := range f.tenants {
		for _, c := range t.components {
			if h := &c.truth; h.notes > h.looks/2 {
				f.report.broken("%s: its status was written after %d of %d looks", c.name, h.notes, h.looks)
			}
			for _, p := range c.pods {
				if !p.row.IsZero() {
					f.judgeRow(c, p)
				}
			}
		}
	}
}

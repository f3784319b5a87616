package plan

import (
	"time"

	"github.com/metapilot/metapilot/scaler/cause"
	"github.com/metapilot/metapilot/scaler/estimator"
	"github.com/metapilot/metapilot/scaler/model"
)

// Decide returns the plan for one component. It is idempotent: once the plan is applied, the same inputs cause no
// further change. Drafts, which are tentative changes, are tried in stages, from reverts and scale-ups to scale-downs.
// The first stage that changes anything wins. Within a stage each resource passes the guards separately, so a blocked
// CPU increase does not delay memory.
func Decide(o *model.Observed, p *model.Policy) model.Plan {
	causes := cause.Find(o, p)
	idle := nextIdlePeriods(o, p, causes)
	proposals := propose(o, p, &idle)
	b := builder{obs: o, policy: p, plan: model.Plan{
		From: o.Size, To: o.Size, Wants: o.Size, Debt: RestartReason(o, p), Idle: idle, Proposals: proposals, Causes: causes,
	}}
	scaleDowns := map[model.Decision][]*draft{}
	for _, r := range containerResources {
		if d := scaleDown(o, p, r, proposals); d != nil {
			scaleDowns[d.decision] = append(scaleDowns[d.decision], d)
		}
	}
	for _, stage := range [...][]*draft{
		{revert(o, p, causes, proposals)},
		{restore(o)},
		{override(o, model.Memory), override(o, model.CPU)},
		{scaleUp(o, p, model.Memory, proposals), scaleUp(o, p, model.CPU, proposals),
			scaleUp(o, p, model.MemoryRequest, proposals), scaleUp(o, p, model.Replicas, proposals)},
		{restart(b.plan.Debt)}, // Debt is the reason for a restart, if any.
		{endStoredBoost(o)},
		{returnAddedCPU(o, p, proposals)},
		scaleDowns[model.Down],
		{scaleDown(o, p, model.Replicas, proposals)},
		scaleDowns[model.Follow], // requests that track the daily load
	} {
		for _, d := range stage {
			b.add(d)
		}
		if b.plan.Decision != model.NoChange || b.plan.ReturnsCPU { // Dry runs must not replace a queued CPU decrease.
			break
		}
	}
	b.summarizeDrafts()
	return b.plan
}

// nextIdlePeriods updates for how long each resource has been oversized.
func nextIdlePeriods(o *model.Observed, p *model.Policy, causes []model.Cause) model.IdlePeriods {
	var periods model.IdlePeriods
	for _, r := range containerResources {
		*periods.Of(r) = estimator.NextIdle(o, p, r)
	}
	if o.Size.Replicas > 0 {
		estimator.TrackReplicas(o, p, causes, &periods)
	}
	return periods
}

// containerResources are the resources of one container; resources adds the replica count.
var (
	containerResources = [...]model.Resource{model.Memory, model.MemoryRequest, model.CPU}
	resources          = [...]model.Resource{model.Memory, model.MemoryRequest, model.CPU, model.Replicas}
)

// builder combines drafts into a plan.
type builder struct {
	plan              model.Plan
	obs               *model.Observed
	policy            *model.Policy
	accepted, blocked *draft                    // the drafts from which the plan takes its Source and Signal
	downMessages      map[model.Resource]string // the result of each drafted scale-down
}

// add runs a draft through the guards and merges the result into the plan. It ignores nil.
func (b *builder) add(d *draft) {
	if d == nil || b.superfluous(d) {
		return
	}
	d.obs, d.policy, d.causes, d.base = b.obs, b.policy, b.plan.Causes, b.plan.To
	wants := d.applyTo(b.plan.Wants) // Wants is the size that would result if no guard blocked anything.
	b.plan.Verdicts = d.runGuards(b.plan.Verdicts)
	verdict := &b.plan.Verdicts[len(b.plan.Verdicts)-1]
	b.noteBlockedEmergency(d, verdict)
	if d.isScaleDown() {
		b.noteScaleDown(d, verdict)
		if step := d.applyTo(b.plan.Wants); step != b.plan.Wants {
			wants = step // report only the next step of a scale-down
		}
	}
	if verdict.Guard == toleranceGuard { // the size is close enough, so nothing is blocked
		return
	}
	if verdict.Held { // A guard blocks the draft.
		if b.plan.Held == nil {
			b.plan.Held, b.blocked = verdict, d
		}
		b.plan.Wants = wants
		return
	}
	if b.accepted == nil || d.urgent {
		b.accepted = d
	}
	b.plan.To, b.plan.Wants = d.applyTo(b.plan.To), d.applyTo(b.plan.Wants)
	b.plan.Decision, b.plan.Reason = d.decision, joinMessages(b.plan.Reason, d.reason)
	b.plan.DryRun = d.mode() == model.DryRun
}

// superfluous reports whether the earlier drafts leave no need for this one.
func (b *builder) superfluous(d *draft) bool {
	switch {
	case d.isScaleDown(): // one scale-down per resource, and shrink API servers before removing one
		return b.downMessages[d.resource] != "" || d.resource == model.Replicas && b.plan.Lower != (model.Size{})
	case d.resource == model.MemoryRequest: // already raised with the limit, or not worth replacing pods for
		return d.value <= b.plan.To.Requests.Memory || b.obs.Replaced && !d.urgent && b.accepted == nil
	}
	return false
}

// summarizeDrafts fills in the fields that depend on all drafts.
func (b *builder) summarizeDrafts() {
	p := &b.plan
	p.Smaller = b.scaleDownSummary() // Smaller is the status message about scale-downs.
	if p.Held != nil {               // Held is the first verdict that blocked a draft, and Says its message.
		p.Recheck, p.Source, p.Signal = recheckAfter(b.obs.Now, p.Held.Until), b.blocked.source, b.blocked.signal
	}
	if b.accepted != nil {
		p.Source, p.Signal = b.accepted.source, b.accepted.signal
	}
	switch {
	case p.Decision != model.NoChange: // A draft was accepted, and has set the decision and the reason.
	case p.Held != nil:
		p.Decision, p.Reason = model.Hold, p.Held.Says
	default:
		p.Reason = "no resize is needed"
		return
	}
	p.News = (p.Decision != model.Hold || !b.blockIsRoutine()) && needsRecord(b.obs, p) // whether to write a record
}

// blockIsRoutine reports whether the blocked change is not worth a record: a scale-down, or a non-urgent increase that
// waits for the fleet's budget.
func (b *builder) blockIsRoutine() bool {
	d := b.blocked
	return d.isScaleDown() || (d.onlyForMinReplicas() || d.isRoutineRequestIncrease()) && b.plan.Held.Guard == fleetBudgetGuard
}

// propose collects the proposals of all estimators, of a rollback, and of manual overrides.
func propose(o *model.Observed, p *model.Policy, periods *model.IdlePeriods) []model.Proposal {
	all := make([]model.Proposal, 0, len(estimator.All)+1)
	for _, e := range estimator.All {
		proposal := e.Propose(o, p)
		proposal.Estimator = e.Name
		all = append(all, proposal)
	}
	if o.Size.Replicas > 0 {
		proposal := estimator.Replicas(o, p, periods, all)
		proposal.Estimator = string(model.Replicas)
		all = append(all, proposal)
	}
	all = append(all, estimator.Rollback(o, p, periods)...)
	return append(append(all, proposeLimitBeforeReset(o, all)...), overrideFloors(o)...)
}

// Sizes are rounded up to these units.
const (
	memoryUnit = 1 << 20 // bytes
	cpuUnit    = 10      // millicores
)

func roundUp(r model.Resource, amount int64) int64 {
	unit := unitOf(r)
	return (amount + unit - 1) / unit * unit
}

func unitOf(r model.Resource) int64 {
	switch r {
	case model.CPU:
		return cpuUnit
	case model.Replicas:
		return 1
	case model.Memory, model.MemoryRequest: // handled below
	}
	return memoryUnit
}

func recheckAfter(now, then time.Time) time.Duration {
	if then.IsZero() {
		return 0
	}
	return max(then.Sub(now), time.Second)
}

func roundDown(r model.Resource, amount int64) int64 { return amount / unitOf(r) * unitOf(r) }

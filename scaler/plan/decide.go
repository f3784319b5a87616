package plan

import (
	"strings"
	"time"

	"github.com/metapilot/metapilot/scaler/cause"
	"github.com/metapilot/metapilot/scaler/estimator"
	"github.com/metapilot/metapilot/scaler/model"
)

// Decide says what to do about a component's size. The result of carrying it out, observed, is left as it is: deciding again stays.
//
// Each resource is decided by itself, so that what holds one keeps nobody from helping with the other. What is held is told, also when something
// else is done. What is missing comes first, then what is due, and last what is too much: nothing shrinks while anything else is done.
func Decide(o *model.Observed, p *model.Policy) model.Plan {
	causes := cause.Find(o, p)
	spells := idle(o, p, causes)
	all := propose(o, p, &spells)
	c := conclusion{plan: model.Plan{From: o.Size, To: o.Size, Wants: o.Size, Debt: Debt(o, p), Idle: spells, Proposals: all, Causes: causes}, o: o, p: p}
	less := map[model.Decision][]*draft{}
	for _, r := range containerResources {
		if d := shrink(o, p, r, all); d != nil {
			less[d.decision] = append(less[d.decision], d)
		}
	}
	for _, drafts := range [...][]*draft{
		{wayBack(o, p, causes, all)},
		{restore(o)},
		{override(o, model.Memory), override(o, model.CPU)},
		{grow(o, p, model.Memory, all), grow(o, p, model.CPU, all), grow(o, p, model.MemoryRequest, all), grow(o, p, model.Replicas, all)},
		{restart(c.plan.Debt)},
		{endStoredBoost(o)},
		{giveBack(o, p, all)},
		less[model.Down],
		{shrink(o, p, model.Replicas, all)},
		less[model.Follow],
	} {
		for _, d := range drafts {
			c.take(d)
		}
		if c.plan.Decision != model.Stay || c.plan.ReturnsCPU { // a dry run must not take its place in the queue
			break
		}
	}
	c.end()
	return c.plan
}

// idle is for how long each resource has been too large, and for how long there have been too many API servers, or too few.
func idle(o *model.Observed, p *model.Policy, causes []model.Cause) model.IdlePeriods {
	var s model.IdlePeriods
	for _, r := range containerResources {
		*s.Of(r) = estimator.NextIdle(o, p, r)
	}
	if o.Size.Replicas > 0 {
		estimator.TrackReplicas(o, p, causes, &s)
	}
	return s
}

// The resources of a container, and all that a decision can change.
var (
	containerResources = [...]model.Resource{model.Memory, model.MemoryRequest, model.CPU}
	resources          = [...]model.Resource{model.Memory, model.MemoryRequest, model.CPU, model.Replicas}
)

// conclusion gathers what drafts come to.
type conclusion struct {
	plan       model.Plan
	o          *model.Observed
	p          *model.Policy
	done, held *draft                    // the first of each, or the one that is urgent
	less       map[model.Resource]string // what became of each step down
}

// take asks the guards about a draft, if there is one.
func (c *conclusion) take(d *draft) {
	if d == nil || c.superfluous(d) {
		return
	}
	d.o, d.p, d.causes, d.on = c.o, c.p, c.plan.Causes, c.plan.To
	wants := d.size(c.plan.Wants)
	c.plan.Verdicts = d.pass(c.plan.Verdicts)
	last := &c.plan.Verdicts[len(c.plan.Verdicts)-1]
	c.noteStalled(d, last)
	if d.lowers() {
		c.lessens(d, last)
		if step := d.size(c.plan.Wants); step != c.plan.Wants {
			wants = step // nobody wants more of it at once
		}
	}
	if last.Guard == tolerance { // the size is close enough, so nothing is blocked
		return
	}
	if last.Held {
		if c.plan.Held == nil {
			c.plan.Held, c.held = last, d
		}
		c.plan.Wants = wants
		return
	}
	if c.done == nil || d.urgent {
		c.done = d
	}
	c.plan.To, c.plan.Wants = d.size(c.plan.To), d.size(c.plan.Wants)
	c.plan.Decision, c.plan.Reason = d.decision, joined(c.plan.Reason, d.reason)
	c.plan.DryRun = d.mode() == model.DryRun
}

// superfluous reports whether the earlier drafts leave no need for this one.
func (c *conclusion) superfluous(d *draft) bool {
	switch {
	case d.lowers(): // each resource once; and smaller API servers come before fewer
		return c.less[d.resource] != "" || d.resource == model.Replicas && c.plan.Lower != (model.Size{})
	case d.resource == model.MemoryRequest: // a larger limit has brought it, or it would be the only reason to replace pods
		return d.value <= c.plan.To.Requests.Memory || c.o.Replaced && !d.urgent && c.done == nil
	}
	return false
}

// end says what it comes to when nothing is to be done, and whether that is news.
func (c *conclusion) end() {
	p := &c.plan
	p.Smaller = c.smaller()
	if p.Held != nil {
		p.Recheck, p.Source, p.Signal = until(c.o.Now, p.Held.Until), c.held.source, c.held.signal
	}
	if c.done != nil {
		p.Source, p.Signal = c.done.source, c.done.signal
	}
	switch {
	case p.Decision != model.Stay:
	case p.Held != nil:
		p.Decision, p.Reason = model.Hold, p.Held.Says
	default:
		p.Reason = "no resize is needed"
		return
	}
	p.News = (p.Decision != model.Hold || !c.queued()) && news(c.o, p)
}

// queued: what is held waits for its turn among many, and nobody waits for it: less, a memory request, or an API server that nothing calls for.
func (c *conclusion) queued() bool {
	return c.held.lowers() || (c.held.alone() || c.held.raisesRequest()) && c.plan.Held.Guard == fleetBudget
}

func propose(o *model.Observed, p *model.Policy, now *model.IdlePeriods) []model.Proposal {
	all := make([]model.Proposal, 0, len(estimator.All)+1)
	for _, e := range estimator.All {
		proposal := e.Propose(o, p)
		proposal.Estimator = e.Name
		all = append(all, proposal)
	}
	if o.Size.Replicas > 0 {
		proposal := estimator.Replicas(o, p, now, all)
		proposal.Estimator = string(model.Replicas)
		all = append(all, proposal)
	}
	all = append(all, estimator.Rollback(o, p, now)...)
	return append(append(all, regrow(o, all)...), floors(o)...)
}

// Sizes are rounded up to what people read and schedulers like.
const (
	memoryGrain = 1 << 20 // bytes
	cpuGrain    = 10      // thousandths of a core
)

func round(r model.Resource, amount int64) int64 {
	g := grain(r)
	return (amount + g - 1) / g * g
}

func grain(r model.Resource) int64 {
	switch r {
	case model.CPU:
		return cpuGrain
	case model.Replicas:
		return 1
	case model.Memory, model.MemoryRequest:
	}
	return memoryGrain
}

// joined is both, and each once.
func joined(a, b string) string {
	switch {
	case strings.HasPrefix(b, a):
		return b
	case strings.HasPrefix(a, b):
		return a
	}
	return a + "; " + b
}

func until(now, then time.Time) time.Duration {
	if then.IsZero() {
		return 0
	}
	return max(then.Sub(now), time.Second)
}

// Explain is the decision in one line.
func Explain(p *model.Plan) string {
	if p.Decision == model.Stay || p.Decision == model.Restart {
		return p.Reason
	}
	next := p.To
	if p.Decision == model.Hold {
		next = p.Wants
	}
	var b strings.Builder
	for _, r := range resources {
		withLimit := r == model.MemoryRequest && p.Decision != model.Down && p.From.Limits.Memory != next.Limits.Memory
		if from, to := p.From.Amount(r), next.Amount(r); from != to && !withLimit {
			b.WriteString(amountName(r, p.From) + " " + model.Short(r, from) + " -> " + model.Short(r, to) + ": ")
		}
	}
	return b.String() + p.Reason
}

// amountName tells a request from a limit.
func amountName(r model.Resource, size model.Size) string {
	switch {
	case r == model.Replicas:
		return "replicas"
	case r == model.CPU:
		return "cpu request"
	case r == model.Memory && size.Limits.Memory > 0:
		return "memory limit"
	}
	return "memory request"
}

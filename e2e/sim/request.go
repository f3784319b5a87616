package sim

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/metapilot/metapilot/scaler/model"
)

// raisesRequest reports whether the memory request grows without its limit, which the fleet's budget paces.
func raisesRequest(p *model.Plan) bool {
	return p.Decision == model.Up && !p.DryRun && p.From.Limits.Memory == p.To.Limits.Memory &&
		p.From.Requests.Memory < p.To.Requests.Memory
}

// requestsWait is why the fleet's budget allows no larger memory request now; empty if it does.
func (f *fleet) requestsWait() string {
	if _, spent := f.queue.policy.Fleet.Requests.Spent(f.queue.raisedRequests, f.now); spent {
		return "the fleet has used its budget of larger memory requests"
	}
	return ""
}

// judgeRequest checks a memory request that grows without its limit.
func (f *fleet) judgeRequest(c *component, o *model.Observed, p *model.Plan) string {
	f.report.Requests++
	if o.Lowered.Took(model.MemoryRequest, o.Size) && p.To.Requests.Memory <= o.Lowered.From.Requests.Memory && f.regrettable(c, o) {
		return ""
	}
	need := usual(&o.Profile.Memory)*110/100 + 1<<20
	switch {
	case f.evident(c, o, model.Memory): // a bound or a node has held the limit
	case need <= p.From.Requests.Memory:
		return "although the memory request covers the usual usage"
	case p.To.Requests.Memory > need*(100+c.policy.Tolerance)/100+1<<20:
		return "far above the usual usage of memory"
	case o.RequestsWait != "":
		return "beyond the fleet's budget for memory requests"
	}
	return ""
}

// watchRequest checks that the memory request covers the usual usage that the profile has published, as far as the limit
// allows, unless something that may delay it has happened recently.
func (f *fleet) watchRequest(c *component) {
	known, request := &c.told.Profile, c.size.Requests.Memory
	need := min(usual(&known.Memory), c.size.Limits.Memory*95/100)
	missing := min(need*120/100, c.size.Limits.Memory) - request // with margin and tolerance
	blocks := func(p *pod) bool {
		return !p.ready(f.now) || p.actual != c.size || p.node.allocatable.Memory-p.node.requested.Memory < missing*int64(len(c.pods))
	}
	established := f.now.Sub(known.Memory.Since) > time.Hour && f.now.Sub(known.LastSample) < forgotten
	if request >= need || !established || !c.active(f.now) || f.now.Sub(c.truth.reverted) < time.Hour ||
		slices.ContainsFunc(c.pods, blocks) || f.requestsWait() != "" {
		c.truth.covered = f.now
		return
	}
	if f.now.Sub(c.truth.covered) > f.overdue()+c.policy.UpCooldown {
		f.report.broken("%s %s: the memory request of %dMi has been below the usual usage of %dMi since %s",
			f.clock(), c.name, request>>20, need>>20, c.truth.covered.Format(time.TimeOnly))
		c.truth.covered = f.now
	}
}

// judgeFloors checks what a step to a smaller size leaves of memory.
func (c *component) judgeFloors(p *model.Plan) string {
	known, from, to := &c.told.Profile.Memory, p.From, p.To
	listRoom := max(known.Target, known.Peak) * c.policy.ListRoom / 100
	switch {
	case to.Limits.Memory < min(from.Limits.Memory, c.initial.Limits.Memory):
		return fmt.Sprintf("below the initial memory limit of %dMi", c.initial.Limits.Memory>>20)
	case c.servesLists && from.Requests.Memory < from.Limits.Memory && to.Limits.Memory < min(from.Limits.Memory, listRoom):
		return "below the headroom for lists"
	case to.Requests.Memory < min(from.Requests.Memory, usual(known)):
		return "below the usual usage of memory"
	}
	return ""
}

// usual is the memory usage that a request has to cover.
func usual(known *model.Recommendation) int64 { return cmp.Or(known.Usual, known.Peak) }

// judgeMode checks that without mode.down Auto, only added CPU is taken.
func (f *fleet) judgeMode(c *component, p *model.Plan) string {
	switch cpu := p.To.Requests.CPU; {
	case c.policy.Down == model.Auto:
	case c.policy.Down == model.DryRun && cpu >= c.initial.Requests.CPU && p.To == p.From.With(model.CPU, cpu, 0):
		f.report.Returns++
	default:
		return "although mode.down is " + string(c.policy.Down)
	}
	return ""
}

// watchAddedCPU checks that a request far above both the declared and the recommended one falls, or joins the queue.
func (f *fleet) watchAddedCPU(c *component) {
	known, request := &c.told.Profile, c.size.Requests.CPU
	busy := func(p *pod) bool { return !p.ready(f.now) || p.demand*3 > request*2 }
	added := request > c.initial.Requests.CPU && request*2 > (known.CPU.Needs()+10)*3 && c.leftToRecommendation(model.CPU)
	if !added || !c.active(f.now) || c.waits != nil || f.now.Equal(c.resized) || slices.ContainsFunc(c.pods, busy) ||
		known.Thin(model.CPU, f.now, c.policy.History) != "" || f.now.Sub(known.LastSample) > overlooked/2 {
		c.truth.cpuJustified = f.now
	}
	if f.now.Sub(c.truth.cpuJustified) > c.policy.DownCooldown+c.policy.CPUWindow+f.overdue() {
		f.report.broken("%s %s: the CPU request stays at %dm, although %dm are declared and %dm recommended",
			f.clock(), c.name, request, c.initial.Requests.CPU, known.CPU.Target)
		c.truth.cpuJustified = f.now
	}
}

package sim

import (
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
	peak := o.Profile.Memory.Peak
	for i := range o.Pods {
		for _, s := range o.Pods[i].Usage {
			peak = max(peak, s.Memory)
		}
	}
	need := peak*105/100 + 1<<20
	switch {
	case f.evident(c, o, model.Memory): // a bound or a node has held the limit
	case need <= p.From.Requests.Memory:
		return "although the memory request covers the peak"
	case p.To.Requests.Memory > need*(100+c.policy.Tolerance)/100+1<<20:
		return "far above the peak of memory"
	case o.RequestsWait != "":
		return "beyond the fleet's budget for memory requests"
	}
	return ""
}

// watchRequest checks that the memory request covers the peak that the profile has published, as far as the limit
// allows, unless something that may delay it has happened recently.
func (f *fleet) watchRequest(c *component) {
	known, request := &c.told.Profile, c.size.Requests.Memory
	peak := min(known.Memory.Peak, c.size.Limits.Memory-1<<20)
	missing := min(peak*120/100, c.size.Limits.Memory) - request // with margin and tolerance
	blocks := func(p *pod) bool {
		return !p.ready(f.now) || p.actual != c.size || p.node.allocatable.Memory-p.node.requested.Memory < missing*int64(len(c.pods))
	}
	established := f.now.Sub(known.Memory.Since) > time.Hour && f.now.Sub(known.LastSample) < forgotten
	if request >= peak || !established || !c.active(f.now) || f.now.Sub(c.truth.reverted) < time.Hour ||
		slices.ContainsFunc(c.pods, blocks) || f.requestsWait() != "" {
		c.truth.covered = f.now
		return
	}
	if f.now.Sub(c.truth.covered) > f.overdue()+c.policy.UpCooldown {
		f.report.broken("%s %s: the memory request of %dMi has been below the peak of %dMi since %s",
			f.clock(), c.name, request>>20, peak>>20, c.truth.covered.Format(time.TimeOnly))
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
	case to.Requests.Memory < min(from.Requests.Memory, known.Peak):
		return "below the week's peak of memory"
	}
	return ""
}

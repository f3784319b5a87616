package sim

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/metapilot/metapilot/scaler/model"
)

const roundingSlack = 1 << 20 // 1Mi, by which the scaler may round memory up

// raisesRequest reports whether a plan raises the memory request but not the limit. A fleet budget rate-limits such
// plans.
func raisesRequest(p *model.Plan) bool {
	return p.Decision == model.Up && !p.DryRun && p.From.Limits.Memory == p.To.Limits.Memory &&
		p.From.Requests.Memory < p.To.Requests.Memory
}

// requestIncreaseBlocker returns why the fleet's budget allows no larger memory request now, or "".
func (f *fleet) requestIncreaseBlocker() string {
	if _, spent := f.queue.policy.Fleet.Requests.Spent(f.queue.raisedRequests, f.now); spent {
		return "the fleet has used its budget of larger memory requests"
	}
	return ""
}

// checkRequestIncrease returns why the scaler must not raise the memory request without its limit, or "" if it may.
func (f *fleet) checkRequestIncrease(c *component, o *model.Observed, p *model.Plan) string {
	f.report.Requests++
	// A justified rollback of the last scale-down (Lowered) may restore the earlier request.
	if o.Lowered.Reduced(model.MemoryRequest, o.Size) && p.To.Requests.Memory <= o.Lowered.From.Requests.Memory && f.justifiesRollback(c, o) {
		return ""
	}
	need := usualMemory(&o.Profile.Memory)*110/100 + roundingSlack // with a margin of 10%
	switch {
	case f.hasEvidence(c, o, model.Memory): // A bound or the node has kept the limit from growing too.
	case need <= p.From.Requests.Memory:
		return "although the memory request covers the usual usage"
	case p.To.Requests.Memory > need*(100+c.policy.Tolerance)/100+roundingSlack:
		return "far above the usual usage of memory"
	case o.RequestsWait != "":
		return "beyond the fleet's budget for memory requests"
	}
	return ""
}

// checkRequestCoversUsage checks that the memory request covers the usual usage in the profile, as far as the limit
// allows. It tolerates a delay after anything that can block the increase, such as an unready pod or a full node.
func (f *fleet) checkRequestCoversUsage(c *component) {
	profile, request := &c.status.Profile, c.size.Requests.Memory
	need := min(usualMemory(&profile.Memory), c.size.Limits.Memory*95/100)
	increase := min(need*120/100, c.size.Limits.Memory) - request // with margin and tolerance
	blocksIncrease := func(p *pod) bool {
		return !p.ready(f.now) || p.actual != c.size || p.node.allocatable.Memory-p.node.requested.Memory < increase*int64(len(c.pods))
	}
	profileUsable := f.now.Sub(profile.Memory.Since) > time.Hour && f.now.Sub(profile.LastSample) < maxProfileAge
	if request >= need || !profileUsable || !c.scaleUpsEnabled(f.now) || f.now.Sub(c.truth.reverted) < time.Hour ||
		slices.ContainsFunc(c.pods, blocksIncrease) || f.requestIncreaseBlocker() != "" {
		c.truth.memoryJustified = f.now
		return
	}
	if f.now.Sub(c.truth.memoryJustified) > f.maxLag()+c.policy.UpCooldown {
		f.report.violation("%s %s: the memory request of %dMi has been below the usual usage of %dMi since %s",
			f.timestamp(), c.name, request>>20, need>>20, c.truth.memoryJustified.Format(time.TimeOnly))
		c.truth.memoryJustified = f.now
	}
}

// checkFloors checks that a smaller size does not fall below any of the minimums for memory.
func (c *component) checkFloors(p *model.Plan) string {
	profile, from, to := &c.status.Profile.Memory, p.From, p.To
	limitForLists := max(profile.Target, profile.Peak) * c.policy.ListRoom / 100
	switch {
	case to.Limits.Memory < min(from.Limits.Memory, c.initial.Limits.Memory):
		return fmt.Sprintf("below the initial memory limit of %dMi", c.initial.Limits.Memory>>20)
	case c.servesLists && from.Requests.Memory < from.Limits.Memory && to.Limits.Memory < min(from.Limits.Memory, limitForLists):
		return "below the headroom for lists"
	case to.Requests.Memory < min(from.Requests.Memory, usualMemory(profile)):
		return "below the usual usage of memory"
	}
	return ""
}

// usualMemory returns the memory usage that a request has to cover.
func usualMemory(profile *model.Recommendation) int64 { return cmp.Or(profile.Usual, profile.Peak) }

// checkDownMode checks that unless mode.down is Auto, a scale-down only removes CPU above the declared request.
func (f *fleet) checkDownMode(c *component, p *model.Plan) string {
	switch cpu := p.To.Requests.CPU; {
	case c.policy.Down == model.Auto: // Any scale-down is allowed.
	case c.policy.Down == model.DryRun && cpu >= c.initial.Requests.CPU && p.To == p.From.With(model.CPU, cpu, 0):
		f.report.Returns++ // Even in DryRun, the scaler takes back CPU that it added.
	default:
		return "although mode.down is " + string(c.policy.Down)
	}
	return ""
}

// checkExcessCPUIsRemoved checks that a CPU request above the declared one, and over 1.5 times the recommended one, is
// lowered in time or queued for a scale-down. A pod that is unready or wants over 2/3 of the request resets the timer.
func (f *fleet) checkExcessCPUIsRemoved(c *component) {
	profile, request := &c.status.Profile, c.size.Requests.CPU
	busy := func(p *pod) bool { return !p.ready(f.now) || p.demand*3 > request*2 }
	excessive := request > c.initial.Requests.CPU && request*2 > (profile.CPU.UpperEstimate()+10)*3 && c.usesRecommendedCPU(model.CPU)
	if !excessive || !c.scaleUpsEnabled(f.now) || c.queued != nil || f.now.Equal(c.resized) || slices.ContainsFunc(c.pods, busy) ||
		profile.HistoryProblem(model.CPU, f.now, c.policy.History) != "" || f.now.Sub(profile.LastSample) > maxObservationGap/2 {
		c.truth.cpuJustified = f.now
	}
	if f.now.Sub(c.truth.cpuJustified) > c.policy.DownCooldown+c.policy.CPUWindow+f.maxLag() {
		f.report.violation("%s %s: the CPU request stays at %dm, although %dm are declared and %dm recommended",
			f.timestamp(), c.name, request, c.initial.Requests.CPU, profile.CPU.Target)
		c.truth.cpuJustified = f.now
	}
}

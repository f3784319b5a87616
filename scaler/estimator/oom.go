package estimator

import (
	"fmt"
	"slices"
	"time"

	"github.com/metapilot/metapilot/scaler/model"
)

// OOM proposes a multiple of the limit at which a container was killed. The factor grows with each limit that proves
// too low within estimators.oom.repeatWithin, so that a large need is reached after few kills.
//
// Kills below the desired limit are ignored, so that the same kill never causes two scale-ups.
func OOM(o *model.Observed, p *model.Policy) model.Proposal {
	kills := limitKills(o, p)
	switch {
	case len(kills) == 0 && !p.OOM:
		return abstain(model.Memory, disabled("sources.oom"))
	case p.OOM && o.Size.Limits.Memory == 0 && len(o.Kills) > 0:
		return oomWithoutLimit(o, p)
	case killedByNode(o) && lastKillAt(kills, o.Size.Limits.Memory) < 0:
		return abstain(model.Memory, "the node ran out of memory, so a larger limit would not help")
	case len(kills) == 0:
		return abstain(model.Memory, "no OOM kill was observed")
	}
	limit := o.Size.Limits.Memory
	if limit == 0 {
		return abstain(model.Memory, "the container has no memory limit to raise")
	}
	index := lastKillAt(kills, limit)
	if index < 0 {
		return abstain(model.Memory, "no OOM kill at the current limit")
	}
	last := kills[index]
	if o.Now.Sub(last.At) > p.RepeatWithin {
		return abstain(model.Memory, "the last OOM kill is older than estimators.oom.repeatWithin")
	}
	base := max(last.Limit, peak(o.Pods, model.Memory)) // the memory that is proven to be needed
	level := escalations(kills[:index+1], p.RepeatWithin)
	factor := p.Factors[min(level, len(p.Factors))-1]
	return model.Proposal{
		Resource: model.Memory, Value: base / 100 * factor, Proven: base, Urgent: true,
		Source: sourceOf(&last), Signal: last.At, Pod: last.Pod,
		Says: fmt.Sprintf("%s %s (escalation step %d): scaling to %d%% of %s",
			last.Pod, last.Describe(), level, factor, model.FormatAmount(model.Memory, base)),
	}
}

// oomWithoutLimit raises the request of an OOM-killed container that has no limit. When a node runs out of memory, the
// kernel first kills the containers that exceed their request most. The factor does not grow with repeated kills,
// because a request reserves memory on the node.
func oomWithoutLimit(o *model.Observed, p *model.Policy) model.Proposal {
	for _, k := range slices.Backward(o.Kills) {
		handled := k.Request < o.Size.Requests.Memory || model.IsRescue(o.LastChange().Source) && k.At.Before(o.LastChange().At)
		if handled || k.Limit > 0 || k.Cause == model.Evicted || o.Now.Sub(k.At) > p.RepeatWithin {
			continue
		}
		base := max(k.Request, k.Used, peak(o.Pods, model.Memory), o.Profile.Memory.Target, model.MinAmounts.Memory)
		return model.Proposal{
			Resource: model.Memory, Value: base / 100 * p.Factors[0], Proven: base, Urgent: true,
			Source: model.OOMSource, Signal: k.At, Pod: k.Pod,
			Says: fmt.Sprintf("%s %s: raising the request to %d%% of %s", k.Pod, k.Describe(), p.Factors[0], model.FormatAmount(model.Memory, base)),
		}
	}
	return abstain(model.Memory, "the container has no memory limit, and no recent OOM kill at its current request")
}

// lastKillAt returns the index of the last kill at or above a limit, or -1.
func lastKillAt(kills []model.Kill, limit int64) int {
	for i := len(kills) - 1; i >= 0; i-- {
		if kills[i].Limit >= limit {
			return i
		}
	}
	return -1
}

// escalations counts the different limits in the latest series of OOM kills. A gap longer than within ends a series.
func escalations(kills []model.Kill, within time.Duration) int {
	last := kills[len(kills)-1]
	level, limit, next := 1, last.Limit, last.At
	for i := len(kills) - 2; i >= 0; i-- {
		switch k := kills[i]; {
		case k.Limit == limit && next.Sub(k.At) <= within:
			next = k.At
		case k.Limit < limit && next.Sub(k.At) <= within:
			level, limit, next = level+1, k.Limit, k.At
		}
	}
	return level
}

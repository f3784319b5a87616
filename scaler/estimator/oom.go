package estimator

import (
	"fmt"
	"slices"
	"time"

	"github.com/metapilot/metapilot/scaler/model"
)

// OOM proposes a multiple of what was too little. Its base is the limit at which the kill happened, or the most that was seen to be used, and the
// factor grows with every limit that was not enough within the policy's time: from 237 MiB with factors of 1.5, 3 and 4 it takes two kills to
// 1 GiB, three to 4 GiB, four to 16 GiB, where VPA's 1.2 takes 4, 8 and 12 (Autopilot's sticky floor and VPA's formula were looked at).
//
// A kill at a lower limit than the one that is decided is no evidence against the decided one, so deciding twice about a kill changes nothing.
func OOM(o *model.Observed, p *model.Policy) model.Proposal {
	kills := limitKills(o, p)
	switch {
	case len(kills) == 0 && !p.OOM:
		return abstain(model.Memory, disabled("sources.oom"))
	case p.OOM && o.Size.Limits.Memory == 0 && len(o.Kills) > 0:
		return unlimited(o, p)
	case killedByNode(o) && newest(kills, o.Size.Limits.Memory) < 0:
		return abstain(model.Memory, "the node ran out of memory, so a larger limit would not help")
	case len(kills) == 0:
		return abstain(model.Memory, "no OOM kill was observed")
	}
	limit := o.Size.Limits.Memory
	if limit == 0 {
		return abstain(model.Memory, "the container has no memory limit to raise")
	}
	at := newest(kills, limit)
	if at < 0 {
		return abstain(model.Memory, "no OOM kill at the current limit")
	}
	last := kills[at]
	if o.Now.Sub(last.At) > p.RepeatWithin {
		return abstain(model.Memory, "the last OOM kill is older than estimators.oom.repeatWithin")
	}
	base := max(last.Limit, peak(o.Pods, model.Memory))
	level := escalations(kills[:at+1], p.RepeatWithin)
	factor := p.Factors[min(level, len(p.Factors))-1]
	return model.Proposal{
		Resource: model.Memory, Value: base / 100 * factor, Proven: base, Urgent: true, Source: sourceOf(&last), Signal: last.At, Pod: last.Pod,
		Says: fmt.Sprintf("%s %s (escalation step %d): scaling to %d%% of %s",
			last.Pod, last.Describe(), level, factor, model.Short(model.Memory, base)),
	}
}

// unlimited raises the request of a container without a limit. It is killed when its node runs out of memory, and the
// kernel first chooses those that exceed their request most. The factor does not escalate, because a request reserves
// memory on the node.
func unlimited(o *model.Observed, p *model.Policy) model.Proposal {
	for _, k := range slices.Backward(o.Kills) {
		handled := k.Request < o.Size.Requests.Memory || model.IsRescue(o.Carried.Source) && k.At.Before(o.Carried.At)
		if handled || k.Limit > 0 || k.Cause == model.Evicted || o.Now.Sub(k.At) > p.RepeatWithin {
			continue
		}
		base := max(k.Request, k.Used, peak(o.Pods, model.Memory), o.Profile.Memory.Target, model.MinAmounts.Memory)
		return model.Proposal{
			Resource: model.Memory, Value: base / 100 * p.Factors[0], Proven: base, Urgent: true,
			Source: model.OOMSource, Signal: k.At, Pod: k.Pod,
			Says: fmt.Sprintf("%s %s: raising the request to %d%% of %s", k.Pod, k.Describe(), p.Factors[0], model.Short(model.Memory, base)),
		}
	}
	return abstain(model.Memory, "the container has no memory limit, and no recent OOM kill at its current request")
}

// newest is where the last kill at the decided limit or above it is; negative if there is none.
func newest(kills []model.Kill, limit int64) int {
	for i := len(kills) - 1; i >= 0; i-- {
		if kills[i].Limit >= limit {
			return i
		}
	}
	return -1
}

// escalations counts the limits that were not enough, back from the last kill: several members killed at one limit are one. How far two limits
// are apart is told by the first kill at the newer one.
func escalations(kills []model.Kill, within time.Duration) int {
	last := kills[len(kills)-1]
	level, above, before := 1, last.Limit, last.At
	for i := len(kills) - 2; i >= 0; i-- {
		switch k := kills[i]; {
		case k.Limit == above && before.Sub(k.At) <= within:
			before = k.At
		case k.Limit < above && before.Sub(k.At) <= within:
			level, above, before = level+1, k.Limit, k.At
		}
	}
	return level
}

// peak is the most that any of the pods was seen to use.
func peak(pods []model.Pod, r model.Resource) (most int64) {
	for i := range pods {
		most = max(most, Peak(&pods[i], r))
	}
	return most
}

// Peak is the most that a pod was seen to use in the last quarter of an hour.
func Peak(pod *model.Pod, r model.Resource) (most int64) {
	for i := range pod.Usage {
		most = max(most, amount(pod.Usage[i], r))
	}
	return most
}

package estimator

import (
	"fmt"
	"time"

	"github.com/metapilot/metapilot/scaler/internal/boost"
	"github.com/metapilot/metapilot/scaler/model"
)

// CPUProfile sets the CPU request to the recommendation of the component's WorkloadProfile: at once if that is higher,
// and otherwise to the highest recommendation of a whole stabilization window.
func CPUProfile(o *model.Observed, p *model.Policy) model.Proposal {
	return byProfile(o, p, model.CPU)
}

// MemoryProfile is CPUProfile for the memory limit.
func MemoryProfile(o *model.Observed, p *model.Policy) model.Proposal {
	return byProfile(o, p, model.Memory)
}

// byProfile proposes a scale-up or a scale-down of one resource from the WorkloadProfile's recommendation.
func byProfile(o *model.Observed, p *model.Policy, r model.Resource) model.Proposal {
	current, rec, target := o.Size.Amount(r), o.Profile.Of(r), scaleUpTarget(o, p, r)
	switch {
	case !p.Profile:
		return abstain(r, disabled("estimators.profile"))
	case current == 0 && r == model.MemoryRequest:
		return abstain(r, "the container has no memory request below its limit")
	case current == 0:
		return abstain(r, "the container has no request or limit for this resource")
	case o.Profile.Unknown != "":
		return abstain(r, o.Profile.Unknown)
	case rec.Target == 0:
		return abstain(r, noRecommendationMessage(o, r))
	case target > current && untrustedReason(o, r) != "":
		return abstain(r, untrustedReason(o, r))
	case target > current && o.Profile.Problem(o.Now) == "":
		return profileScaleUp(o, p, r, target)
	}
	return profileScaleDown(o, p, r)
}

// scaleUpTarget returns the amount that the profile raises a resource to, or zero if no increase is worthwhile.
func scaleUpTarget(o *model.Observed, p *model.Policy, r model.Resource) int64 {
	current, target := o.Size.Amount(r), recommendedIncrease(o, p, r)
	minWorthwhile := ceilDiv(current*(100+p.Tolerance), 100)
	switch {
	case current == 0 || target <= current:
		return 0
	case r == model.MemoryRequest && target*100 <= current*(100+requestMargin)/2: // ignore a rise of half the margin
		return 0
	case r == model.MemoryRequest: // rise by at least the tolerance, so that not every new peak causes a resize
		return o.Size.With(r, max(target, minWorthwhile), 0).Requests.Memory
	case isInPlaceRequest(o, r) && !isCPUOnPackedNode(o, p, r) && peak(o.Pods, r) > current: // Usage already exceeds the request.
		return max(target, minWorthwhile)
	case target >= minWorthwhile, r == model.CPU && roundCPU(target) >= minWorthwhile:
		return target
	}
	return 0
}

func profileScaleUp(o *model.Observed, p *model.Policy, r model.Resource, value int64) model.Proposal {
	source, finding := "profile", "recommends"
	switch {
	case r == model.MemoryRequest:
		finding = "recommends, for the usage that recurs or lasts,"
	case isCPUOnPackedNode(o, p, r): // The pods run on densely packed nodes, where a CPU request need not cover peaks.
		source, finding = model.SourcePacking, "recommends, for a packed node,"
	case RequestFollowsLoad(o, p, r): // The request tracks the daily load (follow.enabled).
		finding = "expects the next hours to need"
	}
	return model.Proposal{
		Resource: r, Value: value, Proven: peak(o.Pods, r), Source: source, Signal: o.Profile.LastSample,
		Says: fmt.Sprintf("WorkloadProfile %s %s %s; the current size is %s",
			o.Profile.Name, finding, model.FormatAmount(r, recommendedIncrease(o, p, r)), model.FormatAmount(r, o.Size.Amount(r))),
	}
}

// untrustedReason returns why a recommendation above the current size cannot be trusted, or "".
func untrustedReason(o *model.Observed, r model.Resource) string {
	switch rec := o.Profile.Of(r); {
	case rec.History(o.Now) < minProfileHistory:
		return fmt.Sprintf("WorkloadProfile %s has less than %s of history, and startup usage is not representative",
			o.Profile.Name, model.ShortDuration(minProfileHistory))
	case r == model.Memory && killedByNode(o) && rec.Peak*model.HeadroomPercent/100 <= o.Size.Amount(r):
		return fmt.Sprintf("WorkloadProfile %s includes an OOM kill caused by the node; actual usage fits the current size",
			o.Profile.Name)
	}
	return ""
}

// minProfileHistory is how much history a profile needs to raise a size. OOM kills and high usage do not wait for it.
const minProfileHistory = time.Hour

// profileScaleDown proposes a scale-down once the resource has been idle for the whole stabilization window.
func profileScaleDown(o *model.Observed, p *model.Policy, r model.Resource) model.Proposal {
	idle, current, rule := NextIdle(o, p, r), o.Size.Amount(r), ScaleDownRuleFor(o, p, r)
	if idle.Since.IsZero() {
		return abstain(r, whyNotIdle(o, p, r, rule))
	}
	since := idle.Since.UTC().Format(time.DateTime)
	if o.Now.Sub(idle.Since) < rule.Window {
		return abstain(r, fmt.Sprintf("less than %d%% of the current size has been needed since %s; "+
			"scale-down starts after %s (%s)", rule.Below, since, model.ShortDuration(rule.Window), windowField(o, p, r)))
	}
	value := ScaleDownTarget(o, p, r, &idle)
	if value >= current {
		return abstain(r, "the current size is needed")
	}
	finding := "at most " + model.FormatAmount(r, idle.Highest) + " has been needed"
	if isCPUOnPackedNode(o, p, r) {
		finding += " on a packed node"
	}
	return model.Proposal{
		Resource: r, Value: value, Proven: idle.Highest, Less: true, Source: "profile",
		Says: fmt.Sprintf("WorkloadProfile %s shows that %s since %s (%d%% of %s)",
			o.Profile.Name, finding, since, idle.Highest*100/current, model.FormatAmount(r, current)),
	}
}

// windowField names the policy field that sets the stabilization window of a resource.
func windowField(o *model.Observed, p *model.Policy, r model.Resource) string {
	if RequestFollowsLoad(o, p, r) {
		return "follow.window"
	}
	return "scaleDown.window"
}

// ScaleDownTarget returns the amount that covers both the recommendations of an idle period and the current usage.
func ScaleDownTarget(o *model.Observed, p *model.Policy, r model.Resource, idle *model.Idle) int64 {
	switch {
	case r == model.Memory:
		aboveRequest := o.Size.Amount(model.MemoryRequest) * model.HeadroomPercent / 100 // stay above the request
		return max(idle.Highest, aboveRequest, smallestStableSize(o, p, r, p.Memory, p.MemoryTarget))
	case isCPUOnPackedNode(o, p, r):
		return idle.Highest // the highest recommendation of the idle period
	case r == model.MemoryRequest, CPUFollowsLoad(o, p), p.CPU.Above == 0 && o.Size.Limits.CPU == 0:
		return max(idle.Highest, peak(o.Pods, r)) // These requests may be used in full, so no headroom is added.
	}
	return max(idle.Highest, smallestStableSize(o, p, r, boost.UsageTrigger(o, p), p.CPUTarget))
}

// smallestStableSize returns the smallest amount at which no usage, trend or recent OOM kill would trigger a scale-up.
func smallestStableSize(o *model.Observed, p *model.Policy, r model.Resource, trigger model.Utilization, target int64) int64 {
	used := peak(o.Pods, r)
	size := sizeForUsage(used, trigger, target)
	for _, k := range o.Kills {
		if r == model.Memory && k.AtLimit() && o.Now.Sub(k.At) <= p.RepeatWithin {
			size = max(size, k.Limit+1)
		}
	}
	if trigger.Enabled && trigger.Projection > 0 {
		for i := range o.Pods {
			if usage := o.Pods[i].Usage; len(usage) > 0 {
				size = max(size, project(usage, trigger.Projection))
			}
		}
	}
	return size
}

// sizeForUsage returns the smallest amount at which a usage meets the target and stays below the threshold.
func sizeForUsage(used int64, trigger model.Utilization, target int64) int64 {
	size := max(used*model.HeadroomPercent/100, used*100/target)
	if trigger.Enabled {
		size = max(size, used*100/trigger.Above+1)
	}
	return size
}

package estimator

import (
	"time"

	"github.com/metapilot/metapilot/scaler/internal/boost"
	"github.com/metapilot/metapilot/scaler/model"
)

// ScaleDownRule holds the conditions and the target of a scale-down of one resource.
type ScaleDownRule struct {
	Below  int64         // the resource is idle while Needs is below this percentage of its size
	Window time.Duration // how long it must be idle
	Step   int64         // maximum reduction at once, in percent
	Needs  int64         // upper estimate of the demand
	Worth  int64         // the recommended size
}

// costlyBelowPercent is the default of scaleDown.belowPercent for a change that lowers a limit or replaces pods.
const costlyBelowPercent = 40

// ScaleDownRuleFor returns the scale-down rule for a resource. A request that can be resized in place without changing
// a limit is lowered as soon as the saving exceeds the tolerance. Any other change waits for a large saving.
func ScaleDownRuleFor(o *model.Observed, p *model.Policy, r model.Resource) ScaleDownRule {
	rec, recommended := o.Profile.Of(r), recommendedSize(o, p, r)
	rule := ScaleDownRule{Below: p.Below, Window: p.DownWindow, Step: p.DownStep}
	rule.Needs, rule.Worth = rec.UpperEstimate(), recommended
	switch {
	case RequestFollowsLoad(o, p, r):
		rule.Below, rule.Window, rule.Step, rule.Needs = p.FollowBelow, p.FollowWindow, 100, recommended
	case p.Below == 0 && isInPlaceRequest(o, r): // Below is zero unless the user has set scaleDown.belowPercent.
		rule.Below, rule.Needs = 100-p.Tolerance, recommended
		if r == model.CPU && p.CPUWindow > 0 { // the CPU recommendation is already stabilized
			rule.Window = min(rule.Window, p.CPUWindow)
		}
	case p.Below == 0:
		rule.Below = costlyBelowPercent
	case r == model.MemoryRequest, isCPUOnPackedNode(o, p, r):
		rule.Needs = recommended
	}
	rule.Needs = max(rule.Needs, recommended)
	return rule
}

// minHistoryForDailyPeaks is the history that a profile needs to tell a daily memory peak from a single spike.
const minHistoryForDailyPeaks = 3 * 24 * time.Hour

// recommendedSize returns the amount that the current recommendation would lower a resource to.
func recommendedSize(o *model.Observed, p *model.Policy, r model.Resource) int64 {
	rec := o.Profile.Of(r)
	switch {
	case isCPUOnPackedNode(o, p, r):
		return packedCPU(rec)
	case r == model.CPU && CPUFollowsLoad(o, p):
		return forecastCPU(rec)
	case r == model.CPU && o.Size.Limits.CPU == 0:
		return roundCPU(max(rec.Target, rec.Uncapped))
	case r == model.MemoryRequest && o.Now.Sub(rec.Since) < minHistoryForDailyPeaks:
		return max(neededMemory(o), rec.Peak*requestMargin/100)
	case r == model.MemoryRequest:
		return neededMemory(o)
	}
	return rec.SafeSize()
}

// isInPlaceRequest reports whether a resource is a request that can change without a new limit or replaced pods.
func isInPlaceRequest(o *model.Observed, r model.Resource) bool {
	return !o.Replaced && (r == model.MemoryRequest || r == model.CPU && o.Size.Limits.CPU == 0)
}

// isCPUOnPackedNode reports whether r is the CPU request of pods on densely packed nodes. A NodeGroup relieves such
// nodes when they are overloaded, so the request need not cover the pod's peaks.
func isCPUOnPackedNode(o *model.Observed, p *model.Policy, r model.Resource) bool {
	return r == model.CPU && o.Packed && boost.Packable(o, p)
}

// RequestFollowsLoad reports whether a request tracks the daily load, so that follow.* applies instead of scaleDown.*.
func RequestFollowsLoad(o *model.Observed, p *model.Policy, r model.Resource) bool {
	return r == model.CPU && CPUFollowsLoad(o, p) || r == model.MemoryRequest && p.Follow && !o.Replaced
}

// spikesAllowed reports whether CPU usage may exceed the request at times without preventing a scale-down.
func spikesAllowed(o *model.Observed, p *model.Policy, r model.Resource) bool {
	return r == model.CPU && p.Below == 0 && isInPlaceRequest(o, r) && !CPUFollowsLoad(o, p) || isCPUOnPackedNode(o, p, r)
}

// recommendedIncrease returns the amount that the profile would raise a resource to, ignoring the tolerance.
func recommendedIncrease(o *model.Observed, p *model.Policy, r model.Resource) int64 {
	if r == model.MemoryRequest {
		return neededMemory(o)
	}
	if isCPUOnPackedNode(o, p, r) || RequestFollowsLoad(o, p, r) {
		return recommendedSize(o, p, r)
	}
	return o.Profile.Of(r).Target
}

// ProfileRaises reports whether the profile calls for a worthwhile increase of a resource.
func ProfileRaises(o *model.Observed, p *model.Policy, r model.Resource) bool {
	return p.Profile && scaleUpTarget(o, p, r) > 0 || r == model.Memory && p.Follow && ListHeadroom(o, p).Value > o.Size.Amount(r)
}

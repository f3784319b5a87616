package estimator

import (
	"time"

	"github.com/metapilot/metapilot/scaler/internal/boost"
	"github.com/metapilot/metapilot/scaler/model"
)

// ScaleDownRule is when a resource of a component is too large, and what for.
type ScaleDownRule struct {
	Below  int64         // percent of its size
	Window time.Duration // in which it has to be
	Step   int64         // percent of its size that is taken at once
	Needs  int64         // the most that may be needed
	Worth  int64         // what a size has to be
}

// costlyBelowPercent is the default of scaleDown.belowPercent for a change that lowers a limit or replaces pods.
const costlyBelowPercent = 40

// ScaleDownRuleFor returns the rule by which a resource is lowered. A request that changes in place, without a limit, goes to
// what is needed as soon as that is worth a change. Every other change has a cost, and waits for a large saving.
func ScaleDownRuleFor(o *model.Observed, p *model.Policy, r model.Resource) ScaleDownRule {
	known := o.Profile.Of(r)
	s := ScaleDownRule{Below: p.Below, Window: p.DownWindow, Step: p.DownStep, Needs: known.UpperEstimate(), Worth: recommendedSize(o, p, r)}
	switch {
	case Followed(o, p, r):
		s.Below, s.Window, s.Step, s.Needs = p.FollowBelow, p.FollowWindow, 100, s.Worth
	case p.Below == 0 && requestOnly(o, r):
		s.Below, s.Needs = 100-p.Tolerance, s.Worth
		if r == model.CPU && p.CPUWindow > 0 { // the recommendation has a stabilization of its own
			s.Window = min(s.Window, p.CPUWindow)
		}
	case p.Below == 0:
		s.Below = costlyBelowPercent
	case r == model.MemoryRequest, packed(o, p, r):
		s.Needs = s.Worth
	}
	s.Needs = max(s.Needs, s.Worth)
	return s
}

// recurrence is the age from which a profile can tell a daily memory peak from a storm.
const recurrence = 3 * 24 * time.Hour

// recommendedSize is the size that a resource would be lowered to by the present recommendation.
func recommendedSize(o *model.Observed, p *model.Policy, r model.Resource) int64 {
	known := o.Profile.Of(r)
	switch {
	case packed(o, p, r):
		return packedCPU(known)
	case r == model.CPU && Follows(o, p):
		return comingCPU(known)
	case r == model.CPU && o.Size.Limits.CPU == 0:
		return wholeCPU(max(known.Target, known.Uncapped))
	case r == model.MemoryRequest && o.Now.Sub(known.Since) < recurrence:
		return max(neededMemory(o), known.Peak*requestMargin/100)
	case r == model.MemoryRequest:
		return neededMemory(o)
	}
	return known.SafeSize()
}

// requestOnly reports whether a resource is a request that changes in place and takes no limit with it.
func requestOnly(o *model.Observed, r model.Resource) bool {
	return !o.Replaced && (r == model.MemoryRequest || r == model.CPU && o.Size.Limits.CPU == 0)
}

// packed reports whether the resource is a CPU request that leaves its peaks to a packed node.
func packed(o *model.Observed, p *model.Policy, r model.Resource) bool {
	return r == model.CPU && o.Packed && boost.Packable(o, p)
}

// Followed reports whether the follow section of the policy lowers the resource, in place of scaleDown.
func Followed(o *model.Observed, p *model.Policy, r model.Resource) bool {
	return r == model.CPU && Follows(o, p) || r == model.MemoryRequest && p.Follow && !o.Replaced
}

// spikesAllowed reports whether usage above the request is left to the recommendation's target exceedance.
func spikesAllowed(o *model.Observed, p *model.Policy, r model.Resource) bool {
	return r == model.CPU && p.Below == 0 && requestOnly(o, r) && !Follows(o, p) || packed(o, p, r)
}

// wanted is what a profile raises a resource to.
func wanted(o *model.Observed, p *model.Policy, r model.Resource) int64 {
	if r == model.MemoryRequest {
		return neededMemory(o)
	}
	if packed(o, p, r) || Followed(o, p, r) {
		return recommendedSize(o, p, r)
	}
	return o.Profile.Of(r).Target
}

// ProfileRaises reports whether a profile calls for an increase of a resource that is worth a change.
func ProfileRaises(o *model.Observed, p *model.Policy, r model.Resource) bool {
	return p.Profile && raised(o, p, r) > 0 || r == model.Memory && p.Follow && ListRoom(o, p).Value > o.Size.Amount(r)
}

package estimator

import (
	"fmt"
	"math"
	"slices"
	"time"

	"github.com/metapilot/metapilot/scaler/model"
)

// Follows tells whether the CPU request follows the hours of the day. That costs a write in place, and what was given back is there again within a minute; so
// not where nobody looks at what is used, nor where another size replaces pods, nor where a limit follows the request and would throttle what CPU there is
// for free.
func Follows(o *model.Observed, p *model.Policy) bool {
	return p.Follow && p.Profile && p.Estimate && p.CPU.Enabled && !o.Replaced && o.Size.Limits.CPU == 0
}

// followDisabled names the field that disables an estimator which needs both follow and the profile.
func followDisabled(p *model.Policy) string {
	if !p.Follow {
		return disabled("follow")
	}
	return disabled("estimators.profile")
}

// followTarget is what share of a CPU request that follows is used after it was too little, in percent.
const followTarget = 90

// CPUSource is when use of CPU calls for more, and which share of the request it is to be then. A request that follows is there to be used up, so only more
// than that calls for more, and at once.
func CPUSource(o *model.Observed, p *model.Policy) (source model.Utilization, target int64) {
	if Follows(o, p) {
		return model.Utilization{Enabled: true, Above: 100}, followTarget
	}
	return p.CPU, p.CPUTarget
}

const (
	// perDay is how many half hours a day has.
	perDay = 48
	// likely is how many half hours tell what the next ones will be like: the last ones, and as many that came a day ago.
	likely = 4
	// lacking is what room for the peaks of all half hours is worth, in thousandths of a core that are idle all the time. It does not grow with the request, so
	// a small one has room for every peak, and a large one leaves out those that nothing comes near.
	lacking = 800
)

// comingCPU is the request that would have been cheapest in the half hours that are like the next ones. A recommendation is for a request that stays and has to
// bear the worst hour of days; this one is changed as soon as it is too little.
func comingCPU(known *model.Recommendation) int64 {
	var room [2 * likely]int64
	peaks := alike(known.Recent, room[:0])
	if len(peaks) == 0 {
		return max(known.Target, known.Uncapped)
	}
	slices.Sort(peaks)
	best, least, n := int64(0), int64(math.MaxInt64), int64(len(peaks))
	for i, peak := range peaks {
		if cost := peak*n + lacking*(n-1-int64(i)); cost <= least {
			best, least = peak, cost
		}
	}
	return best
}

// alike appends the peaks of half hours that are like the next ones, without those in which nothing was seen.
func alike(recent, into []int64) []int64 {
	into = append(into, recent[max(0, len(recent)-likely):]...)
	if len(recent) == perDay {
		into = append(into, recent[:likely]...)
	}
	return slices.DeleteFunc(into, func(peak int64) bool { return peak < 0 })
}

// Shrinking is when a resource of a component is too large, and what for.
type Shrinking struct {
	Below  int64         // percent of its size
	Window time.Duration // in which it has to be
	Step   int64         // percent of its size that is taken at once
	Needs  int64         // the most that may be needed
	Worth  int64         // what a size has to be
}

// wanted is what a profile raises a resource to.
func wanted(o *model.Observed, p *model.Policy, r model.Resource) int64 {
	if r == model.CPU && Follows(o, p) {
		return Shrinks(o, p, r).Worth
	}
	return o.Profile.Of(r).Target
}

// Asks tells whether a profile calls for more of a resource than there is.
func Asks(o *model.Observed, p *model.Policy, r model.Resource) bool {
	return p.Profile && wanted(o, p, r) > o.Size.Steered(r) || r == model.Memory && ListRoom(o, p).Value > o.Size.Steered(r)
}

// Shrinks says that of a resource. Of CPU that follows only what the next hours need counts, and not what the last week did;
// all of the rest is given back at once.
func Shrinks(o *model.Observed, p *model.Policy, r model.Resource) Shrinking {
	known := o.Profile.Of(r)
	if r == model.CPU && Follows(o, p) {
		need := comingCPU(known)
		return Shrinking{p.FollowBelow, p.FollowWindow, 100, need, need}
	}
	return Shrinking{p.Below, p.DownWindow, p.DownStep, known.Needs(), known.Worth()}
}

// MemoryRequest follows what is recommended, up and down. That there is more in the limit keeps the program alive; what is requested keeps others from taking
// it, and is what costs. So what was used is enough, without what is spare in a recommendation: nothing is killed by it.
func MemoryRequest(o *model.Observed, p *model.Policy) model.Proposal {
	have, need := o.Size.Steered(model.MemoryRequest), o.Profile.Memory.Target*100/model.Spare
	if have > 0 && need > 0 {
		need = o.Size.With(model.MemoryRequest, need, 0).Requests.Memory
	}
	switch {
	case !p.Follow || !p.Profile:
		return abstain(model.MemoryRequest, followDisabled(p))
	case o.Replaced:
		return abstain(model.MemoryRequest, "changing the request would replace the pods")
	case have == 0:
		return abstain(model.MemoryRequest, "the container has no memory request below its limit")
	case need == 0 || o.Profile.Doubt(o.Now) != "":
		return abstain(model.MemoryRequest, nothing(o, model.Memory))
	case need*100 >= have*p.FollowBelow && need*100 < have*(100+p.Tolerance):
		return abstain(model.MemoryRequest, fmt.Sprintf("%d%% of the request is needed; "+
			"it is adjusted below %d%% (follow.belowPercent) or from %d%%", need*100/have, p.FollowBelow, 100+p.Tolerance))
	}
	proposal := model.Proposal{
		Resource: model.MemoryRequest, Value: need, Less: need < have, Source: "profile",
		Says: fmt.Sprintf("at least %s is needed according to WorkloadProfile %s; the request is %s",
			model.Short(model.Memory, need), o.Profile.Name, model.Short(model.Memory, have)),
	}
	if need > have {
		proposal.Signal = o.Profile.LastSample
	}
	return proposal
}

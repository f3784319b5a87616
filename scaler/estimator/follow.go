package estimator

import (
	"math"
	"slices"

	"github.com/metapilot/metapilot/scaler/internal/boost"
	"github.com/metapilot/metapilot/scaler/model"
)

// Follows tells whether the CPU request follows the hours of the day. That costs a write in place, and what was given back is there again within a minute; so
// not where nobody looks at what is used, nor where another size replaces pods, nor where a limit follows the request and would throttle what CPU there is
// for free.
func Follows(o *model.Observed, p *model.Policy) bool {
	return p.Follow && p.Profile && p.Estimate && p.CPU.Enabled && !o.Replaced && o.Size.Limits.CPU == 0 && !packed(o, p, model.CPU)
}

// followTarget is what share of a CPU request that follows is used after it was too little, in percent.
const followTarget = 90

// CPUSource is when use of CPU calls for more, and which share of the request it is to be then. A request that follows is there to be used up, so only more
// than that calls for more, and at once.
func CPUSource(o *model.Observed, p *model.Policy) (source model.Utilization, target int64) {
	if Follows(o, p) {
		return model.Utilization{Enabled: true, Above: 100}, followTarget
	}
	return boost.UsageTrigger(o, p), p.CPUTarget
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

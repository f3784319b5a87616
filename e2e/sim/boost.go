package sim

import (
	"fmt"
	"slices"
	"time"

	"github.com/metapilot/metapilot/scaler/model"
)

// boostHistory follows a component's CPU request without reading BoostedFrom, which is what it has to check.
type boostHistory struct {
	// The request without boosts is between these. They differ because a recommendation that comes during a boost
	// may or may not have been adopted.
	least, most int64

	raised      time.Time // when the request last rose above most
	released    time.Time
	unneeded    time.Time // when a release was last recorded
	neededAgain bool      // a boost was recorded within scaleDown.watch after that
	excused     time.Time // when the present request last had a reason to stay
	scheduled   time.Time // when the boost last kept no pod off the nodes
}

func isRelease(p *model.Plan) bool { return p.Decision == model.Follow && p.Source == "boost" }

// tolerated is the largest CPU request that is not worth a change to the given one, with rounding.
func (c *component) tolerated(cpu int64) int64 { return (cpu+10)*100/(100-c.policy.Tolerance) + 10 }

// followsUsage reports whether follow sets the CPU request. Usage then raises it without a boost.
func (c *component) followsUsage() bool {
	return c.policy.Follow && c.policy.Estimate && c.size.Limits.CPU == 0
}

// lasts reports whether a larger CPU request is no boost.
func (c *component) lasts(o *model.Observed, p *model.Plan) bool {
	precaution := p.Source == "startup" || p.Source == "saturation"
	return p.Decision == model.Revert || c.followsUsage() && (!precaution || c.pressed(o, model.CPU))
}

// trackNeed notes a recorded change of the CPU request. It counts even if the scaler crashes before applying it.
func (f *fleet) trackNeed(c *component, p *model.Plan) {
	switch b := &c.truth.boost; {
	case isRelease(p):
		b.unneeded, b.neededAgain = f.now, false
	case p.To.Requests.CPU > p.From.Requests.CPU && f.now.Sub(b.unneeded) < c.policy.Watch+f.overdue():
		b.neededAgain = true
	}
}

// trackCPU notes a change of the CPU request that is about to be applied.
func (f *fleet) trackCPU(c *component, o *model.Observed, p *model.Plan) {
	b, from, to := &c.truth.boost, p.From.Requests.CPU, p.To.Requests.CPU
	rollback := o.Lowered.Took(model.CPU, o.Size) && f.now.Sub(c.truth.lowered[model.CPU]) < c.policy.Watch+f.overdue()
	switch {
	case to == from:
		return
	case isRelease(p):
		f.report.Releases++
		b.released = f.now
	case to < from:
		b.least, b.most = min(b.least, to), min(b.most, to)
	case c.lasts(o, p):
		b.most = max(b.most, to)
	case rollback:
		b.most = max(b.most, min(to, o.Lowered.From.Requests.CPU))
	}
	if to <= from {
		return
	}
	if target := o.Profile.CPU.Target; target > from { // it rises by at least the tolerance
		b.most = max(b.most, min(to, c.tolerated(target)))
	}
	if to > b.most {
		f.report.Boosts++
		b.raised = f.now
	}
}

// judgeRelease checks a step back from a boost. It needs neither mode.down nor a profile.
func (f *fleet) judgeRelease(c *component, o *model.Observed, p *model.Plan) string {
	b, to := &c.truth.boost, p.To.Requests.CPU
	overloaded := func(pod model.Pod) bool { return len(pod.Usage) == 0 || pod.Usage[len(pod.Usage)-1].CPU > to }
	switch {
	case to >= p.From.Requests.CPU || p.To != p.From.With(model.CPU, to, 0):
		return "which is not only less CPU"
	case to < b.least:
		return fmt.Sprintf("below the %dm from before the boost", b.least)
	case to < p.From.Requests.CPU/2:
		return "by more than half"
	case f.now.Before(f.outage) || slices.ContainsFunc(o.Pods, overloaded):
		return "although usage is higher or unknown"
	case f.now.Sub(b.raised) < c.policy.BoostCooldown-recordedEarlier:
		return "within cooldown.boost after the boost"
	case f.now.Sub(b.released) < c.policy.BoostCooldown-recordedEarlier:
		return "within cooldown.boost after the previous release"
	case b.raised.After(b.released) && f.now.Sub(b.released) < c.policy.Watch-recordedEarlier:
		return "which flaps: the previous release was followed by a boost"
	}
	return ""
}

// watchBoost checks that a request above the lasting one falls once nothing speaks for it any more.
func (f *fleet) watchBoost(c *component) {
	b, request := &c.truth.boost, c.size.Requests.CPU
	b.most = max(b.most, min(request, (c.told.Profile.CPU.Target+9)/10*10))
	f.watchScheduling(c)
	needed := func(p *pod) bool {
		n := len(p.usage)
		if n == 0 || !p.ready(f.now) {
			return true
		}
		used := p.usage[n-1].CPU
		return justifies(f.nodeCPU(p.node), request) || used*100 > b.least*80 && request <= c.tolerated(used*100/c.policy.CPUTarget)
	}
	if request <= b.most || !c.active(f.now) || f.now.Before(f.outage) || slices.ContainsFunc(c.pods, needed) {
		b.excused = f.now
		return
	}
	wait := c.policy.BoostCooldown
	if b.neededAgain {
		wait = c.policy.DownCooldown
	}
	// A record counts although the scaler crashed before it applied it.
	if since := latest(b.excused, c.resized, c.told.Carried.At); f.now.Sub(since) > wait+f.overdue() {
		f.report.broken("%s %s: the CPU request of %dm has had no reason since %s; without boosts it is at most %dm",
			f.clock(), c.name, request, since.Format(time.TimeOnly), b.most)
		b.most = request
	}
}

// justifies reports whether a node without idle CPU is a reason for a small request.
func justifies(node model.NodeCPU, request int64) bool {
	return node.Used > 0 && node.Used*100 >= node.Allocatable*95 && request <= 230
}

// runsSaturated reports whether a pod's node is a reason for a small request.
func runsSaturated(o *model.Observed) bool {
	return slices.ContainsFunc(o.Pods, func(p model.Pod) bool { return p.Running && justifies(p.NodeCPU, o.Size.Requests.CPU) })
}

// watchScheduling checks that no pod stays without a node only because of a boost.
func (f *fleet) watchScheduling(c *component) {
	b := &c.truth.boost
	keptOff := func(p *pod) bool {
		return p.node == nil && p.size.Requests.CPU > b.most &&
			f.bestNode(c, p.number, model.Amounts{CPU: b.most, Memory: p.size.Requests.Memory}) != nil
	}
	if !c.active(f.now) || !slices.ContainsFunc(c.pods, keptOff) {
		b.scheduled = f.now
	}
	if f.now.Sub(b.scheduled) > f.overdue() {
		f.report.broken("%s %s: a pod has been unschedulable since %s with a boost to %dm, and would fit with %dm",
			f.clock(), c.name, b.scheduled.Format(time.TimeOnly), c.size.Requests.CPU, b.most)
		b.scheduled = f.now
	}
}

// judgeBoostedFrom checks that a plan which changes nothing still knows of a boost, and where it ends.
func (f *fleet) judgeBoostedFrom(c *component, p *model.Plan) {
	b, request := &c.truth.boost, c.size.Requests.CPU
	if p.To == p.From && request > b.most && (p.BoostedFrom == 0 || p.BoostedFrom > b.most) {
		f.report.broken("%s %s: the CPU request of %dm is boosted from at most %dm, but the plan has %dm",
			f.clock(), c.name, request, b.most, p.BoostedFrom)
		b.most = request
	}
}

func latest(times ...time.Time) time.Time { return slices.MaxFunc(times, time.Time.Compare) }

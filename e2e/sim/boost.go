package sim

import (
	"slices"
	"time"

	"github.com/metapilot/metapilot/scaler/model"
	"github.com/metapilot/metapilot/scaler/plan"
)

// decideBoosts decides the pods' boosts, which are temporary increases of their CPU requests, stores them in the
// status, and checks them against the invariants.
func (f *fleet) decideBoosts(c *component, o *model.Observed, causes []model.Cause) {
	o.Size = c.size
	if !plan.NeedsBoosts(o, &c.policy) {
		return
	}
	for i := range o.Pods {
		o.Pods[i].BoostRoom = f.boostHeadroom(c, f.nodesByName[o.Pods[i].Node])
	}
	c.status.Boosts = plan.Boosts(o, &c.policy, causes)
	for _, b := range c.status.Boosts {
		if violation := f.checkBoost(c, o, &b); violation != "" {
			f.report.violation("%s %s: boost %+v %s", f.timestamp(), c.name, b, violation)
		}
	}
}

// boostHeadroom returns the millicores that a node can spare for boosting each of a component's pods, as in
// scaler/internal/observe. Half of the free CPU, and at least enough for a new tenant, stays unused.
func (f *fleet) boostHeadroom(c *component, n *node) int64 {
	if n == nil {
		return 0
	}
	const reservedCPU = 500
	free, boostedCPU, ownPods := n.allocatable.CPU-n.requested.CPU, n.boostedCPU, int64(0)
	for _, p := range c.pods {
		if p.node == n {
			boostedCPU, ownPods = boostedCPU-p.boost, ownPods+1
		}
	}
	return max(free-max(free/2, reservedCPU)-boostedCPU, 0) / max(ownPods, 1)
}

func boostOf(boosts []model.Boost, pod string) model.Boost {
	if i := slices.IndexFunc(boosts, func(b model.Boost) bool { return b.Pod == pod }); i >= 0 {
		return boosts[i]
	}
	return model.Boost{}
}

// checkBoost returns why a boost violates an invariant, or "".
func (f *fleet) checkBoost(c *component, o *model.Observed, b *model.Boost) string {
	pod := &o.Pods[slices.IndexFunc(o.Pods, func(pod model.Pod) bool { return pod.Name == b.Pod })]
	switch {
	// The mode or a pause forbids scale-ups, the container has a CPU limit, or the boost exceeds bounds.max.
	case !b.DryRun && !c.scaleUpsEnabled(f.now), c.size.Limits.CPU > 0, c.policy.Max.CPU > 0 && b.CPU > c.policy.Max.CPU:
		return "is not allowed"
	case !pod.Running:
		return "is for a pod that does not run"
	case b.CPU > c.size.Requests.CPU+pod.BoostRoom:
		return "exceeds what the node lends"
	case needsCPU(pod, c.size, &c.policy) || startsContended(pod, f.now) || runsSaturated(pod, c.size):
		return ""
	}
	return f.checkUnneededBoost(c, pod, b, boostOf(o.Boosts, b.Pod))
}

// checkUnneededBoost checks that a boost which the pod no longer needs does not grow, and ends soon and in one step.
func (f *fleet) checkUnneededBoost(c *component, pod *model.Pod, b *model.Boost, old model.Boost) string {
	switch {
	case b.CPU > old.CPU || b.Until.After(old.Until):
		return "grows or is extended without a need"
	case b.Until.After(f.now.Add(time.Minute)):
		return "outlasts its need by more than a minute"
	case b.CPU < old.CPU && old.CPU+10 <= c.size.Requests.CPU+pod.BoostRoom:
		return "ends in more than one step"
	}
	return ""
}

// applyBoost applies the boost in the status to a pod, or removes an expired one, as internal/sizing/podresize does.
func (f *fleet) applyBoost(c *component, p *pod) {
	b := boostOf(c.status.Boosts, p.name)
	added := max(b.CPU-c.size.Requests.CPU, 0)
	switch {
	case b.DryRun || !f.now.Before(b.Until) || p.pending != "":
		if p.boost > 0 {
			f.report.Releases++
			p.setBoost(0)
		}
	case added != p.boost && p.actual == c.size && p.node.granted.CPU+p.node.boostedCPU-p.boost+added <= p.node.allocatable.CPU:
		f.report.Boosts++
		if b.Source == "startup" {
			f.report.Startups++
		}
		p.setBoost(added)
	}
}

func (p *pod) setBoost(cpu int64) {
	p.node.boostedCPU += cpu - p.boost
	p.boost = cpu
}

package packing

import (
	"slices"
	"time"

	"github.com/metapilot/metapilot/internal/node/nodepack"
)

const (
	// Step is the time between two values of a Series, and the default of packing.window.
	Step = 5 * time.Minute
	// StepsPerDay is the number of steps in a day.
	StepsPerDay = int(24 * time.Hour / Step)
	// reliefsPerStep allows a minute for each move, because a group makes one at a time.
	reliefsPerStep = 5
)

// Config is the course of a run.
type Config struct {
	// WarmUp steps are followed by Scored ones.
	WarmUp, Scored int
	// Burst multiplies the usage of all pods at a step. No request reacts to it.
	Burst func(step int) float64
	// SparePercent of each node is left to resizes. The stock scheduler leaves none.
	SparePercent int64
	// Limits switches packing on.
	Limits *nodepack.Limits
}

// Result covers the scored steps.
type Result struct {
	// Nodes is their mean number, and PeakNodes how many the fleet's highest demand would fill.
	Nodes, PeakNodes float64
	// OverloadPercent is the share of pod time on a node whose pods want more CPU than it has.
	OverloadPercent float64
	MovesPerPodWeek float64
	// CPU, Memory and Pods are the mean shares of the nodes that are reserved. With packing, CPU is the expected peak.
	CPU, Memory, Pods float64
}

// Bound names the limit that was fullest.
func (r Result) Bound() string {
	switch max(r.CPU, r.Memory, r.Pods) {
	case r.CPU:
		return "CPU"
	case r.Memory:
		return "memory"
	}
	return "pods"
}

// Run simulates the pods, which all start at the first step.
func Run(all []Pod, config Config) (r Result) {
	c, pods := &cluster{limits: config.Limits}, make([]*pod, len(all))
	c.fill = nodepack.Amounts{CPU: Capacity.CPU * (100 - config.SparePercent) / 100, Memory: Capacity.Memory * (100 - config.SparePercent) / 100}
	for i := range all {
		pods[i] = &pod{Pod: all[i]}
	}
	for step := range config.WarmUp + config.Scored {
		if step == config.WarmUp {
			c.moves = 0
		}
		burst := config.Burst(step)
		for _, p := range pods {
			c.advance(p, step, burst)
		}
		if step >= config.WarmUp {
			c.score(&r)
		}
		if c.limits != nil {
			c.protect(time.Unix(0, 0).Add(time.Duration(step) * Step))
		}
		c.scaleIn()
	}
	steps, nodeSteps := float64(config.Scored), r.Nodes
	r.Nodes, r.CPU, r.Memory, r.Pods = nodeSteps/steps, r.CPU/nodeSteps, r.Memory/nodeSteps, r.Pods/nodeSteps
	r.OverloadPercent *= 100 / steps / float64(len(pods))
	r.MovesPerPodWeek = float64(c.moves) / float64(len(pods)) * float64(7*StepsPerDay) / steps
	return r
}

// advance resizes a pod in place, and moves it if its node lacks the capacity.
func (c *cluster) advance(p *pod, step int, burst float64) {
	i, n, before := p.Offset+step, p.node, p.requests
	if n != nil {
		n.count(p, -1)
	}
	p.used, p.requests = int64(float64(p.Used[i])*burst), nodepack.Amounts{CPU: min(p.CPU[i], Capacity.CPU), Memory: min(p.Memory[i], Capacity.Memory)}
	if p.mean = p.requests.CPU; p.Mean != nil && p.Mean[i] > 0 {
		p.mean = p.Mean[i]
	}
	if n == nil {
		c.place(p)
		return
	}
	n.count(p, 1)
	if p.requests.CPU > before.CPU && n.cpu > Capacity.CPU || p.requests.Memory > before.Memory && n.Memory > Capacity.Memory {
		c.move(p, 0)
	}
}

func (c *cluster) place(p *pod) {
	if c.limits != nil {
		c.ensureRoom(p, 0)
	}
	c.schedule(p, 0)
}

func (c *cluster) score(r *Result) {
	var used int64
	for _, n := range c.nodes {
		cpu, memory := n.shares()
		if c.limits != nil {
			cpu = max(cpu, float64(n.History.Peak(n.Mean))/float64(Capacity.CPU))
		}
		r.Nodes, r.CPU, r.Memory, r.Pods = r.Nodes+1, r.CPU+cpu, r.Memory+memory, r.Pods+float64(len(n.pods))/MaxPods
		if used += n.used; n.used > Capacity.CPU {
			r.OverloadPercent += float64(len(n.pods))
		}
	}
	r.PeakNodes = max(r.PeakNodes, float64(used)/float64(Capacity.CPU))
}

// protect does what a NodeGroup with packing does in one step.
func (c *cluster) protect(now time.Time) {
	for _, n := range c.nodes {
		n.History = n.History.With(now, min(n.used, Capacity.CPU), n.Mean) // A node reports no more than it has.
	}
	reliefs := 0
	for _, n := range slices.Clone(c.nodes) {
		for reliefs < reliefsPerStep && c.limits.IsHot(&n.Node, n.used) && c.relieve(n) {
			reliefs++
		}
	}
	c.ensureRoom(&pod{Pod: Pod{Workload: -1}}, 0)
}

func (c *cluster) relieve(n *node) bool {
	load := func(p *pod) nodepack.Pod { return nodepack.Pod{Used: p.used, Mean: p.mean, Member: p.Member} }
	movable := slices.DeleteFunc(slices.Clone(n.pods), func(p *pod) bool { return !c.limits.HelpsToMove(&n.Node, load(p)) })
	if len(movable) == 0 {
		return false
	}
	p := slices.MinFunc(movable, func(a, b *pod) int { return nodepack.MoveOrder(load(a), load(b)) })
	arriving := max(p.used, p.requests.CPU)
	c.ensureRoom(p, arriving)
	c.move(p, arriving)
	return true
}

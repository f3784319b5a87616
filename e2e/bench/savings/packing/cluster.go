// Package packing places pods on nodes through time, the same way for every autoscaler: a scheduler with MostAllocated
// scoring, a new node for a pod that fits nowhere, and a scale-in. A NodeGroup's packing adds package nodepack's rules.
package packing

import (
	"slices"

	"github.com/metapilot/metapilot/internal/node/nodepack"
)

// Capacity is what each node can allocate, in millicores and bytes.
var Capacity = nodepack.Amounts{CPU: 7500, Memory: 30 << 30}

// MaxPods is the kubelets' limit.
const MaxPods = 250

// Series has a value for each step: of the CPU that a pod uses, of its mean, and of its requests.
type Series struct{ Used, Mean, CPU, Memory []int64 }

// Pod is one replica.
type Pod struct {
	*Series
	// Offset is the index in Series of the first step.
	Offset int
	// Workload is shared by replicas, which never run on the same node.
	Workload int
	Member   bool
}

type pod struct {
	Pod

	node       *node
	used, mean int64
	requests   nodepack.Amounts
}

type node struct {
	nodepack.Node

	pods      []*pod
	workloads map[int]bool
	cpu, used int64
	// removable counts the consecutive steps in which it could have been removed.
	removable int
	draining  bool
}

type cluster struct {
	nodes []*node
	// limits is nil without packing.
	limits *nodepack.Limits
	// fill is what the scheduler may allocate of a node.
	fill  nodepack.Amounts
	moves int
}

func (n *node) count(p *pod, sign int64) {
	n.cpu, n.Memory = n.cpu+sign*p.requests.CPU, n.Memory+sign*p.requests.Memory
	n.used, n.Mean = n.used+sign*p.used, n.Mean+sign*p.mean
}

func (n *node) add(p *pod) {
	p.node, n.pods, n.workloads[p.Workload] = n, append(n.pods, p), true
	n.count(p, 1)
}

func (n *node) remove(p *pod) {
	p.node, n.pods = nil, slices.DeleteFunc(n.pods, func(other *pod) bool { return other == p })
	delete(n.workloads, p.Workload)
	n.count(p, -1)
}

func (c *cluster) fits(n *node, p *pod) bool {
	return !n.draining && len(n.pods) < MaxPods && n.cpu+p.requests.CPU <= c.fill.CPU &&
		n.Memory+p.requests.Memory <= c.fill.Memory && !n.workloads[p.Workload]
}

func (n *node) shares() (cpu, memory float64) {
	return float64(n.cpu) / float64(Capacity.CPU), float64(n.Memory) / float64(Capacity.Memory)
}

func (c *cluster) addNode() *node {
	n := &node{Node: nodepack.Node{Allocatable: Capacity}, workloads: map[int]bool{}}
	c.nodes = append(c.nodes, n)
	return n
}

func (c *cluster) isFull(n *node, arriving int64) bool {
	return c.limits != nil && c.limits.IsFull(&n.Node, arriving)
}

// schedule takes the fullest node on which the requests fit. A PreferNoSchedule taint outweighs any score.
func (c *cluster) schedule(p *pod, arriving int64) {
	var best *node
	var bestScore float64
	for _, n := range c.nodes {
		if !c.fits(n, p) {
			continue
		}
		cpu, memory := n.shares()
		score := cpu + memory
		if !c.isFull(n, arriving) {
			score += 3
		}
		if best == nil || score > bestScore {
			best, bestScore = n, score
		}
	}
	if best == nil {
		best = c.addNode()
	}
	best.add(p)
}

func (c *cluster) move(p *pod, arriving int64) {
	from := p.node
	was := from.draining
	from.remove(p)
	from.draining = true
	c.schedule(p, arriving)
	from.draining = was
	c.moves++
}

// ensureRoom adds a node unless one can take a pod that adds this much to its peak.
func (c *cluster) ensureRoom(p *pod, arriving int64) {
	if !slices.ContainsFunc(c.nodes, func(n *node) bool { return n != p.node && c.fits(n, p) && !c.isFull(n, arriving) }) {
		c.addNode()
	}
}

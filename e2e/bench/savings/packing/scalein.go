package packing

import (
	"cmp"
	"slices"

	"github.com/metapilot/metapilot/internal/node/nodepack"
)

const (
	// belowShare is scaleIn.belowPercent, and afterSteps is scaleIn.after.
	belowShare = 0.9
	afterSteps = 2
)

func (n *node) utilization() float64 {
	cpu, memory := n.shares()
	return max(cpu, memory)
}

// scaleIn drains at most one node.
func (c *cluster) scaleIn() {
	emptiest := slices.SortedStableFunc(slices.Values(c.nodes), func(a, b *node) int { return cmp.Compare(a.utilization(), b.utilization()) })
	var chosen *node
	for _, n := range emptiest {
		if chosen == nil && n.utilization() < belowShare && c.podsFitElsewhere(n) {
			chosen = n
		} else {
			n.removable = 0
		}
	}
	if chosen == nil {
		return
	}
	if chosen.removable++; chosen.removable <= afterSteps {
		return
	}
	for _, p := range largestFirst(chosen.pods) {
		c.move(p, 0)
	}
	c.nodes = slices.DeleteFunc(c.nodes, func(n *node) bool { return n == chosen })
}

func largestFirst(pods []*pod) []*pod {
	return slices.SortedStableFunc(slices.Values(pods), func(a, b *pod) int {
		return cmp.Or(cmp.Compare(b.requests.CPU, a.requests.CPU), cmp.Compare(b.requests.Memory, a.requests.Memory))
	})
}

// space is what a node could still take.
type space struct {
	nodepack.Amounts

	node *node
	pods int
}

func (c *cluster) spaceWithout(removed *node) (all []space) {
	for _, n := range c.nodes {
		s := space{nodepack.Amounts{CPU: c.fill.CPU - n.cpu, Memory: c.fill.Memory - n.Memory}, n, MaxPods - len(n.pods)}
		if c.limits != nil {
			room := c.limits.ForScaleIn().Room(&n.Node)
			s.CPU, s.Memory = min(s.CPU, room.CPU), min(s.Memory, room.Memory)
		}
		if n != removed && s.CPU > 0 && s.Memory > 0 {
			all = append(all, s)
		}
	}
	return all
}

func (c *cluster) podsFitElsewhere(n *node) bool {
	free := c.spaceWithout(n)
	for _, p := range largestFirst(n.pods) {
		need := p.requests
		if c.limits != nil {
			need.CPU = max(need.CPU, n.PeakShare(p.mean))
		}
		i := slices.IndexFunc(free, func(s space) bool {
			return s.pods > 0 && s.CPU >= need.CPU && s.Memory >= need.Memory && !s.node.workloads[p.Workload]
		})
		if i < 0 {
			return false
		}
		free[i].CPU, free[i].Memory, free[i].pods = free[i].CPU-need.CPU, free[i].Memory-need.Memory, free[i].pods-1
	}
	return c.limits == nil || len(free) > 0
}

package placement

import (
	"cmp"
	"slices"
)

// untaintedScore outweighs the score for requests, as the weight of kube-scheduler's TaintToleration plugin does.
const untaintedScore = 3

// selectNode returns the node that MostAllocated scoring chooses for a pod, other than its own, or nil.
func (c *cluster) selectNode(p *pod) (best *node) {
	var bestScore float64
	for _, n := range c.nodes {
		requested := n.requested
		requested.add(&p.requests, 1)
		if !requested.within(&c.capacity) || slices.ContainsFunc(p.replicas, func(peer *pod) bool { return peer.node == n }) {
			continue
		}
		score := (c.requestedShare(n, CPU) + c.requestedShare(n, Memory)) / 2
		if len(n.object.Spec.Taints) == 0 { // The group sets only PreferNoSchedule.
			score += untaintedScore
		}
		if best == nil || score > bestScore {
			best, bestScore = n, score
		}
	}
	return best
}

// schedule binds the pending pods that fit on a node.
func (c *cluster) schedule() {
	for _, p := range c.pending {
		p.bind(c.selectNode(p))
		p.unschedulable = p.node == nil
	}
	c.pending = slices.DeleteFunc(c.pending, func(p *pod) bool { return p.node != nil })
}

// evict moves pods in the order of a NodeOperation: etcd members first, and then by memory. It stops at a pod that fits
// on no other node, and returns how many it has moved.
func (c *cluster) evict(pods []*pod) int {
	ordered := slices.SortedStableFunc(slices.Values(pods), func(a, b *pod) int {
		return cmp.Or(cmp.Compare(b.requests[Volumes], a.requests[Volumes]), cmp.Compare(b.requests[Memory], a.requests[Memory]))
	})
	for moved, p := range ordered {
		destination := c.selectNode(p)
		if destination == nil {
			return moved
		}
		p.bind(destination)
	}
	return len(ordered)
}

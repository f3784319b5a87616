package placement

import (
	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/node/nodepack"
)

// The controller decides every ten seconds, which is too costly to replay for weeks. This file chooses the moments at
// which a decision can have an effect.

// placePending schedules the pending pods, and lets the group add nodes for those that fit nowhere.
func (g *nodeGroup) placePending() {
	if len(g.pending) > 0 && g.taintsAreStale() {
		g.decideWithoutScan()
	}
	g.schedule()
	for len(g.pending) > 0 {
		before := len(g.pending)
		g.decideWithoutScan()
		g.schedule()
		if len(g.pending) == before {
			return
		}
	}
}

func (g *nodeGroup) tick() {
	g.readNodeUsage()
	if len(g.finished) > 0 {
		g.decideWithoutScan()
	}
	switch {
	case g.scaleInIsDue() || g.scanIsDue():
		g.scannedAt = g.now
		g.decide()
	case g.reliefIsDue():
		g.decideWithoutScan()
	}
}

// decideWithoutScan runs a reconcile without the search for removable nodes, which takes most of the time. The last
// result of that search is kept unless a node is added, and is checked again before a drain.
func (g *nodeGroup) decideWithoutScan() {
	removable, nodes := g.object.Status.RemovableNodes, len(g.nodes)
	g.object.Spec.ScaleIn.Mode = v1alpha1.ModeOff
	g.decide()
	g.object.Spec.ScaleIn.Mode = v1alpha1.ModeAuto
	if len(g.nodes) == nodes {
		g.object.Status.RemovableNodes = removable
	}
}

// reliefIsDue reports whether to try to move pods off overloaded (hot) nodes: when there are more of them, right after
// the last action, or after a step, when their usage may have changed.
func (g *nodeGroup) reliefIsDue() bool {
	hot := g.countHotNodes()
	return hot > g.hotNodes || hot > 0 && (g.now.Sub(g.actedAt) <= tick || g.now.Sub(g.decidedAt) >= Step)
}

func (g *nodeGroup) taintsAreStale() bool {
	return g.countHotNodes() != g.hotNodes || g.countFullNodes() != g.fullNodes
}

func (g *nodeGroup) countFullNodes() (full int) {
	for _, n := range g.nodes {
		if spec := g.object.Spec.Packing; spec != nil && 100*g.requestedShare(n, Memory) > float64(spec.TargetPercent) {
			full++
		}
	}
	return full
}

func (g *nodeGroup) countHotNodes() (hot int) {
	spec, allocatable := g.object.Spec.Packing, nodepack.Sample{CPU: g.capacity[CPU], Memory: g.capacity[Memory]}
	for _, samples := range g.usage.Nodes {
		if samples.Hot(g.now, spec.Window.Duration, allocatable, int64(spec.HotPercent)) != "" {
			hot++
		}
	}
	return hot
}

func (g *nodeGroup) scaleInIsDue() bool {
	removable := g.object.Status.RemovableNodes
	return len(removable) > 0 && g.now.Sub(removable[0].Since.Time) >= g.object.Spec.ScaleIn.After.Duration
}

// scanIsDue reports whether to search for removable nodes. It is false if the total requests need every node anyway.
func (g *nodeGroup) scanIsDue() bool {
	if g.now.Sub(g.scannedAt) < g.scanInterval {
		return false
	}
	var requested, remaining Resources
	for _, n := range g.nodes {
		requested.add(&n.requested, 1)
	}
	remaining.add(&g.capacity, int64(len(g.nodes)-1))
	return requested.within(&remaining)
}

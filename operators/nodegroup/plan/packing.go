package plan

import (
	corev1 "k8s.io/api/core/v1"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/format/render"
	"github.com/metapilot/metapilot/internal/node/nodefit"
	"github.com/metapilot/metapilot/internal/node/nodepack"
	"github.com/metapilot/metapilot/internal/node/nodeusage"
	"github.com/metapilot/metapilot/internal/sizing/savings"
)

// load is the usage of a node in a group with packing, where pods request less CPU and overloaded nodes are relieved.
type load struct {
	// hot is the resource whose usage is above packing.hotPercent, which makes the node "hot". It is empty if none is.
	hot corev1.ResourceName
	// freeCPU and freeMemory are the millicores and bytes that moved pods may take. Either can be negative.
	freeCPU, freeMemory int64
}

func (g *group) packs() bool {
	return !g.inactive && g.packing != nil && g.packing.Mode == v1alpha1.ModeAuto
}

// computeLoads compares each node's usage and memory requests with the limits of packing.
func (d *decision) computeLoads(g *group) {
	if g.packing == nil || g.packing.Mode == v1alpha1.ModeOff {
		return
	}
	status, target := &v1alpha1.NodeGroupPackingStatus{Mode: g.packing.Mode}, int64(g.packing.TargetPercent)
	g.loads, g.out.Status.Packing = map[string]load{}, status
	for _, node := range g.nodes {
		allocatable, samples := nodepack.Amounts(node.Status.Allocatable), d.Usage.Nodes[node.Name]
		l := load{freeCPU: allocatable.CPU, freeMemory: allocatable.Memory * target / 100}
		for _, pod := range d.podsOn[node.Name] {
			if requests := nodefit.Requests(pod); !nodefit.IsExpendable(pod) {
				l.freeCPU -= requests.Cpu().MilliValue()
				l.freeMemory -= requests.Memory().Value()
			}
		}
		if average, latest, known := samples.Average(d.Now, g.packing.Window.Duration); known && nodefit.IsReady(node) {
			status.MeasuredNodes++
			l.freeCPU = min(l.freeCPU, allocatable.CPU*target/100-max(average, latest))
			l.freeMemory = min(l.freeMemory, allocatable.Memory*target/100-samples[len(samples)-1].Memory)
			l.hot = samples.Hot(d.Now, g.packing.Window.Duration, allocatable, int64(g.packing.HotPercent))
		}
		if l.hot != "" {
			status.HotNodes++
		}
		g.loads[node.Name] = l
	}
}

// reservePackingHeadroom caps the simulated free capacity of packed nodes, so that moves leave some for load spikes.
func reservePackingHeadroom(cluster *nodefit.Cluster, groups []*group) {
	for _, g := range groups {
		for name, l := range g.loads {
			if g.packs() {
				cluster.LimitFree(name, l.freeCPU, l.freeMemory)
			}
		}
	}
}

// markNodes marks nodes as packed, for the cluster-scaler, and as full, so that the scheduler avoids them.
func (d *decision) markNodes(g *group) {
	cpu, memory := g.movingPodNeeds()
	for _, node := range g.nodes {
		l, measured := g.loads[node.Name]
		full := measured && (l.hot != "" || l.freeMemory < memory || cpu > 0 && l.freeCPU < cpu)
		if full {
			g.out.Status.Packing.FullNodes++
		}
		var marks nodepack.Marks
		if g.packs() {
			marks = nodepack.Marks{Full: full, Packed: d.Usage.Watches(node.Name, d.Now, nodepack.MarksOf(node, d.Now).Packed)}
		}
		if after, changed := marks.On(node, d.Now); changed {
			g.update(node, after)
		}
	}
}

// unmarkUngrouped removes the packing marks from nodes that are in no group. The first group's plan carries the changes.
func (d *decision) unmarkUngrouped() {
	for _, node := range d.Cluster.Nodes {
		if d.groupOf[node.Name] != nil || len(d.groups) == 0 {
			continue
		}
		if after, changed := (nodepack.Marks{}).On(node, d.Now); changed {
			d.groups[0].update(node, after)
		}
	}
}

func (d *decision) reportPacking(g *group, usage nodeusage.Usage) {
	status := g.out.Status.Packing
	if status == nil || len(g.nodes) == 0 {
		return
	}
	if saved := d.savingsOn(g.nodes); saved.MostlyMeasured() {
		status.EstimatedNodes = max(g.Spec.MinNodes, int32(usage.NeededWithout(saved.MilliCPU, saved.Memory)))
	}
	switch {
	case status.MeasuredNodes == 0 && d.Usage.Error != "":
		g.stall(reasonUsageUnavailable, "packing has no usage of the nodes, so pods return to their usual CPU requests; "+
			"install or repair metrics-server: "+d.Usage.Error)
	case status.MeasuredNodes == 0:
		g.note("packing: waiting for %s of node usage", g.packing.Window.Duration)
	case g.packs():
		g.note("packed: %d full, %d hot", status.FullNodes, status.HotNodes)
	case status.EstimatedNodes == 0:
		g.note("dry run: packing needs more usage history for an estimate")
	default:
		g.note("dry run: packing would need about %s", render.Count(status.EstimatedNodes, "node"))
	}
}

func (d *decision) savingsOn(nodes []*corev1.Node) (saved savings.Sum) {
	for _, node := range nodes {
		for _, pod := range d.podsOn[node.Name] {
			for _, t := range d.targetsOf(pod) {
				saved.Add(t.component, 1)
			}
		}
	}
	return saved
}

package forecast

import (
	"math"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/gitops/report"
	"github.com/metapilot/metapilot/scaler/plan"
)

// fullNodePercent is the utilization at which a node is assumed to be full.
const fullNodePercent = 90

// remediesByLimit has the advice for a node limit that becomes the bottleneck only after the change.
var remediesByLimit = map[v1alpha1.NodeLimit]string{
	v1alpha1.NodeLimitPods:    "smaller requests free no further node: raise the kubelets' maxPods",
	v1alpha1.NodeLimitVolumes: "smaller requests free no further node: use machines that attach more volumes",
}

// addNodeGroups estimates the nodes that the effects free or need, for the groups that each snapshot describes.
func (f *forecast) addNodeGroups(files []snapshotFile) {
	for _, file := range files {
		var addedRequests report.Amounts
		for i := range f.report.Effects {
			if e := &f.report.Effects[i]; file.covers(e.Region) {
				addedRequests = addedRequests.Plus(e.Adds)
			}
		}
		if addedRequests == (report.Amounts{}) {
			continue
		}
		groups := f.nodeGroups[file.name]
		for i := range groups {
			g := &groups[i]
			if g.Packed {
				f.report.Unknown = append(f.report.Unknown, "lower CPU requests are assumed to free no node of the packed NodeGroup "+g.Name)
			}
			if estimate, known := estimateNodes(g, shareOf(g, groups), addedRequests); known {
				estimate.Snapshot = file.name
				f.report.NodeGroups = append(f.report.NodeGroups, estimate)
			}
		}
	}
}

func nodeSize(g *v1alpha1.ReportNodeGroup) (milliCPU, bytes float64) {
	size := plan.SizeOf(v1alpha1.Size{Requests: g.NodeSize}).Requests
	return float64(size.CPU), float64(size.Memory)
}

// shareOf returns a group's share of all requested memory. Changes are split among groups by this share, because a
// snapshot does not record where each pod runs.
func shareOf(g *v1alpha1.ReportNodeGroup, all []v1alpha1.ReportNodeGroup) float64 {
	requested := func(g *v1alpha1.ReportNodeGroup) float64 {
		if g.NodeUsage == nil {
			return 0
		}
		_, bytes := nodeSize(g)
		return bytes * float64(g.Nodes) * float64(max(g.NodeUsage.MemoryPercent, 1))
	}
	var total float64
	for i := range all {
		total += requested(&all[i])
	}
	return requested(g) / max(total, 1)
}

// estimateNodes returns the nodes that a group needs before and after it gets its share of the added requests.
func estimateNodes(g *v1alpha1.ReportNodeGroup, share float64, added report.Amounts) (estimate report.NodeGroup, known bool) {
	milliCPU, bytes := nodeSize(g)
	if g.NodeUsage == nil || g.Nodes == 0 || milliCPU <= 0 || bytes <= 0 {
		return estimate, false
	}
	if g.Packed { // Lower requests do not lower the CPU usage that fills packed nodes, but new tenants add to it.
		added.MilliCPU = max(added.MilliCPU, 0)
	}
	estimate = report.NodeGroup{Name: g.Name, Nodes: int64(g.Nodes)}
	estimate.Before, _ = neededNodes(g, 0, 0)
	after, limit := neededNodes(g, share*float64(added.MilliCPU)/milliCPU, share*float64(added.Bytes)/bytes)
	estimate.After, estimate.LimitedBy = after, string(limit)
	estimate.MonthlyCostChange = (estimate.After - estimate.Before) * (g.MonthlyCost / int64(g.Nodes))
	estimate.Remedy = remediesByLimit[limit]
	if limit == g.NodeUsage.LimitedBy {
		estimate.Remedy = g.NodeUsage.Remedy
	}
	return estimate, true
}

// neededNodes returns how many nodes a group needs, and the resource that determines this. cpu and memory are the
// additional requests, in units of one node.
func neededNodes(g *v1alpha1.ReportNodeGroup, cpu, memory float64) (int64, v1alpha1.NodeLimit) {
	u, limit, maxNodes := g.NodeUsage, v1alpha1.NodeLimitCPU, 0.0
	for _, dimension := range []struct {
		limit   v1alpha1.NodeLimit
		percent int32
		added   float64
	}{
		{v1alpha1.NodeLimitCPU, u.CPUPercent, cpu}, {v1alpha1.NodeLimitMemory, u.MemoryPercent, memory},
		{v1alpha1.NodeLimitPods, u.PodsPercent, 0}, {v1alpha1.NodeLimitVolumes, u.VolumesPercent, 0},
	} {
		if need := (float64(g.Nodes)*float64(dimension.percent) + 100*dimension.added) / fullNodePercent; need > maxNodes {
			limit, maxNodes = dimension.limit, need
		}
	}
	return int64(math.Ceil(maxNodes)), limit
}

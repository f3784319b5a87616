package placement

import (
	"k8s.io/apimachinery/pkg/api/resource"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/node/nodepack"
)

// readNodeUsage imitates the metrics API: it adds a sample for each node, with CPU capped at the node's capacity.
func (g *nodeGroup) readNodeUsage() {
	if g.object.Spec.Packing == nil {
		return
	}
	nodes := make(map[string]nodepack.Samples, len(g.nodes))
	for _, n := range g.nodes {
		sample := nodepack.Sample{At: g.now, CPU: min(n.used[CPU], g.capacity[CPU]), Memory: n.used[Memory]}
		nodes[n.object.Name] = g.usage.Nodes[n.object.Name].With(sample)
	}
	g.usage.Nodes = nodes
}

// readPodUsage samples every pod. On an overloaded node, pods share the CPU in proportion to their demand.
func (g *nodeGroup) readPodUsage() {
	if g.object.Spec.Packing == nil {
		return
	}
	g.usage.Pods = make(map[string]nodepack.Sample, len(g.pods))
	for _, n := range g.nodes {
		demand := max(n.used[CPU], g.capacity[CPU])
		for _, p := range n.pods {
			key := p.object.Namespace + "/" + p.object.Name
			cpu := p.used[CPU] * g.capacity[CPU] / demand
			g.usage.Pods[key] = nodepack.Sample{At: g.now, CPU: cpu, Memory: p.used[Memory]}
		}
	}
}

// scalers returns a ClusterScaler for each tenant. Their mean CPU usage decides which pod is moved off an overloaded
// (hot) node, so they are omitted while there is no such node.
func (g *nodeGroup) scalers() (all []v1alpha1.ClusterScaler) {
	if g.countHotNodes() == 0 {
		return nil
	}
	for _, p := range g.pods { // A tenant's pods are adjacent.
		if p != p.replicas[0] { // The first replica stands for its component.
			continue
		}
		tenant := p.component.Tenant
		if len(all) == 0 || all[len(all)-1].Name != tenant {
			all = append(all, v1alpha1.ClusterScaler{Namespace: namespace, Name: tenant})
		}
		status := &all[len(all)-1].Status
		status.Components = append(status.Components, v1alpha1.ScaledComponent{
			Name:     p.component.Name,
			Replicas: int32(len(p.replicas)),
			MeanCPU:  resource.NewMilliQuantity(p.meanCPU, resource.DecimalSI),
		})
	}
	return all
}

package placement

import (
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/node/nodepack"
)

// readNodeUsage adds a reading of the metrics API for each node. Pods cannot use more CPU than their node has.
func (g *nodeGroup) readNodeUsage() {
	if g.object.Spec.Packing == nil {
		return
	}
	nodes := make(map[string]nodepack.Samples, len(g.nodes))
	for _, n := range g.nodes {
		name := n.object.Name
		nodes[name] = g.usage.Nodes[name].With(nodepack.Sample{At: g.now, CPU: min(n.used[CPU], g.capacity[CPU]), Memory: n.used[Memory]})
	}
	g.usage.Nodes = nodes
}

// readPodUsage reports the pods of an overloaded node with their share of its CPU.
func (g *nodeGroup) readPodUsage() {
	if g.object.Spec.Packing == nil {
		return
	}
	g.usage.Pods = make(map[string]nodepack.Sample, len(g.pods))
	for _, n := range g.nodes {
		for _, p := range n.pods {
			used := p.used[CPU] * g.capacity[CPU] / max(n.used[CPU], g.capacity[CPU])
			g.usage.Pods[p.object.Namespace+"/"+p.object.Name] = nodepack.Sample{At: g.now, CPU: used, Memory: p.used[Memory]}
		}
	}
}

// scalers returns the ClusterScalers while a node is hot. Their mean usage decides which pod is moved.
func (g *nodeGroup) scalers() (all []v1alpha1.ClusterScaler) {
	if g.countHotNodes() == 0 {
		return nil
	}
	for _, p := range g.pods {
		if p != p.replicas[0] {
			continue
		}
		if len(all) == 0 || all[len(all)-1].Name != p.component.Tenant {
			all = append(all, v1alpha1.ClusterScaler{ObjectMeta: metav1.ObjectMeta{Namespace: namespace, Name: p.component.Tenant}})
		}
		status := &all[len(all)-1].Status
		status.Components = append(status.Components, v1alpha1.ScaledComponent{
			Name: p.component.Name, Replicas: int32(len(p.replicas)), MeanCPU: resource.NewMilliQuantity(p.meanCPU, resource.DecimalSI),
		})
	}
	return all
}

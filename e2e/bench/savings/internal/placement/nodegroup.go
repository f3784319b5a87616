package placement

import (
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/node/nodepack"
	"github.com/metapilot/metapilot/operators/nodegroup/plan"
)

// nodeGroup calls plan.Decide, and carries out its plans in place of the machine provider and the NodeOperation
// controller.
type nodeGroup struct {
	*cluster

	object *v1alpha1.NodeGroup
	usage  nodepack.Usage
	// finished are the operations whose result the next decision has to see.
	finished     []v1alpha1.NodeOperation
	scanInterval time.Duration
	scannedAt    time.Time
	decidedAt    time.Time
	actedAt      time.Time // when a decision last added a node, or started or ended an operation

	hotNodes, fullNodes int // at the last decision
}

// newNodeGroup uses the defaults of the CRD, except that scale-in is on, for nodes below 90%.
func newNodeGroup(c *cluster, config *Config) *nodeGroup {
	minutes := func(n time.Duration) *metav1.Duration { return &metav1.Duration{Duration: n * time.Minute} }
	allocatable := c.nodeObject("").Status.Allocatable
	object := &v1alpha1.NodeGroup{
		Namespace: namespace, Name: "nodes", UID: "nodes",
		Spec: v1alpha1.NodeGroupSpec{
			Selector: metav1.LabelSelector{MatchLabels: map[string]string{corev1.LabelArchStable: architecture}},
			Template: v1alpha1.NodeGroupTemplate{CPU: *allocatable.Cpu(), Memory: *allocatable.Memory(), Architecture: architecture},
			MaxNodes: 5000,
			Provider: &v1alpha1.NodeGroupProvider{MachineDeployment: &v1alpha1.MachineDeploymentReference{Name: "nodes"}},
			Rollout:  v1alpha1.NodeGroupRollout{Canaries: 1, BatchSize: 10, Soak: minutes(2)},
			ScaleOut: v1alpha1.NodeGroupScaleOut{Mode: v1alpha1.ModeAuto, Timeout: minutes(15)},
			ScaleIn:  v1alpha1.NodeGroupScaleIn{Mode: v1alpha1.ModeAuto, BelowPercent: 90, After: minutes(10)},
		},
	}
	if config.Packing {
		object.Spec.Packing = &v1alpha1.NodeGroupPacking{Mode: v1alpha1.ModeAuto, TargetPercent: 90, HotPercent: 95, Window: minutes(1)}
	}
	return &nodeGroup{cluster: c, object: object, scanInterval: config.ScanInterval}
}

// decide runs one reconcile. A requested node is Ready at once.
func (g *nodeGroup) decide() {
	deployment := &plan.Deployment{Replicas: int32(len(g.nodes)), Current: true}
	for _, n := range g.nodes {
		deployment.Machines = append(deployment.Machines, plan.Machine{Name: n.object.Name, ProviderID: n.object.Spec.ProviderID, HasNode: true})
	}
	g.readPodUsage()
	p := plan.Decide(plan.Observed{
		Now: g.now, Namespace: namespace, Groups: []plan.Group{{NodeGroup: g.object, Deployment: deployment}},
		Cluster: g.snapshot(), Scalers: g.scalers(), Operations: g.finished, Usage: g.usage,
	})[0]
	if p.Replicas != nil || len(p.CreateOperations)+len(g.finished) > 0 {
		g.actedAt = g.now
	}
	g.object.Status, g.finished, g.decidedAt = p.Status, nil, g.now
	g.hotNodes, g.fullNodes = g.countHotNodes(), g.countFullNodes()
	for _, change := range p.Nodes {
		g.node(change.After.Name).object = change.After
	}
	for p.Replicas != nil && len(g.nodes) < int(*p.Replicas) {
		g.addNode()
	}
	for _, op := range p.CreateOperations {
		g.operate(op)
	}
}

// operate completes a NodeOperation immediately. After a successful scale-in, both the node and the operation are gone.
func (g *nodeGroup) operate(op *v1alpha1.NodeOperation) {
	n, isScaleIn := g.node(op.Spec.Nodes.Names[0]), len(op.Spec.Pods) == 0
	pods := slices.DeleteFunc(slices.Clone(n.pods), func(p *pod) bool {
		return !isScaleIn && !slices.Contains(op.Spec.Pods, v1alpha1.PodReference{Namespace: p.object.Namespace, Name: p.object.Name})
	})
	moved := g.evict(pods)
	if isScaleIn {
		g.moves.ScaleIn += float64(moved)
	} else {
		g.moves.Relief += float64(moved)
	}
	switch {
	case moved < len(pods):
		op.Status.Phase = v1alpha1.NodeOperationFailed
	case isScaleIn:
		g.nodes = without(g.nodes, n)
		g.object.Status.RemovableNodes = slices.DeleteFunc(g.object.Status.RemovableNodes,
			func(r v1alpha1.RemovableNode) bool { return r.Name == n.object.Name })
		return
	default:
		op.Status.Phase = v1alpha1.NodeOperationSucceeded
	}
	g.finished = append(g.finished, *op)
}

package plan

import (
	"fmt"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/operators/internal/phase"
)

// purpose is why a group runs a NodeOperation. It is the suffix of the operation's name, so that the API server admits
// only one of each.
type purpose string

const (
	repair  purpose = "repair"
	move    purpose = "move"   // moves a pod whose scale-up does not fit on its node
	relief  purpose = "relief" // moves a pod off an overloaded node
	upgrade purpose = "upgrade"
	scaleIn purpose = "scale-in"
)

// componentAnnotation is on an operation that moves a pod. Its value names the pod's component.
const componentAnnotation = "metapilot.io/moved-component"

func (p purpose) reason() string {
	return map[purpose]string{
		repair: ReasonRepairing, move: ReasonMovingPod, relief: reasonRelievingNode, upgrade: ReasonUpgrading, scaleIn: ReasonScalingIn,
	}[p]
}

func (g *group) mode(p purpose) v1alpha1.ModeType {
	return map[purpose]v1alpha1.ModeType{
		repair: g.Spec.Repair.Mode, move: g.Spec.ScaleOut.Mode, upgrade: g.Spec.Upgrade.Mode, scaleIn: g.Spec.ScaleIn.Mode,
	}[p]
}

// nodeOf returns the name of the node that an operation drains, or "" if op is nil.
func nodeOf(op *v1alpha1.NodeOperation) string {
	if op == nil || len(op.Spec.Nodes.Names) == 0 {
		return ""
	}
	return op.Spec.Nodes.Names[0]
}

func (g *group) createOperation(p purpose, node string, pods ...v1alpha1.PodReference) *v1alpha1.NodeOperation {
	op := &v1alpha1.NodeOperation{
		Namespace: g.Namespace, Name: g.Name + "." + string(p), Labels: map[string]string{v1alpha1.NodeGroupLabel: g.Name},
		OwnerReferences: []metav1.OwnerReference{g.ownerReference()},
		Spec:            v1alpha1.NodeOperationSpec{Nodes: v1alpha1.NodeSelection{Names: []string{node}}, Pods: pods},
	}
	g.operations[p] = op
	g.out.CreateOperations = append(g.out.CreateOperations, op)
	g.busy = phase.Wait(p.reason(), describe(p, op))
	return op
}

func describe(p purpose, op *v1alpha1.NodeOperation) string {
	if pods := op.Spec.Pods; len(pods) > 0 {
		why := "is too full for its scale-up"
		if p == relief {
			why = "is short of CPU"
		}
		return fmt.Sprintf("NodeOperation %s moves pod %s/%s off node %s, which %s",
			op.Name, pods[0].Namespace, pods[0].Name, nodeOf(op), why)
	}
	return fmt.Sprintf("NodeOperation %s drains node %s", op.Name, nodeOf(op))
}

func (d *decision) startOperations(g *group) {
	if g.mayRelieve() && g.operations[relief] == nil {
		d.startRelief(g)
	}
	if g.mayDrain() && g.replace != nil && g.operations[g.replaceFor] == nil {
		d.startReplacement(g)
	}
	if g.allows(move) && g.operations[move] == nil {
		d.startMove(g)
	}
	if g.allows(scaleIn) && g.isIdle() && (g.Deployment == nil || g.Deployment.canScaleDownSafely(nil)) {
		d.startScaleIn(g)
	}
}

// isIdle reports whether the group has no operation and no unhealthy or pending node, so a non-urgent drain may start.
func (g *group) isIdle() bool {
	return len(g.operations) == 0 && len(g.unhealthy) == 0 && g.upcoming+g.nodesToRequest == 0
}

// startReplacement drains a node once all its pods fit elsewhere.
func (d *decision) startReplacement(g *group) {
	for _, dem := range d.demand {
		if dem.kind != displacedPod || dem.owner != g || dem.node != "" {
			continue
		}
		if dem.group == nil || dem.denied { // No group can add a node for the pod.
			g.stall(ReasonDrainBlocked, fmt.Sprintf("cannot %s node %s: pod %s fits on no other node, and none can be "+
				"requested for it; add capacity", g.replaceFor, g.replace.Name, podName(dem.pod)))
		}
		return
	}
	if g.replaceFor == repair || g.isIdle() {
		g.createOperation(g.replaceFor, g.replace.Name)
	}
}

// startMove moves a pod whose scale-up fits on another node. The scaler resizes it there.
func (d *decision) startMove(g *group) {
	for _, dem := range d.demand {
		if dem.kind != blockedGrowth || dem.node == "" || dem.node == dem.running.Spec.NodeName || d.mover(dem) != g {
			continue
		}
		source := dem.running.Spec.NodeName
		if !g.mayMove(dem.target, source) || d.inOperation(source) {
			continue
		}
		g.startPodMove(move, dem, dem.target.name())
		return
	}
}

// mover returns the group that moves a pod: that of the destination node, or else that of the pod's current node.
func (d *decision) mover(dem *demand) *group {
	if g := d.groupOf[dem.node]; g != nil && g.providerOK && !g.Spec.CatchAll {
		return g
	}
	return d.groupOf[dem.running.Spec.NodeName]
}

// mayMove limits how often a component's pods are moved, because the scheduler may choose another full node.
func (g *group) mayMove(t *target, node string) bool {
	var moves int32
	for _, b := range g.out.Status.Backoffs {
		if b.Component == t.name() {
			moves++
		}
	}
	return !g.backingOff(node, t.name()) && moves <= t.component.Replicas
}

func (d *decision) inOperation(node string) bool {
	return slices.ContainsFunc(d.Operations, func(op v1alpha1.NodeOperation) bool {
		return !op.Finished() && !op.Spec.DryRun &&
			slices.ContainsFunc(op.Status.Nodes, func(n v1alpha1.DrainedNode) bool { return n.Name == node })
	})
}

// startScaleIn removes one node at a time in the whole cluster, because the simulation knows nothing of other drains.
func (d *decision) startScaleIn(g *group) {
	removable := g.out.Status.RemovableNodes
	draining := slices.ContainsFunc(d.Operations, func(op v1alpha1.NodeOperation) bool {
		return op.Status.Phase == v1alpha1.NodeOperationPreparing || op.Status.Phase == v1alpha1.NodeOperationDraining ||
			op.Labels[v1alpha1.NodeGroupLabel] != "" && !op.Finished()
	})
	if len(removable) > 0 && !draining && !d.shrinking && d.Now.Sub(removable[0].Since.Time) >= g.Spec.ScaleIn.After.Duration {
		d.shrinking = true
		g.createOperation(scaleIn, removable[0].Name)
	}
}

func (g *group) backingOff(node, component string) bool {
	return hasBackoff(g.out.Status.Backoffs, node, component)
}

func hasBackoff(backoffs []v1alpha1.NodeGroupBackoff, node, component string) bool {
	return slices.ContainsFunc(backoffs, func(b v1alpha1.NodeGroupBackoff) bool {
		return b.Node == node && b.Component == component
	})
}

// backoff is how long an operation is not repeated on a node.
const backoff = 30 * time.Minute

// backOffAndDelete records a backoff against repeating an operation, and deletes the operation once that is stored.
func (d *decision) backOffAndDelete(g *group, op *v1alpha1.NodeOperation, failure string) {
	node, component := nodeOf(op), op.Annotations[componentAnnotation]
	if hasBackoff(g.Status.Backoffs, node, component) {
		g.deleteOperation(op)
	} else {
		g.out.Status.Backoffs = append(g.out.Status.Backoffs, v1alpha1.NodeGroupBackoff{
			Node: node, Component: component, Message: failure, Until: metav1.NewTime(d.Now.Add(backoff).Truncate(time.Second)),
		})
	}
}

// deleteOperation deletes an operation. If it has not finished, that cancels it and uncordons its node.
func (g *group) deleteOperation(op *v1alpha1.NodeOperation) {
	g.out.DeleteOperations = append(g.out.DeleteOperations, op)
}

// drainedNode returns the node of an operation, or nil if it is gone.
func (d *decision) drainedNode(op *v1alpha1.NodeOperation) *corev1.Node {
	node := d.nodes[nodeOf(op)]
	if node != nil && len(op.Status.Nodes) > 0 && op.Status.Nodes[0].UID != node.UID {
		return nil
	}
	return node
}

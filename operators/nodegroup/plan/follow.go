package plan

import (
	"fmt"
	"time"

	corev1 "k8s.io/api/core/v1"
	apimeta "k8s.io/apimachinery/pkg/api/meta"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/node/nodefit"
	"github.com/metapilot/metapilot/operators/internal/phase"
)

const (
	// blockedTimeout is how long an operation may be unable to start before another node gets its turn.
	blockedTimeout = 5 * time.Minute
	// cacheGrace is how long the cached node and pods may contradict a finished drain.
	cacheGrace = time.Minute
)

// followOperations cancels the group's operations or removes the nodes that they have drained.
func (d *decision) followOperations(g *group) {
	for _, p := range []purpose{repair, move, relief, upgrade, scaleIn} {
		switch op := g.operations[p]; {
		case op == nil: // The group has no operation with this purpose.
		case op.DeletionTimestamp != nil:
			g.setProgressing(p.reason(), "waiting for the deletion of NodeOperation "+op.Name)
		default:
			d.follow(g, p, op)
		}
	}
	g.unmarkAborted()
	for _, b := range g.out.Status.Backoffs {
		if b.Message != "" && d.nodes[b.Node] != nil {
			g.stall(ReasonDrainBlocked, fmt.Sprintf("node %s: %s; the next attempt is at %s, or on a reconcile request",
				b.Node, b.Message, b.Until.UTC().Format(time.RFC3339)))
		}
	}
}

// unmarkAborted removes the delete annotation from the Machine of an aborted scale-in. The annotation stays if the
// replicas were already lowered, because Cluster API would then delete another Machine.
func (g *group) unmarkAborted() {
	deployment := g.Deployment
	if !g.providerOK || deployment == nil || g.operations[scaleIn] != nil || int(deployment.Replicas) < len(deployment.Machines) {
		return
	}
	for i := range deployment.Machines {
		if m := &deployment.Machines[i]; m.MarkedByUs && !m.Deleting {
			g.out.UnmarkMachine = m
		}
	}
}

func (d *decision) follow(g *group, p purpose, op *v1alpha1.NodeOperation) {
	g.busy = phase.Wait(p.reason(), describe(p, op))
	node := d.drainedNode(op)
	switch {
	case node == nil:
		g.deleteOperation(op)
	case !op.Finished():
		d.followDrain(g, p, op, node)
	case op.Status.Phase != v1alpha1.NodeOperationSucceeded:
		failure := "NodeOperation " + op.Name + " is " + op.Status.Phase
		if ready := apimeta.FindStatusCondition(op.Status.Conditions, v1alpha1.ReadyCondition); ready != nil {
			failure += ": " + ready.Message
		}
		d.backOffAndDelete(g, op, failure)
	case p == move, p == relief: // These only move a pod, so the node stays.
		d.backOffAndDelete(g, op, "")
	default:
		d.removeNode(g, p, op, node)
	}
}

func (d *decision) followDrain(g *group, p purpose, op *v1alpha1.NodeOperation, node *corev1.Node) {
	stalled := apimeta.FindStatusCondition(op.Status.Conditions, v1alpha1.StalledCondition)
	switch {
	case !g.allows(p) || d.obsolete(g, p, node):
		g.deleteOperation(op)
	case p == scaleIn && g.nodesToRequest+g.nodesDenied > 0: // The group needs more nodes again.
		d.backOffAndDelete(g, op, "")
	case stalled == nil: // The drain is making progress.
	case op.Status.Phase == v1alpha1.NodeOperationPlanning && d.Now.Sub(stalled.LastTransitionTime.Time) >= blockedTimeout:
		d.backOffAndDelete(g, op, stalled.Message)
	default:
		g.stall(ReasonDrainBlocked, "NodeOperation "+op.Name+": "+stalled.Message)
	}
}

func (g *group) allows(p purpose) bool {
	if p == relief {
		return g.mayRelieve()
	}
	return (g.mayDrain() || p == move && g.mayRelieve()) && g.mode(p) == v1alpha1.ModeAuto
}

// obsolete reports whether the reason for a drain has gone.
func (d *decision) obsolete(g *group, p purpose, node *corev1.Node) bool {
	machine := g.machines[node.Name]
	return p != move && p != relief && d.groupOf[node.Name] != g || p == repair && nodefit.IsReady(node) ||
		p == upgrade && (machine == nil || !machine.Outdated)
}

// removeNode has the provider remove a drained node.
func (d *decision) removeNode(g *group, p purpose, op *v1alpha1.NodeOperation, node *corev1.Node) {
	var waited time.Duration
	if op.Status.CompletionTime != nil {
		waited = d.Now.Sub(op.Status.CompletionTime.Time)
	}
	g.busy = phase.Wait(p.reason(), "waiting for the provider to remove the drained node "+node.Name)
	switch machine := g.machines[node.Name]; {
	case !node.Spec.Unschedulable || len(d.movablePods(node.Name)) > 0:
		if waited >= cacheGrace {
			d.backOffAndDelete(g, op, "it was uncordoned or has received pods after its drain, so it was not removed")
		}
		return
	case d.dataLostWith(node.Name) != "":
		d.backOffAndDelete(g, op, d.dataLostWith(node.Name))
		return
	case machine != nil && !machine.Deleting && g.mayRemove(p, machine):
		g.removeMachine(p, machine)
	}
	if waited >= g.Spec.ScaleOut.Timeout.Duration {
		g.stall(ReasonNodeNotRemoved, fmt.Sprintf("node %s is drained, but has not been removed within %s; check the "+
			"provider and the group's mode, and remove the node or uncordon it", node.Name, g.Spec.ScaleOut.Timeout.Duration))
	}
}

func (g *group) mayRemove(p purpose, machine *Machine) bool {
	return g.providerOK && !g.breakerOpen && (g.mode(p) == v1alpha1.ModeAuto || machine.Marked)
}

// removeMachine takes the next step to remove a Machine. A scale-in first annotates it for deletion, and then lowers
// the replicas. That happens only once, because the replicas then differ from the number of Machines.
func (g *group) removeMachine(p purpose, machine *Machine) {
	deployment := g.Deployment
	switch {
	case p != scaleIn:
		g.out.DeleteMachine = machine
	case deployment.rollingOut() && int(deployment.Replicas) >= len(deployment.Machines):
		g.out.DeleteMachine = machine // Cluster API replaces it, but a scale-down could delete another Machine.
	case !deployment.canScaleDownSafely(machine): // Wait, because a scale-down could delete another Machine.
	case !machine.Marked:
		g.out.MarkMachine = machine
	default:
		g.out.Replicas = new(deployment.Replicas - 1)
	}
}

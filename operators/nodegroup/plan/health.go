package plan

import (
	"fmt"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"
	apimeta "k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/node/nodefit"
)

// breakerCooldown is how long drains stay suspended after a mass failure of nodes, so that the last ones can recover.
const breakerCooldown = 10 * time.Minute

// assess counts the group's nodes, and decides whether it may drain any and which to replace next.
func (d *decision) assess(g *group) {
	g.linkProvider()
	d.countNodes(g)
	g.out.Status.Unhealthy, g.out.Status.Outdated = int32(len(g.unhealthy)), int32(len(g.outdated))
	d.checkBreaker(g)
	d.checkJoinTimeout(g)
	d.chooseReplacement(g)
}

// starting reports whether a node is new and does not take pods yet.
func (d *decision) starting(g *group, node *corev1.Node) bool {
	return !isUsable(node) && d.Now.Sub(node.CreationTimestamp.Time) < g.Spec.ScaleOut.Timeout.Duration
}

// leaving reports whether a node is being removed.
func (g *group) leaving(node *corev1.Node) bool {
	machine := g.machines[node.Name]
	return node.DeletionTimestamp != nil || machine != nil && machine.Deleting || nodeOf(g.operations[scaleIn]) == node.Name
}

func (d *decision) countNodes(g *group) {
	var joined int32 // Machines whose node has joined
	for _, node := range g.nodes {
		machine := g.machines[node.Name]
		if d.starting(g, node) && !g.leaving(node) {
			g.upcoming++
			continue
		}
		if machine != nil && !machine.Deleting {
			joined++
		}
		if !g.leaving(node) {
			g.countStaying(node, machine)
		}
	}
	if g.Deployment != nil {
		g.upcoming = max(0, g.Deployment.Replicas-joined)
	}
	g.size += g.upcoming
}

func (g *group) countStaying(node *corev1.Node, machine *Machine) {
	g.size++
	if !nodefit.IsReady(node) {
		g.unhealthy = append(g.unhealthy, node)
	}
	if machine != nil && machine.Outdated {
		g.outdated = append(g.outdated, node)
	}
}

// tooManyFailures returns a message if so many nodes are not Ready that they probably have a common cause, or "".
func (d *decision) tooManyFailures(g *group) string {
	percent := int(g.Spec.Repair.MaxUnhealthyPercent)
	exceeds := func(failed, all int) bool { return failed > (all*percent+99)/100 } // The limit is rounded up.
	if exceeds(len(g.unhealthy), len(g.nodes)) {
		return fmt.Sprintf("%d of the group's %d nodes are not Ready (%s)", len(g.unhealthy), len(g.nodes), names(g.unhealthy))
	}
	failed := 0
	for _, node := range d.Cluster.Nodes {
		if !nodefit.IsReady(node) && !d.starting(g, node) {
			failed++
		}
	}
	if exceeds(failed, len(d.Cluster.Nodes)) {
		return fmt.Sprintf("%d of the cluster's %d nodes are not Ready", failed, len(d.Cluster.Nodes))
	}
	return ""
}

// checkBreaker opens a circuit breaker, which suspends all drains, during a mass failure and for breakerCooldown.
func (d *decision) checkBreaker(g *group) {
	status := &g.out.Status
	if failures := d.tooManyFailures(g); failures != "" {
		message := failures + ", which exceeds spec.repair.maxUnhealthyPercent, so no node is drained; look for a common cause"
		g.breakerOpen, status.BreakerClosesAt = true, nil
		g.setCondition(v1alpha1.NodesHealthyCondition, false, ReasonBreakerOpen, message)
		g.stall(ReasonBreakerOpen, message)
		return
	}
	before := apimeta.FindStatusCondition(g.Status.Conditions, v1alpha1.NodesHealthyCondition)
	if before != nil && before.Reason == ReasonBreakerOpen && status.BreakerClosesAt == nil {
		status.BreakerClosesAt = new(metav1.NewTime(d.Now.Add(breakerCooldown).Truncate(time.Second)))
	}
	if closes := status.BreakerClosesAt; closes != nil && d.Now.Before(closes.Time) && !g.Retry {
		message := "nodes have recovered, and drains resume at " + closes.UTC().Format(time.RFC3339)
		g.breakerOpen = true
		g.setCondition(v1alpha1.NodesHealthyCondition, false, ReasonBreakerOpen, message)
		g.setProgressing(ReasonBreakerOpen, message)
		return
	}
	status.BreakerClosesAt = nil
	if len(g.unhealthy) > 0 {
		g.setCondition(v1alpha1.NodesHealthyCondition, false, ReasonNodesNotReady, "not Ready: "+names(g.unhealthy))
		g.note("not Ready: %s", names(g.unhealthy))
		return
	}
	g.setCondition(v1alpha1.NodesHealthyCondition, true, ReasonHealthy, "no node has failed")
}

// checkJoinTimeout sets g.joinTimedOut if requested nodes are overdue. Each new node restarts the timeout.
func (d *decision) checkJoinTimeout(g *group) {
	since := g.Status.WaitingSince
	if since == nil || g.Retry || g.Deployment != nil && g.upcoming == 0 {
		return
	}
	if slices.ContainsFunc(g.nodes, func(n *corev1.Node) bool { return isUsable(n) && n.CreationTimestamp.After(since.Time) }) {
		return
	}
	g.out.Status.WaitingSince = since
	g.joinTimedOut = d.Now.Sub(since.Time) >= g.Spec.ScaleOut.Timeout.Duration
}

// chooseReplacement picks the node to repair, or else the one to upgrade. Its pods then need capacity elsewhere.
func (d *decision) chooseReplacement(g *group) {
	for _, p := range []purpose{repair, upgrade} {
		if op := g.operations[p]; op != nil && !op.Finished() {
			g.replace, g.replaceFor = d.nodes[nodeOf(op)], p
			return
		}
		if node := d.nextToReplace(g, p); node != nil {
			g.replace, g.replaceFor = node, p
			return
		}
	}
}

func (d *decision) nextToReplace(g *group, p purpose) *corev1.Node {
	candidates := d.dueForReplacement(g, p)
	if len(candidates) == 0 || g.mode(p) == v1alpha1.ModeOff {
		return nil
	}
	if g.mode(p) == v1alpha1.ModeDryRun || g.Spec.Provider == nil {
		g.note("dry run: would %s %s", p, names(candidates))
		return nil
	}
	if !g.mayDrain() || g.operations[p] != nil {
		return nil
	}
	g.setProgressing(p.reason(), fmt.Sprintf("preparing to %s %s", p, names(candidates)))
	for _, node := range candidates {
		if lost := d.dataLostWith(node.Name); lost != "" {
			g.stall(ReasonDrainBlocked, fmt.Sprintf("cannot %s node %s: %s", p, node.Name, lost))
		} else if !g.backingOff(node.Name, "") { // A backoff without a component is that of a whole-node drain.
			return node
		}
	}
	return nil
}

func (d *decision) dueForReplacement(g *group, p purpose) []*corev1.Node {
	if p == upgrade {
		if g.Deployment == nil || !g.Deployment.OnDelete || len(g.unhealthy) > 0 {
			return nil
		}
		return g.outdated
	}
	return slices.DeleteFunc(slices.Clone(g.unhealthy), func(node *corev1.Node) bool {
		_, since := nodeReady(node)
		return d.Now.Sub(since) < g.Spec.Repair.After.Duration || !g.replaceable(node)
	})
}

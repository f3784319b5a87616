package plan

import (
	"cmp"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/node/nodefit"
)

const (
	// maxListedRemovable is the length of status.removableNodes.
	maxListedRemovable = 50

	scaleDownDisabledAnnotation = "cluster-autoscaler.kubernetes.io/scale-down-disabled"
	doNotDisruptAnnotation      = "karpenter.sh/do-not-disrupt"
)

// consolidation simulates the removal of nodes, one after another.
type consolidation struct {
	*decision
	cluster  *nodefit.Cluster
	received map[string]bool // nodes that take pods of removed ones, and so stay
}

// findRemovable lists the nodes that can all be removed together. Groups in mode Auto choose before those in DryRun.
func (d *decision) findRemovable(groups []*group) {
	c := consolidation{d, d.simulate(d.Cluster.Nodes), map[string]bool{}}
	reservePackingHeadroom(c.cluster, groups)
	for _, mode := range []v1alpha1.ModeType{v1alpha1.ModeAuto, v1alpha1.ModeDryRun} {
		for _, g := range groups {
			if g.Spec.ScaleIn.Mode == mode && g.upcoming+g.nodesToRequest+g.nodesDenied == 0 && g.replace == nil {
				c.shrink(g)
			}
		}
	}
}

func (c *consolidation) shrink(g *group) {
	status := &g.out.Status
	since := map[string]metav1.Time{}
	for _, known := range g.Status.RemovableNodes {
		since[known.Name] = known.Since
	}
	var removed []*corev1.Node
	for _, node := range c.candidates(g, since) {
		if g.size-int32(len(g.unhealthy))-status.Removable <= g.Spec.MinNodes || !c.remove(g, node) {
			continue
		}
		status.Removable++
		removed = append(removed, node)
		if _, known := since[node.Name]; !known {
			since[node.Name] = metav1.NewTime(c.Now.Truncate(time.Second))
		}
		if status.Removable <= maxListedRemovable {
			status.RemovableNodes = append(status.RemovableNodes, v1alpha1.RemovableNode{Name: node.Name, Since: since[node.Name]})
		}
	}
	switch {
	case len(removed) == 0: // There is nothing to report.
	case g.Spec.ScaleIn.Mode == v1alpha1.ModeDryRun || g.Spec.Provider == nil:
		g.note("dry run: would remove %s", names(removed))
	default:
		g.note("removable: %s", names(removed))
	}
}

// candidates returns the underused nodes. Those that have been removable longest come first, for a stable choice.
func (c *consolidation) candidates(g *group, since map[string]metav1.Time) []*corev1.Node {
	candidates := slices.DeleteFunc(slices.Clone(g.nodes), func(node *corev1.Node) bool {
		protected := node.Annotations[scaleDownDisabledAnnotation] == "true" || node.Annotations[doNotDisruptAnnotation] == "true"
		return protected || !isUsable(node) || node.Spec.Unschedulable || g.leaving(node) || !g.replaceable(node) ||
			g.backingOff(node.Name, "") || c.cluster.Utilization(node.Name) >= float64(g.Spec.ScaleIn.BelowPercent)
	})
	age := func(node *corev1.Node) time.Duration {
		if at, known := since[node.Name]; known {
			return c.Now.Sub(at.Time)
		}
		return -1
	}
	slices.SortStableFunc(candidates, func(a, b *corev1.Node) int {
		return cmp.Or(cmp.Compare(age(b), age(a)), cmp.Compare(c.cluster.Utilization(a.Name), c.cluster.Utilization(b.Name)))
	})
	return candidates
}

// remove takes a node out of the simulation if its pods, and the waiting pods that fit now, fit on the other nodes.
func (c *consolidation) remove(g *group, node *corev1.Node) bool {
	if c.received[node.Name] || c.dataLostWith(node.Name) != "" {
		return false
	}
	checkpoint := c.cluster.Mark()
	c.cluster.Exclude(node.Name)
	var destinations []string
	for _, pod := range c.movablePods(node.Name) {
		destination, _ := c.cluster.Place(c.withUsage(g, pod), c.volumesAfterMove(pod)...)
		destinations = append(destinations, destination)
		if destination == "" {
			break
		}
	}
	if slices.Contains(destinations, "") || !c.demandFits() || c.planDrain(node.Name).Problem.Reason != "" {
		c.cluster.Rollback(checkpoint)
		return false
	}
	for _, destination := range destinations {
		c.received[destination] = true
	}
	return true
}

func (c *consolidation) demandFits() bool {
	defer c.cluster.Rollback(c.cluster.Mark()) // Mark runs now, so the trial placements are undone.
	for _, dem := range c.demand {
		if dem.node == "" {
			continue
		}
		if node, _ := c.cluster.Place(dem.pod, dem.volumes...); node == "" {
			return false
		}
	}
	return true
}

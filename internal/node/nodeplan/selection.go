package nodeplan

import (
	"cmp"
	"fmt"
	"slices"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/node/nodefit"
)

// candidates returns the nodes that meet all criteria, in the selection's order.
func (p *Planner) candidates(s v1alpha1.NodeSelection) ([]*corev1.Node, Problem) {
	selector, err := metav1.LabelSelectorAsSelector(cmp.Or(s.Selector, &metav1.LabelSelector{}))
	if err != nil {
		return nil, Problem{v1alpha1.InvalidNodeSelectorReason, "invalid node selector: " + err.Error()}
	}
	for _, name := range s.Names {
		if p.nodeByName[name] == nil {
			return nil, Problem{v1alpha1.NoNodesSelectedReason, fmt.Sprintf("node %q does not exist; correct the name", name)}
		}
	}
	nodes := slices.DeleteFunc(slices.Clone(p.nodes), func(n *corev1.Node) bool {
		return !selector.Matches(labels.Set(n.Labels)) || !p.meetsCriteria(s, n) || isProtectedControlPlane(s, n)
	})
	if len(nodes) == 0 {
		return nil, Problem{v1alpha1.NoNodesSelectedReason,
			fmt.Sprintf("none of the %d nodes meets all criteria; check or widen the selection", len(p.nodes))}
	}
	ranks := make(map[*corev1.Node]float64, len(nodes))
	for _, n := range nodes {
		ranks[n] = p.rank(s.OrderBy, n)
	}
	slices.SortStableFunc(nodes, func(a, b *corev1.Node) int { return cmp.Compare(ranks[a], ranks[b]) })
	return nodes, Problem{}
}

// isProtectedControlPlane reports whether an automatic selection must skip a node, because it runs the meta cluster's
// own control plane. Such a node looks empty, as it has only static pods.
func isProtectedControlPlane(s v1alpha1.NodeSelection, n *corev1.Node) bool {
	_, controlPlane := n.Labels["node-role.kubernetes.io/control-plane"]
	_, master := n.Labels["node-role.kubernetes.io/master"]
	automatic := s.Empty || s.UtilizationBelowPercent > 0 || s.OlderThan != nil || s.Count > 0
	return (controlPlane || master) && automatic && len(s.Names) == 0
}

func (p *Planner) meetsCriteria(s v1alpha1.NodeSelection, n *corev1.Node) bool {
	switch {
	case len(s.Names) > 0 && !slices.Contains(s.Names, n.Name):
		return false
	case s.Empty && slices.ContainsFunc(p.residents[n.Name], func(pod *corev1.Pod) bool { return !nodefit.IsExpendable(pod) }):
		return false
	case s.UtilizationBelowPercent > 0 && p.fit.Utilization(n.Name) >= float64(s.UtilizationBelowPercent):
		return false
	}
	return s.OlderThan == nil || p.now.Sub(n.CreationTimestamp.Time) >= s.OlderThan.Duration
}

// rank returns a node's sort key. Nodes with lower values are drained first.
func (p *Planner) rank(order v1alpha1.NodeOrder, n *corev1.Node) float64 {
	switch order {
	case v1alpha1.NameOrder:
		return 0
	case v1alpha1.OldestOrder:
		return float64(n.CreationTimestamp.Unix())
	case v1alpha1.LeastUtilizedOrder:
		return p.fit.Utilization(n.Name)
	default:
		impact := p.fit.Utilization(n.Name) / 1000 // Utilization only breaks ties.
		for _, pod := range p.residents[n.Name] {
			impact += p.impact(pod)
		}
		return impact
	}
}

// impact scores how much moving a pod disrupts its tenant. Growing a single member restarts its API servers twice.
func (p *Planner) impact(pod *corev1.Pod) float64 {
	if _, ours := tenantKey(pod); !ours {
		return 0
	}
	if !isMember(pod) {
		if pod.Labels[v1alpha1.ComponentLabel] == apiServer {
			return 2
		}
		return 1
	}
	switch ec := p.etcdOf(pod); {
	case ec == nil || len(ec.Status.Members) <= 1:
		return 10
	case ec.Status.Leader == pod.Name:
		return 5
	}
	return 4
}

// planByCount takes up to spec.nodes.count of the candidates, and skips those that cannot be drained along with the
// earlier ones. A node that is cordoned already is taken only if it is named.
func (p *Planner) planByCount(spec v1alpha1.NodeOperationSpec, candidates []*corev1.Node) Result {
	chosen, firstSkipped := p.choose(spec, candidates)
	for ; len(chosen) > 0; chosen = chosen[:len(chosen)-1] { // A fresh placement may pack the pods less tightly.
		if r := p.try(spec, chosen); r.Problem == (Problem{}) {
			return r
		}
	}
	if firstSkipped != nil {
		if r := p.try(spec, []*corev1.Node{firstSkipped}); r.Problem != (Problem{}) {
			r.Problem.Message = "no matching node can be drained; the first: " + r.Problem.Message
			return r
		}
	}
	return Result{Problem: Problem{v1alpha1.NoNodesSelectedReason,
		fmt.Sprintf("the %d matching nodes are cordoned or being drained already", len(candidates))}}
}

func (p *Planner) choose(spec v1alpha1.NodeOperationSpec, candidates []*corev1.Node) (chosen []*corev1.Node, firstSkipped *corev1.Node) {
	defer p.fit.Rollback(p.fit.Mark())
	arrivals := map[string][]Move{}
	for _, node := range candidates {
		if len(chosen) == int(spec.Nodes.Count) {
			break
		}
		if p.held[node.Name] != "" || (node.Spec.Unschedulable && len(spec.Nodes.Names) == 0) {
			continue
		}
		mark := p.fit.Mark()
		p.fit.Exclude(node.Name)
		moves := p.movesOf(spec, node)
		for _, m := range arrivals[node.Name] { // Pods that were planned to move here need another destination.
			p.place(&m)
			moves = append(moves, m)
		}
		if FirstBlocked(moves) != (Problem{}) || p.fit.Schedulable() == 0 {
			p.fit.Rollback(mark)
			firstSkipped = cmp.Or(firstSkipped, node)
			continue
		}
		chosen = append(chosen, node)
		for _, m := range moves {
			arrivals[m.Destination] = append(arrivals[m.Destination], m)
		}
	}
	return chosen, firstSkipped
}

package nodeplan

import (
	"cmp"
	"fmt"
	"slices"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/node/nodefit"
)

// Problem is the reason and message of a condition. The zero value means that there is none.
type Problem struct{ Reason, Message string }

// Result is the plan for a set of nodes.
type Result struct {
	// Nodes and Moves are in the order of draining.
	Nodes []*corev1.Node
	Moves []Move
	// Problem is what is wrong with the selection, or else what blocks the first blocked pod.
	Problem Problem
	// Partial is true if only some of the nodes' pods are to move.
	Partial bool
}

// Hold marks nodes as being drained by an operation. They take no pods, and no other plan may select them.
func (p *Planner) Hold(operation string, nodes []*corev1.Node) {
	for _, node := range nodes {
		p.held[node.Name] = operation
		p.fit.Exclude(node.Name)
	}
}

// NodesOf returns the nodes of a running operation that still exist, and nil for any other operation.
func (p *Planner) NodesOf(op *v1alpha1.NodeOperation) (nodes []*corev1.Node) {
	for _, selected := range op.Status.Nodes {
		if node := p.nodeByName[selected.Name]; IsRunning(op) && node != nil && node.UID == selected.UID {
			nodes = append(nodes, node)
		}
	}
	return nodes
}

// IsRunning reports whether an operation has selected its nodes and has not finished.
func IsRunning(op *v1alpha1.NodeOperation) bool {
	return slices.Contains([]string{
		v1alpha1.NodeOperationPreparing, v1alpha1.NodeOperationDraining, v1alpha1.NodeOperationCancelling,
	}, op.Status.Phase)
}

// Plan selects nodes and plans their drain. It has no effect on later plans.
func (p *Planner) Plan(spec v1alpha1.NodeOperationSpec) Result {
	nodes, problem := p.candidates(spec.Nodes)
	if problem != (Problem{}) {
		return Result{Problem: problem}
	}
	if spec.Nodes.Count > 0 {
		return p.planByCount(spec, nodes)
	}
	for _, node := range nodes {
		if holder := p.held[node.Name]; holder != "" {
			return Result{Problem: Problem{v1alpha1.NodeInUseReason,
				fmt.Sprintf("NodeOperation %s is draining node %s; wait for it to finish, or cancel it", holder, node.Name)}}
		}
	}
	return p.try(spec, nodes)
}

func (p *Planner) try(spec v1alpha1.NodeOperationSpec, nodes []*corev1.Node) Result {
	defer p.fit.Rollback(p.fit.Mark())
	before := p.fit.Schedulable()
	for _, node := range nodes {
		p.fit.Exclude(node.Name)
	}
	leavesNone := len(nodes) == len(p.nodes) || (before > 0 && p.fit.Schedulable() == 0)
	if leavesNone && spec.Mode != v1alpha1.NodeOperationFollow && len(spec.Pods) == 0 { // Single pods wait for capacity.
		return Result{Problem: Problem{v1alpha1.AllNodesSelectedReason, fmt.Sprintf(
			"the selection matches %d of %d nodes and leaves no schedulable one; narrow it, or set a count", len(nodes), len(p.nodes))}}
	}
	return p.Reserve(spec, nodes)
}

// Reserve plans the drain of the given nodes, and reserves the destinations' capacity against later plans.
func (p *Planner) Reserve(spec v1alpha1.NodeOperationSpec, nodes []*corev1.Node) Result {
	r := Result{Nodes: nodes, Partial: len(spec.Pods) > 0 || spec.Mode == v1alpha1.NodeOperationFollow}
	for _, node := range nodes {
		p.fit.Exclude(node.Name)
	}
	for _, node := range nodes {
		r.Moves = append(r.Moves, p.movesOf(spec, node)...)
	}
	r.Problem = FirstBlocked(r.Moves)
	return r
}

// movesOf plans the moves off a node: etcd members first, because growing a single member moves its API server too, and
// then the largest pods, which are the hardest to place.
func (p *Planner) movesOf(spec v1alpha1.NodeOperationSpec, node *corev1.Node) (moves []Move) {
	type entry struct {
		pod    *corev1.Pod
		rank   int
		memory int64
	}
	var entries []entry
	for _, pod := range p.residents[node.Name] {
		if !inScope(spec, pod) {
			continue
		}
		requests := nodefit.Requests(pod)
		e := entry{pod: pod, rank: 1, memory: requests.Memory().Value()}
		if isMember(pod) {
			e.rank = 0
		}
		entries = append(entries, e)
	}
	slices.SortFunc(entries, func(a, b entry) int {
		return cmp.Or(cmp.Compare(a.rank, b.rank), cmp.Compare(b.memory, a.memory),
			cmp.Compare(a.pod.Namespace, b.pod.Namespace), cmp.Compare(a.pod.Name, b.pod.Name))
	})
	for _, e := range entries {
		moves = append(moves, p.move(spec, e.pod, node))
	}
	return moves
}

func inScope(spec v1alpha1.NodeOperationSpec, pod *corev1.Pod) bool {
	if _, ours := tenantKey(pod); !ours && spec.Mode == v1alpha1.NodeOperationFollow {
		return false
	}
	return len(spec.Pods) == 0 || slices.Contains(spec.Pods, v1alpha1.PodReference{Namespace: pod.Namespace, Name: pod.Name})
}

// FirstBlocked describes the first blocked move, if there is one.
func FirstBlocked(moves []Move) Problem {
	blocked := slices.DeleteFunc(slices.Clone(moves), func(m Move) bool { return m.BlockedBy == "" })
	if len(blocked) == 0 {
		return Problem{}
	}
	first := blocked[0]
	message := fmt.Sprintf("pod %s/%s on node %s: %s", first.Namespace, first.Name, first.Node, first.Message)
	if len(blocked) > 1 {
		message += fmt.Sprintf(" (%d pods are blocked in all)", len(blocked))
	}
	return Problem{first.BlockedBy, message}
}

// Summary converts the plan for the status, with at most limit pods and the blocked ones first.
func (r Result) Summary(limit int) *v1alpha1.DrainPlan {
	plan, tenants := &v1alpha1.DrainPlan{Freed: r.freed()}, map[string]bool{}
	for _, blocked := range []bool{true, false} {
		for _, m := range r.Moves {
			if (m.BlockedBy != "") == blocked && len(plan.Pods) < limit {
				plan.Pods = append(plan.Pods, m.PlannedMove)
			}
			if m.Tenant != "" {
				tenants[m.Tenant] = true
			}
		}
	}
	plan.Tenants, plan.OmittedPods = int32(len(tenants)), int32(len(r.Moves)-len(plan.Pods))
	return plan
}

func (r Result) freed() map[string]resource.Quantity {
	if r.Partial || len(r.Nodes) == 0 {
		return nil
	}
	freed := map[string]resource.Quantity{}
	for _, node := range r.Nodes {
		for name, quantity := range node.Status.Allocatable {
			if sum := freed[string(name)]; !quantity.IsZero() {
				sum.Add(quantity)
				freed[string(name)] = sum
			}
		}
	}
	return freed
}

// NodeStatuses converts the nodes for the status.
func (r Result) NodeStatuses() (nodes []v1alpha1.DrainedNode) {
	remaining := map[string]int32{}
	for _, m := range r.Moves {
		remaining[m.Node]++
	}
	for _, node := range r.Nodes {
		nodes = append(nodes, v1alpha1.DrainedNode{
			Name: node.Name, UID: node.UID, Zone: node.Labels[corev1.LabelTopologyZone], RemainingPods: remaining[node.Name],
		})
	}
	return nodes
}

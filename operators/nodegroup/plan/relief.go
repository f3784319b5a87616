package plan

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/node/nodefit"
	"github.com/metapilot/metapilot/internal/node/nodepack"
)

const (
	// movedCPUAnnotation is on an operation that relieves a node. Its value is the moved pod's usage in millicores.
	movedCPUAnnotation = "metapilot.io/moved-cpu"
	// reliefSettles is how long the metrics API takes to show the effect of a move.
	reliefSettles = time.Minute
)

// mayRelieve needs no provider, because a move adds and removes no node.
func (g *group) mayRelieve() bool { return g.packs() && !g.breakerOpen }

// collectRelief chooses one pod of each hot node.
func (d *decision) collectRelief(g *group) {
	for _, node := range g.nodes {
		if !g.packs() || !g.loads[node.Name].hot || nodeOf(g.operations[relief]) == node.Name || d.inOperation(node.Name) ||
			d.justRelieved(g, node.Name) {
			continue
		}
		pod := d.podToRelieve(g, node.Name)
		if pod == nil {
			g.stall(reasonNodeHot, fmt.Sprintf("node %s uses more than %d%% of its CPU, and no pod can be moved to relieve it: %s",
				node.Name, g.limits().Hot, cmp.Or(d.Usage.Error, "find the cause with kubectl top pods, or use larger nodes")))
			continue
		}
		d.demand = append(d.demand, &demand{
			kind: hotPod, description: "pod " + podName(pod) + " of the hot node " + node.Name, owner: g,
			pod: withCPU(pod, d.Usage.Pods[podName(pod)].CPU), running: pod, volumes: d.volumesAfterMove(pod),
		})
	}
}

func (d *decision) justRelieved(g *group, node string) bool {
	return slices.ContainsFunc(g.out.Status.Backoffs, func(b v1alpha1.NodeGroupBackoff) bool {
		return b.Node == node && b.Component != "" && d.Now.Before(b.Until.Add(reliefSettles-backoff))
	})
}

func (d *decision) podToRelieve(g *group, node string) *corev1.Pod {
	loads := map[*corev1.Pod]nodepack.Pod{}
	pods := slices.DeleteFunc(d.movablePods(node), func(pod *corev1.Pod) bool {
		owner := metav1.GetControllerOfNoCopy(pod)
		loads[pod] = nodepack.Pod{Used: d.Usage.Pods[podName(pod)].CPU, Mean: d.meanCPU(pod), Member: owner != nil && owner.Kind == "StatefulSet"}
		moved := func(b v1alpha1.NodeGroupBackoff) bool { return b.Component == workloadOf(pod) }
		return !d.isManaged(pod) || !g.limits().HelpsToMove(&g.loads[node].Node, loads[pod]) || slices.ContainsFunc(g.out.Status.Backoffs, moved)
	})
	slices.SortStableFunc(pods, func(a, b *corev1.Pod) int { return nodepack.MoveOrder(loads[a], loads[b]) })
	for _, pod := range pods {
		result := d.drainPlanner().Plan(v1alpha1.NodeOperationSpec{
			Nodes: v1alpha1.NodeSelection{Names: []string{node}}, Pods: []v1alpha1.PodReference{{Namespace: pod.Namespace, Name: pod.Name}},
		})
		if len(result.Moves) == 1 && (result.Moves[0].BlockedBy == "" || result.Moves[0].BlockedBy == v1alpha1.NoCapacityReason) {
			return pod
		}
	}
	return nil
}

// workloadOf names what a pod and its replacement have in common.
func workloadOf(pod *corev1.Pod) string {
	if owner := metav1.GetControllerOfNoCopy(pod); owner != nil {
		return pod.Namespace + "/" + owner.Name
	}
	return podName(pod)
}

// startRelief moves one pod at a time, once another node has room for what it uses.
func (d *decision) startRelief(g *group) {
	for _, w := range d.demand {
		if w.kind != hotPod || w.owner != g {
			continue
		}
		if w.node == "" {
			if w.group == nil || w.denied {
				g.stall(reasonNodeHot, fmt.Sprintf("%s cannot move: its usage and the expected peak of each other node exceed %d%%, "+
					"and no node can be requested; add a node, or set spec.provider", w.description, g.limits().Target))
			}
			continue
		}
		requests := nodefit.Requests(w.pod)
		op := g.start(relief, w.running.Spec.NodeName, v1alpha1.PodReference{Namespace: w.running.Namespace, Name: w.running.Name})
		op.Annotations = map[string]string{
			componentAnnotation: workloadOf(w.running), movedCPUAnnotation: strconv.FormatInt(requests.Cpu().MilliValue(), 10),
		}
		return
	}
}

// relievedCPU is the usage of the pod that is being moved off a hot node, or 0.
func (g *group) relievedCPU() int64 {
	op := g.operations[relief]
	if op == nil || op.Finished() {
		return 0
	}
	used, _ := strconv.ParseInt(op.Annotations[movedCPUAnnotation], 10, 64)
	return used
}

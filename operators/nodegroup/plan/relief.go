package plan

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"time"

	corev1 "k8s.io/api/core/v1"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/node/nodefit"
	"github.com/metapilot/metapilot/internal/node/nodepack"
)

const (
	// These annotations on a NodeOperation hold the millicores and bytes that the moved pod needs.
	movedCPUAnnotation    = "metapilot.io/moved-cpu"
	movedMemoryAnnotation = "metapilot.io/moved-memory"
	// metricsDelay is how long the metrics API takes to show the effect of a move.
	metricsDelay = time.Minute
)

// mayRelieve reports whether pods may be moved off overloaded nodes. That adds no node, so it needs no provider.
func (g *group) mayRelieve() bool { return g.packs() && !g.breakerOpen }

// collectRelief chooses one pod to move off each hot node, which is a node whose usage exceeds packing.hotPercent.
func (d *decision) collectRelief(g *group) {
	for _, node := range g.nodes {
		if !g.packs() || g.loads[node.Name].hot == "" || nodeOf(g.operations[relief]) == node.Name || d.inOperation(node.Name) ||
			d.justRelieved(g, node.Name) {
			continue
		}
		pod := d.podToRelieve(g, node.Name)
		if pod == nil {
			g.stall(reasonNodeHot, fmt.Sprintf("node %s uses more than %d%% of its %s, and no pod can be moved to relieve it: %s",
				node.Name, g.packing.HotPercent, g.loads[node.Name].hot,
				cmp.Or(d.Usage.Error, "find the cause with kubectl top pods, or use larger nodes")))
			continue
		}
		d.demand = append(d.demand, &demand{
			kind: hotPod, description: "pod " + podName(pod) + " of the hot node " + node.Name, owner: g,
			pod: d.withUsage(g, pod), running: pod, volumes: d.volumesAfterMove(pod),
		})
	}
}

// justRelieved reports whether a pod left the node within metricsDelay. The move ended when its backoff began.
func (d *decision) justRelieved(g *group, node string) bool {
	return slices.ContainsFunc(g.out.Status.Backoffs, func(b v1alpha1.NodeGroupBackoff) bool {
		movedAt := b.Until.Add(-backoff)
		return b.Node == node && b.Component != "" && d.Now.Before(movedAt.Add(metricsDelay))
	})
}

// podToRelieve prefers the pod that is furthest above its mean CPU or its memory request. etcd members come last,
// because a move may copy their data.
func (d *decision) podToRelieve(g *group, node string) *corev1.Pod {
	hot := g.loads[node].hot
	onePercent := nodepack.Amounts(d.nodes[node].Status.Allocatable).Of(hot) / 100
	excess, sortsLast := map[*corev1.Pod]int64{}, map[*corev1.Pod]int{}
	pods := slices.DeleteFunc(d.movablePods(node), func(pod *corev1.Pod) bool {
		used := d.Usage.Pods[podName(pod)].Of(hot)
		excess[pod] = used - d.usualUsage(pod).Of(hot)
		if controllerOf(pod).Kind == "StatefulSet" {
			sortsLast[pod] = 1
		}
		helps := used >= onePercent && used < onePercent*int64(g.packing.TargetPercent) // A larger pod overloads any node.
		moved := func(b v1alpha1.NodeGroupBackoff) bool { return b.Component == workloadOf(pod) }
		return !d.isManaged(pod) || !helps || slices.ContainsFunc(g.out.Status.Backoffs, moved)
	})
	slices.SortStableFunc(pods, func(a, b *corev1.Pod) int {
		return cmp.Or(cmp.Compare(sortsLast[a], sortsLast[b]), cmp.Compare(excess[b], excess[a]))
	})
	for _, pod := range pods {
		result := d.planDrain(node, v1alpha1.PodReference{Namespace: pod.Namespace, Name: pod.Name})
		if len(result.Moves) == 1 && (result.Moves[0].BlockedBy == "" || result.Moves[0].BlockedBy == v1alpha1.NoCapacityReason) {
			return pod
		}
	}
	return nil
}

// usualUsage is a pod's memory request, and the mean CPU of those containers that a ClusterScaler has measured.
func (d *decision) usualUsage(pod *corev1.Pod) nodepack.Sample {
	usual := nodepack.Sample{Memory: nodepack.Amounts(nodefit.Requests(pod)).Memory}
	for _, t := range d.targetsOf(pod) {
		if mean := t.component.MeanCPU; mean != nil {
			usual.CPU += mean.MilliValue()
		}
	}
	return usual
}

// withUsage returns the pod with its requests raised to its usage if the group packs, since that much has to fit.
func (d *decision) withUsage(g *group, pod *corev1.Pod) *corev1.Pod {
	if !g.packs() {
		return pod
	}
	used, requests := d.Usage.Pods[podName(pod)], nodepack.Amounts(nodefit.Requests(pod))
	return cmp.Or(withExtra(pod, used.CPU-requests.CPU, used.Memory-requests.Memory), pod)
}

// workloadOf returns the namespace and name of a pod's controller, which the pod's replacement shares.
func workloadOf(pod *corev1.Pod) string {
	return pod.Namespace + "/" + cmp.Or(controllerOf(pod).Name, pod.Name)
}

// startRelief moves one pod at a time, once another node has room for what it uses.
func (d *decision) startRelief(g *group) {
	for _, dem := range d.demand {
		if dem.kind != hotPod || dem.owner != g {
			continue
		}
		if dem.node == "" {
			if dem.group == nil || dem.denied {
				g.stall(reasonNodeHot, fmt.Sprintf("%s cannot move: no other node can take it and stay below %d%%, "+
					"and no node can be requested; add a node, or set spec.provider", dem.description, g.packing.TargetPercent))
			}
			continue
		}
		g.startPodMove(relief, dem, workloadOf(dem.running))
		return
	}
}

func (g *group) startPodMove(p purpose, dem *demand, component string) {
	needs := nodefit.Requests(dem.pod)
	op := g.createOperation(p, dem.running.Spec.NodeName, v1alpha1.PodReference{Namespace: dem.running.Namespace, Name: dem.running.Name})
	op.Annotations = map[string]string{
		componentAnnotation:   component,
		movedCPUAnnotation:    strconv.FormatInt(needs.Cpu().MilliValue(), 10),
		movedMemoryAnnotation: strconv.FormatInt(needs.Memory().Value(), 10),
	}
}

// movingPodNeeds returns the resources that a pod being moved needs. The scheduler sees only its current requests.
func (g *group) movingPodNeeds() (cpu, memory int64) {
	for _, p := range []purpose{relief, move} {
		if op := g.operations[p]; op != nil && !op.Finished() {
			opCPU, _ := strconv.ParseInt(op.Annotations[movedCPUAnnotation], 10, 64)
			opMemory, _ := strconv.ParseInt(op.Annotations[movedMemoryAnnotation], 10, 64)
			cpu, memory = max(cpu, opCPU), max(memory, opMemory)
		}
	}
	return cpu, memory
}

package plan

import (
	"fmt"
	"maps"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"

	"github.com/metapilot/metapilot/internal/node/nodefit"
	"github.com/metapilot/metapilot/operators/internal/podspec"
)

// unreadyGrace is how long a pod on an updated node may be unready, as when a new label starts a DaemonSet.
const unreadyGrace = 2 * time.Minute

// batchHealth returns why the rollout has failed (failure), or why the last batch cannot be judged yet (waiting).
func (d *decision) batchHealth(g *group, done, batch []*corev1.Node, started time.Time) (failure, waiting string) {
	for _, node := range done {
		if ready, since := nodeReady(node); !ready && !since.Before(appliedTo(node).At) {
			return "node " + node.Name + " is no longer Ready", ""
		}
	}
	if pod, node := d.excludedPod(g, done); pod != nil {
		return fmt.Sprintf("pod %s is unschedulable, and would fit on node %s without them", podName(pod), node), ""
	}
	for _, node := range batch {
		for _, pod := range d.podsOn[node.Name] {
			c := podspec.FindCondition(pod, corev1.PodReady, corev1.ConditionFalse)
			if c == nil || c.LastTransitionTime.Time.Before(started) || pod.DeletionTimestamp != nil {
				continue
			}
			if d.Now.Sub(c.LastTransitionTime.Time) >= unreadyGrace {
				return fmt.Sprintf("pod %s on node %s is no longer Ready", podName(pod), node.Name), ""
			}
			waiting = fmt.Sprintf("waiting for pod %s on node %s to be Ready", podName(pod), node.Name)
		}
	}
	return "", waiting
}

// excludedPod finds an unschedulable pod that only the new labels and taints keep off an updated node.
func (d *decision) excludedPod(g *group, done []*corev1.Node) (*corev1.Pod, string) {
	pending := slices.DeleteFunc(slices.Clone(d.podsOn[""]), func(pod *corev1.Pod) bool { return !unschedulable(pod) })
	if len(pending) == 0 || len(done) == 0 {
		return nil, ""
	}
	after, before := d.simulate(d.Cluster.Nodes), d.simulate(d.nodesWith(done, g.withStableMetadata))
	for _, pod := range pending {
		for _, node := range done {
			volumes := d.volumesOf(pod)
			if after.Fits(pod, node.Name, volumes...) != "" && before.Fits(pod, node.Name, volumes...) == "" {
				return pod, node.Name
			}
		}
	}
	return nil, ""
}

// strandedPod finds a control-plane pod that no node's labels and taints would admit after the whole rollout. Canary
// nodes cannot reveal that, because the pod keeps running until it is recreated.
func (d *decision) strandedPod(g *group) *corev1.Pod {
	after := d.nodesWith(g.nodes, g.withTemplateMetadata)
	for _, node := range g.nodes {
		for _, pod := range d.podsOn[node.Name] {
			admits := func(node *corev1.Node) bool { return nodefit.Admits(pod, node) }
			if isControlPlane(pod) && admits(node) && !slices.ContainsFunc(after, admits) {
				return pod
			}
		}
	}
	return nil
}

// nodesWith returns all nodes of the cluster as they would be after an edit of some.
func (d *decision) nodesWith(some []*corev1.Node, edit func(*corev1.Node) *corev1.Node) []*corev1.Node {
	nodes := maps.Clone(d.nodes)
	for _, node := range some {
		nodes[node.Name] = edit(node)
	}
	return slices.SortedFunc(maps.Values(nodes), byName)
}

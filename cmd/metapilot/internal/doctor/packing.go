package doctor

import (
	"context"
	"errors"
	"fmt"
	"slices"

	corev1 "k8s.io/api/core/v1"
	storagev1 "k8s.io/api/storage/v1"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/node/nodeplan"
	"github.com/metapilot/metapilot/internal/node/nodesnapshot"
	"github.com/metapilot/metapilot/internal/node/nodeusage"
)

// checkPacking reports which resource limits the number of pods per node, and warns if capacity is wasted. It covers
// the nodes that run tenant pods, and the other nodes that are Ready, schedulable and untainted.
func (c *cluster) checkPacking(ctx context.Context) (Result, error) {
	nodes, nodesErr := c.nodes()
	pods, podsErr := list[corev1.Pod](ctx, c, &corev1.PodList{})
	volumes, volumesErr := list[corev1.PersistentVolume](ctx, c, &corev1.PersistentVolumeList{})
	csiNodes, csiErr := list[storagev1.CSINode](ctx, c, &storagev1.CSINodeList{})
	if err := errors.Join(nodesErr, podsErr, volumesErr, csiErr); err != nil {
		return Result{}, err
	}
	runsTenants := map[string]bool{}
	for i := range pods {
		if pods[i].Labels[v1alpha1.TenantLabel] != "" {
			runsTenants[pods[i].Spec.NodeName] = true
		}
	}
	if len(runsTenants) == 0 {
		return skip("no tenant runs yet"), nil
	}
	meter := nodeusage.NewMeter(nodeplan.Snapshot{
		Pods: nodesnapshot.Pointers(pods), Volumes: nodesnapshot.Pointers(volumes), CSINodes: nodesnapshot.Pointers(csiNodes),
	})
	usage := meter.Measure(slices.DeleteFunc(nodesnapshot.Pointers(nodes), func(node *corev1.Node) bool {
		return !runsTenants[node.Name] && unusableReason(node) != ""
	}))
	s := usage.Status()
	if s == nil {
		return skip("no node is schedulable"), nil
	}
	message := fmt.Sprintf("%d node(s) are limited by %s: CPU %d%%, memory %d%%, pods %d%%, volumes %d%%",
		usage.Nodes, s.LimitedBy, s.CPUPercent, s.MemoryPercent, s.PodsPercent, s.VolumesPercent)
	if usage.Wasteful() && s.Remedy != "" {
		return warn(message, s.Remedy), nil
	}
	return pass("%s", message), nil
}

package observe

import (
	"context"
	"slices"

	corev1 "k8s.io/api/core/v1"
	resourcehelper "k8s.io/component-helpers/resource"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/metapilot/metapilot/internal/node/nodefit"
	"github.com/metapilot/metapilot/scaler/internal/cache"
	"github.com/metapilot/metapilot/scaler/internal/convert"
	"github.com/metapilot/metapilot/scaler/internal/target"
	"github.com/metapilot/metapilot/scaler/model"
)

// Nodes returns all nodes. Free capacity is computed only for those that run the target's pods, since that reads every
// pod on them.
func (r *Observer) Nodes(ctx context.Context, t *target.Target) ([]model.Node, error) {
	var list corev1.NodeList
	if err := r.cache.List(ctx, &list, client.UnsafeDisableDeepCopy); err != nil {
		return nil, err
	}
	hostsTarget := map[string]bool{}
	for i := range t.Components {
		for _, pod := range t.Components[i].Pods {
			hostsTarget[pod.Spec.NodeName] = true
		}
	}
	nodes := make([]model.Node, len(list.Items))
	for i := range list.Items {
		node := &list.Items[i]
		allocatable := convert.AmountsFromResourceList(node.Status.Allocatable)
		nodes[i] = model.Node{
			Name: node.Name, Allocatable: allocatable, Free: allocatable, Closed: node.Spec.Unschedulable || !nodefit.IsReady(node),
		}
		if !hostsTarget[node.Name] {
			continue
		}
		if err := r.subtractRequests(ctx, &nodes[i]); err != nil {
			return nil, err
		}
	}
	return nodes, nil
}

func (r *Observer) subtractRequests(ctx context.Context, node *model.Node) error {
	var pods corev1.PodList
	if err := r.cache.List(ctx, &pods, cache.PodsOn(node.Name), client.UnsafeDisableDeepCopy); err != nil {
		return err
	}
	for i := range pods.Items {
		if pod := &pods.Items[i]; !target.Terminated(pod) {
			requests := convert.AmountsFromResourceList(resourcehelper.PodRequests(pod, resourcehelper.PodResourcesOptions{}))
			node.Free.CPU -= requests.CPU
			node.Free.Memory -= requests.Memory
		}
	}
	return nil
}

// addAllocatableCPU completes the CPU usage of the pods' nodes. It stays unknown for a node that is not in the cache.
func (r *Observer) addAllocatableCPU(ctx context.Context, pods []model.Pod) {
	for i := range pods {
		var node corev1.Node
		pod := &pods[i]
		if pod.NodeCPU.Used > 0 && r.cache.Get(ctx, client.ObjectKey{Name: pod.Node}, &node, client.UnsafeDisableDeepCopy) == nil {
			pod.NodeCPU.Allocatable = node.Status.Allocatable.Cpu().MilliValue()
		}
	}
}

// NodesAfter returns the nodes without the capacity that a planned scale-up of the pods will take, so that the next
// component does not count on it too.
func NodesAfter(nodes []model.Node, pods []model.Pod, p *model.Plan) []model.Node {
	if p.DryRun || p.Decision != model.Up {
		return nodes
	}
	nodes = slices.Clone(nodes)
	for i := range pods {
		pod := &pods[i]
		j := slices.IndexFunc(nodes, func(n model.Node) bool { return n.Name == pod.Node })
		if j >= 0 && !pod.Terminating {
			nodes[j].Free.CPU -= max(0, p.To.Requests.CPU-pod.Size.Requests.CPU)
			nodes[j].Free.Memory -= max(0, p.To.Requests.Memory-pod.Size.Requests.Memory)
		}
	}
	return nodes
}

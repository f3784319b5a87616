package observe

import (
	"context"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"
	resourcehelper "k8s.io/component-helpers/resource"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/metapilot/metapilot/internal/node/nodefit"
	"github.com/metapilot/metapilot/internal/node/nodepack"
	"github.com/metapilot/metapilot/internal/sizing/podresize"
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
		closed := node.Spec.Unschedulable || !nodefit.IsReady(node)
		nodes[i] = model.Node{Name: node.Name, Allocatable: allocatable, Free: allocatable, Closed: closed}
		if !hostsTarget[node.Name] {
			continue
		}
		_, requested, err := podsOn(ctx, r.cache, node.Name)
		if err != nil {
			return nil, err
		}
		nodes[i].Free.CPU -= requested.CPU
		nodes[i].Free.Memory -= requested.Memory
	}
	return nodes, nil
}

func getNode(ctx context.Context, c client.Reader, name string) (*corev1.Node, error) {
	node := &corev1.Node{}
	return node, c.Get(ctx, client.ObjectKey{Name: name}, node, client.UnsafeDisableDeepCopy)
}

// podsOn returns the unfinished pods of a node, and the sum of their requests without boosts.
func podsOn(ctx context.Context, c client.Reader, node string) (pods []corev1.Pod, sum model.Amounts, err error) {
	var list corev1.PodList
	err = c.List(ctx, &list, cache.PodsOn(node), client.UnsafeDisableDeepCopy)
	pods = slices.DeleteFunc(list.Items, func(pod corev1.Pod) bool { return nodefit.IsFinished(&pod) })
	for i := range pods {
		requests := unboostedRequests(&pods[i])
		sum.CPU += requests.CPU
		sum.Memory += requests.Memory
	}
	return pods, sum, err
}

func unboostedRequests(pod *corev1.Pod) model.Amounts {
	requests := convert.AmountsFromResourceList(resourcehelper.PodRequests(pod, resourcehelper.PodResourcesOptions{}))
	for _, cpu := range podresize.Boosts(pod) {
		requests.CPU -= cpu
	}
	return requests
}

// addAllocatableCPU adds the node's allocatable CPU to each pod whose node has a known usage and is in the cache.
func (r *Observer) addAllocatableCPU(ctx context.Context, pods []model.Pod) {
	for i := range pods {
		pod := &pods[i]
		if node, err := getNode(ctx, r.cache, pod.Node); err == nil && pod.NodeCPU.Used > 0 {
			pod.NodeCPU.Allocatable = node.Status.Allocatable.Cpu().MilliValue()
		}
	}
}

// NodesAfter subtracts a planned scale-up from the free capacity of the pods' nodes, so that the next component does
// not count on the same capacity.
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

// markDelay is how long after a pod's start the NodeGroup may take to annotate a new node as packed.
const markDelay = 5 * time.Minute

// addPacking sets Observed.Packed if all of the component's pods run on packed nodes. If no pod is on a node, as during
// a move or hibernation, the previous value stays.
func (r *Observer) addPacking(ctx context.Context, obs *Observation) {
	o := &obs.Observed
	o.Packed = obs.Previous.Packed
	for i := range o.Pods {
		pod := &o.Pods[i]
		node, err := getNode(ctx, r.cache, pod.Node)
		if err != nil || !pod.Placed || pod.Terminating {
			continue
		}
		if nodepack.MarksOf(node, o.Now).Packed {
			o.Packed = true
			continue
		}
		// The node of a pod that has just moved may be packed, but not marked yet.
		justStarted := !pod.Running || o.Now.Sub(pod.Started) < markDelay
		if !obs.Previous.Packed || !justStarted {
			o.Packed = false
			return
		}
	}
}

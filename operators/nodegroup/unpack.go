package nodegroup

import (
	"context"
	"errors"
	"fmt"
	"slices"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/node/nodepack"
)

func selects(g *v1alpha1.NodeGroup, node *corev1.Node) bool {
	selector, err := metav1.LabelSelectorAsSelector(&g.Spec.Selector)
	return err == nil && selector.Matches(labels.Set(node.Labels))
}

// unpackStrays removes the marks of packing from nodes that have left their group, or whose group was deleted.
func (r *Reconciler) unpackStrays(ctx context.Context, groups []v1alpha1.NodeGroup, nodes []*corev1.Node) (problem error) {
	for _, node := range nodes {
		owns := func(g v1alpha1.NodeGroup) bool { return g.Namespace == r.Namespace && selects(&g, node) }
		if nodepack.MarksOf(node) == (nodepack.Marks{}) || slices.ContainsFunc(groups, owns) {
			continue
		}
		patch := client.MergeFromWithOptions(node, client.MergeFromWithOptimisticLock{})
		if err := r.Client.Patch(ctx, nodepack.Marks{}.On(node).DeepCopy(), patch); client.IgnoreNotFound(err) != nil {
			problem = errors.Join(problem, fmt.Errorf("updating node %s: %w", node.Name, err))
		}
	}
	return problem
}

// unpackAll runs when the last group has been deleted. It leaves the cache of nodes unstarted.
func (r *Reconciler) unpackAll(ctx context.Context) error {
	var list corev1.NodeList
	if err := r.Direct.List(ctx, &list); err != nil {
		return fmt.Errorf("listing nodes: %w", err)
	}
	nodes := make([]*corev1.Node, len(list.Items))
	for i := range list.Items {
		nodes[i] = &list.Items[i]
	}
	return r.unpackStrays(ctx, nil, nodes)
}

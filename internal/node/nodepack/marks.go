package nodepack

import (
	"maps"
	"slices"

	corev1 "k8s.io/api/core/v1"

	"github.com/metapilot/metapilot/api/v1alpha1"
)

// Marks are what packing sets on a node. The zero value is that of a node that is not packed.
type Marks struct {
	History, PackedUntil string
	Full                 bool
}

func isFullTaint(t corev1.Taint) bool { return t.Key == v1alpha1.FullTaint }

// MarksOf reads a node's marks.
func MarksOf(node *corev1.Node) Marks {
	return Marks{
		History:     node.Annotations[v1alpha1.CPUHistoryAnnotation],
		PackedUntil: node.Annotations[v1alpha1.PackedUntilAnnotation],
		Full:        slices.ContainsFunc(node.Spec.Taints, isFullTaint),
	}
}

// On returns a copy of the node with these marks. The taint is soft, so that a pod whose volume is on a full node, or
// that fits nowhere else, is still scheduled. Unlike a placeholder pod, it leaves the capacity to resizes in place.
func (m Marks) On(node *corev1.Node) *corev1.Node {
	result := *node
	result.Annotations = map[string]string{}
	maps.Copy(result.Annotations, node.Annotations)
	for key, value := range map[string]string{v1alpha1.CPUHistoryAnnotation: m.History, v1alpha1.PackedUntilAnnotation: m.PackedUntil} {
		if delete(result.Annotations, key); value != "" {
			result.Annotations[key] = value
		}
	}
	if m.Full != MarksOf(node).Full {
		result.Spec.Taints = slices.DeleteFunc(slices.Clone(node.Spec.Taints), isFullTaint)
		if m.Full {
			result.Spec.Taints = append(result.Spec.Taints, corev1.Taint{Key: v1alpha1.FullTaint, Effect: corev1.TaintEffectPreferNoSchedule})
		}
	}
	return &result
}

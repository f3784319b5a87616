package nodepack

import (
	"maps"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/metapilot/metapilot/api/v1alpha1"
)

// Marks are what a NodeGroup with spec.packing sets on a node. Packed is an annotation that lets the node's pods request
// less than their peak CPU. Full is a taint that steers new pods to other nodes.
type Marks struct{ Packed, Full bool }

func isFullTaint(t corev1.Taint) bool { return t.Key == v1alpha1.FullTaint }

// MarksOf reads a node's marks.
func MarksOf(node *corev1.Node, now time.Time) Marks {
	return Marks{
		Packed: node.Annotations[v1alpha1.PackedAnnotation] == "true" || packedByEarlierRelease(node, now),
		Full:   slices.ContainsFunc(node.Spec.Taints, isFullTaint),
	}
}

func packedByEarlierRelease(node *corev1.Node, now time.Time) bool {
	until, err := time.Parse(time.RFC3339, node.Annotations[v1alpha1.PackedUntilAnnotation])
	return err == nil && now.Before(until)
}

// On returns a copy of the node with these marks, and whether it differs. The taint is PreferNoSchedule, so that a pod
// whose volume is on a full node, or that fits nowhere else, is still scheduled.
func (m Marks) On(node *corev1.Node, now time.Time) (marked *corev1.Node, changed bool) {
	result := *node
	result.Annotations = maps.Clone(node.Annotations)
	delete(result.Annotations, v1alpha1.PackedAnnotation)
	delete(result.Annotations, v1alpha1.CPUHistoryAnnotation) // Only earlier releases set it.
	if !m.Packed || !packedByEarlierRelease(node, now) {      // The cluster-scaler may not have been upgraded yet.
		delete(result.Annotations, v1alpha1.PackedUntilAnnotation)
	}
	if m.Packed {
		metav1.SetMetaDataAnnotation(&result.ObjectMeta, v1alpha1.PackedAnnotation, "true")
	}
	result.Spec.Taints = slices.DeleteFunc(slices.Clone(node.Spec.Taints), isFullTaint)
	if m.Full {
		result.Spec.Taints = append(result.Spec.Taints, corev1.Taint{Key: v1alpha1.FullTaint, Effect: corev1.TaintEffectPreferNoSchedule})
	}
	return &result, len(result.Spec.Taints) != len(node.Spec.Taints) || !maps.Equal(result.Annotations, node.Annotations)
}

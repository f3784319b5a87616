package nodefit

import (
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"

	"github.com/metapilot/metapilot/internal/contract/drainapi"
)

// drainTaints are set on a node that is about to be emptied: by cluster-autoscaler, and by Karpenter since and before 1.0.
var drainTaints = []string{"ToBeDeletedByClusterAutoscaler", "karpenter.sh/disrupted", "karpenter.sh/disruption"}

// HasDrainTaint reports whether a node autoscaler is going to delete a node once it is empty.
func HasDrainTaint(node *corev1.Node) bool {
	return slices.ContainsFunc(node.Spec.Taints, func(t corev1.Taint) bool { return slices.Contains(drainTaints, t.Key) })
}

// IsLocalVolume distinguishes a local volume from a network disk whose zone happens to have one node. It matches
// key suffixes, because CSI drivers have topology keys of their own, such as topology.ebs.csi.aws.com/zone.
func IsLocalVolume(volume *corev1.PersistentVolume) bool {
	if volume == nil || volume.Spec.NodeAffinity == nil || volume.Spec.NodeAffinity.Required == nil {
		return false
	}
	return slices.ContainsFunc(volume.Spec.NodeAffinity.Required.NodeSelectorTerms, func(term corev1.NodeSelectorTerm) bool {
		return len(term.MatchFields) > 0 || slices.ContainsFunc(term.MatchExpressions, func(r corev1.NodeSelectorRequirement) bool {
			return !strings.HasSuffix(r.Key, "zone") && !strings.HasSuffix(r.Key, "region")
		})
	})
}

// ReplacementToleratesCordon reports whether a pod has a toleration of the cordon that its replacement will have too.
func ReplacementToleratesCordon(pod *corev1.Pod) bool {
	return ToleratesCordon(pod) && pod.Annotations[drainapi.ReadmittedAnnotation] == ""
}

package agentrun

import (
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/metapilot/metapilot/operators/internal/podspec"
)

// placementAnnotation is a digest of the settings that placed a pod. Admission changes the pod's own fields.
const placementAnnotation = "metapilot.io/placement-digest"

// RecordPlacement prepares a new pod for IsMisplaced.
func RecordPlacement(pod *metav1.ObjectMeta, settings any) {
	metav1.SetMetaDataAnnotation(pod, placementAnnotation, Digest(settings))
}

// IsMisplaced reports whether a pod finds no node with settings that have changed since. No workload controller owns
// such a pod, so the caller has to replace it.
func IsMisplaced(pod *corev1.Pod, settings any) bool {
	return podspec.FindCondition(pod, corev1.PodScheduled, corev1.ConditionFalse) != nil &&
		pod.Annotations[placementAnnotation] != Digest(settings)
}

package podstate

import (
	corev1 "k8s.io/api/core/v1"

	"github.com/metapilot/metapilot/operators/internal/podspec"
)

// OnLostNode reports whether a pod's node is not Ready. Kubernetes then marks the pod as not ready without a reason,
// and leaves the kubelet's last report about its containers as it was.
func OnLostNode(pod *corev1.Pod) bool {
	unready := podspec.FindCondition(pod, corev1.PodReady, corev1.ConditionFalse)
	return unready != nil && unready.Reason == "" && podspec.FindCondition(pod, corev1.ContainersReady, corev1.ConditionTrue) != nil
}

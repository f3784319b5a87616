package podstate

import (
	corev1 "k8s.io/api/core/v1"
)

// OnLostNode reports whether a pod's node is not Ready. Kubernetes then marks the pod as not ready without a reason,
// and leaves the kubelet's last report about its containers as it was.
func OnLostNode(pod *corev1.Pod) bool {
	var containersReady, marked bool
	for _, c := range pod.Status.Conditions {
		containersReady = containersReady || c.Type == corev1.ContainersReady && c.Status == corev1.ConditionTrue
		marked = marked || c.Type == corev1.PodReady && c.Status == corev1.ConditionFalse && c.Reason == ""
	}
	return containersReady && marked
}

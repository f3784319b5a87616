package plan

import (
	"cmp"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/node/nodefit"
	"github.com/metapilot/metapilot/operators/internal/podspec"
)

// nodeReady returns whether a node is Ready, and since when that has been so.
func nodeReady(node *corev1.Node) (ready bool, since time.Time) {
	for _, c := range node.Status.Conditions {
		if c.Type == corev1.NodeReady {
			return c.Status == corev1.ConditionTrue, c.LastTransitionTime.Time
		}
	}
	return false, node.CreationTimestamp.Time
}

// startupTaints are removed by Kubernetes, the cloud provider and Cluster API once a new node is usable.
var startupTaints = []string{
	corev1.TaintNodeNotReady, corev1.TaintNodeNetworkUnavailable, "node.cloudprovider.kubernetes.io/uninitialized",
	"node.cluster.x-k8s.io/uninitialized",
}

func isUsable(node *corev1.Node) bool {
	return nodefit.IsReady(node) &&
		!slices.ContainsFunc(node.Spec.Taints, func(t corev1.Taint) bool { return slices.Contains(startupTaints, t.Key) })
}

// unschedulable reports whether the scheduler has found no node for a pod, not even by preemption.
func unschedulable(pod *corev1.Pod) bool {
	c := podspec.FindCondition(pod, corev1.PodScheduled, corev1.ConditionFalse)
	return c != nil && c.Reason == corev1.PodReasonUnschedulable && pod.Spec.NodeName == "" &&
		pod.Status.NominatedNodeName == "" && pod.DeletionTimestamp == nil
}

func isControlPlane(pod *corev1.Pod) bool {
	return pod.Labels[v1alpha1.TenantLabel] != "" || pod.Labels[v1alpha1.EtcdClusterLabel] != ""
}

// controllerOf returns a pod's controller, or an empty reference.
func controllerOf(pod *corev1.Pod) metav1.OwnerReference {
	return *cmp.Or(metav1.GetControllerOfNoCopy(pod), &metav1.OwnerReference{})
}

func podName(pod *corev1.Pod) string { return pod.Namespace + "/" + pod.Name }

// digest is a short hash of API values, whose encoding cannot fail.
func digest(values ...any) string {
	raw, _ := json.Marshal(values)
	sum := sha256.Sum256(raw)
	return hex.EncodeToString(sum[:5])
}

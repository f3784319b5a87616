package plan

import (
	"cmp"

	corev1 "k8s.io/api/core/v1"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/operators/internal/podspec"
)

// Place gives a pod the tenant's node selector, tolerations, priority class and runtime class. Every pod that runs for
// a tenant needs it, once. It changes nothing if the tenant is nil or has no placement.
func Place(t *v1alpha1.TenantCluster, pod *corev1.PodSpec) {
	if t != nil {
		podspec.Place(t.Spec.Placement, pod)
	}
}

// Spread replaces a pod's spread constraints by those of the tenant's placement, if it has one. peers are the labels
// of the pods to spread. quorum is true for etcd members, and false for the pods of a Deployment.
func Spread(t *v1alpha1.TenantCluster, pod *corev1.PodSpec, peers map[string]string, quorum bool) {
	if t != nil {
		podspec.Spread(t.Spec.Placement, pod, peers, quorum)
	}
}

// GatewayImage returns the image of a pod's API gateway; empty if it has none.
func GatewayImage(spec corev1.PodSpec) string {
	return cmp.Or(podspec.FindContainer(spec.Containers, v1alpha1.APIGatewayComponent), &corev1.Container{}).Image
}

// HasTunnelSidecar reports whether a pod runs the konnectivity server.
func HasTunnelSidecar(pod *corev1.PodSpec) bool {
	return podspec.FindContainer(pod.InitContainers, TunnelServer) != nil
}

// Sizing is the ConfigMap with the decided size of each component's pods.
func Sizing(t *v1alpha1.TenantCluster) *corev1.ConfigMap {
	decided := StoredSizes{}
	for _, component := range ComponentsOf(t) {
		decided[component] = StoredSize{Size: EffectiveSize(t, component)}
	}
	return decided.ConfigMap(t)
}

package plan

import (
	corev1 "k8s.io/api/core/v1"

	"github.com/metapilot/metapilot/api/v1alpha1"
)

// withNodePortAllocation applies spec.expose.loadBalancer.allocateNodePorts to a Service that exposes the tenant.
func withNodePortAllocation(t *v1alpha1.TenantCluster, s *corev1.Service) *corev1.Service {
	if lb := t.Spec.Expose.LoadBalancer; lb != nil && lb.AllocateNodePorts != nil {
		s.Spec.AllocateLoadBalancerNodePorts = new(*lb.AllocateNodePorts)
	}
	return s
}

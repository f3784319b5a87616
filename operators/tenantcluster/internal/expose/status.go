package expose

import (
	"fmt"
	"net/netip"
	"slices"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/tenant"
)

const routesUnavailableReason = "RouteAPIUnavailable"

// WithExposed adds the Exposed condition. While the tenant has no endpoint, it is also the reason for Ready=False.
func WithExposed(in Input, desired []metav1.Condition) []metav1.Condition {
	if UsesRoute(in.Tenant) {
		return append(desired, routesExposed(in))
	}
	if in.Tenant.Spec.Expose.Type != v1alpha1.ExposeLoadBalancer {
		return desired
	}
	exposed := loadBalancersExposed(in)
	if Endpoint(in) == nil && !tenant.IsTrue(desired, v1alpha1.StalledCondition) {
		for i, c := range desired {
			if c.Type == v1alpha1.ReadyCondition || c.Type == v1alpha1.ReconcilingCondition {
				desired[i].Reason, desired[i].Message = exposed.Reason, exposed.Message
			}
		}
	}
	return append(desired, exposed)
}

func loadBalancersExposed(in Input) metav1.Condition {
	t, api := in.Tenant, in.Workers.API
	pending := func(service string) metav1.Condition {
		return tenant.ConditionFalse(v1alpha1.ExposedCondition, "LoadBalancerPending", fmt.Sprintf(
			"Service %s/%s has no load balancer address yet; if this lasts, check its events and spec.expose.loadBalancer",
			tenant.Namespace(t), service))
	}
	switch {
	case len(api.Addresses) == 0:
		return pending(tenant.APIServer)
	case addressChanged(t, api):
		return tenant.ConditionFalse(v1alpha1.ExposedCondition, "AddressChanged", fmt.Sprintf(
			"the load balancer has address %s, but kubeconfigs refer to %s; request that address with "+
				"spec.expose.loadBalancer.annotations", api.firstAddress(), t.Spec.ControlPlaneEndpoint.Host))
	case HasTunnel(t) && len(in.Workers.Tunnel.Addresses) == 0:
		return pending(TunnelService)
	}
	return tenant.ConditionTrue(v1alpha1.ExposedCondition, "LoadBalancerReady", "the load balancer has address "+api.firstAddress())
}

// addressChanged reports whether the endpoint is an IP address that the load balancer no longer has. A DNS name may be
// an alias of it.
func addressChanged(t *v1alpha1.TenantCluster, api ServiceState) bool {
	e := t.Spec.ControlPlaneEndpoint
	if e == nil || t.Spec.Expose.Hostname != "" {
		return false
	}
	_, err := netip.ParseAddr(e.Host)
	return err == nil && !slices.Contains(api.Addresses, e.Host)
}

func routesExposed(in Input) metav1.Condition {
	if why := in.Workers.RoutesUnavailable; why != "" {
		return tenant.ConditionFalse(v1alpha1.ExposedCondition, routesUnavailableReason, why)
	}
	for _, r := range routes(in.Tenant) {
		name := fmt.Sprintf("route %s/%s", r.Meta.Namespace, r.Meta.Name)
		switch state := in.Workers.Routes[r.Meta.Name]; {
		case state.Rejected != "":
			return tenant.ConditionFalse(v1alpha1.ExposedCondition, "RouteRejected", name+" was rejected: "+state.Rejected)
		case !state.Accepted:
			return tenant.ConditionFalse(v1alpha1.ExposedCondition, "RoutePending",
				name+" has not been accepted yet; if this lasts, check that its Gateway or router exists and is running")
		}
	}
	return tenant.ConditionTrue(v1alpha1.ExposedCondition, "RouteAccepted", "all routes are accepted")
}

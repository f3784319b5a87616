package plan

import (
	"net/netip"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/expose"
)

// ManagedEndpointAnnotation marks an API server pod that leaves the endpoints of the "kubernetes" Service to Metapilot.
const ManagedEndpointAnnotation = "metapilot.io/managed-endpoint"

func workersPod(o Observed, c Config, r revision, t *corev1.PodTemplateSpec) error {
	if r >= revisionWorkers {
		addDefaultArg(&t.Spec.Containers[0], "allow-privileged", "true")
		if !canAdvertiseService(o) && addDefaultArg(&t.Spec.Containers[0], "endpoint-reconciler-type", "none") {
			t.Annotations[ManagedEndpointAnnotation] = "true"
		}
		if e := expose.Endpoint(exposureOf(o)); e != nil && IsExposed(o.Tenant) { // The default is at the advertised cluster IP.
			addDefaultArg(&t.Spec.Containers[0], "service-account-jwks-uri", "https://"+e.HostPort()+"/openid/v1/jwks")
		}
	}
	if HasTunnel(o.Tenant) {
		return addTunnel(o, c, t)
	}
	return nil
}

// addDefaultArg adds a flag unless the user has set it, and reports whether it did.
func addDefaultArg(c *corev1.Container, name, value string) bool {
	prefix := "--" + name + "="
	if slices.ContainsFunc(c.Args, func(arg string) bool { return strings.HasPrefix(arg, prefix) }) {
		return false
	}
	c.Args = append(c.Args, prefix+value)
	return true
}

// canAdvertiseService reports whether API servers may publish their Service's cluster IP as the tenant's endpoint.
// Workers outside the meta cluster cannot reach it, and kube-apiserver exits if it is of another IP family than the
// tenant's Services.
func canAdvertiseService(o Observed) bool {
	if IsExposed(o.Tenant) {
		return false
	}
	address, err := netip.ParseAddr(o.Address)
	return err != nil || address.Is6() == HasIPv6Services(o.Tenant)
}

// HasIPv6Services reports whether the tenant's primary Service range is IPv6.
func HasIPv6Services(t *v1alpha1.TenantCluster) bool {
	ranges := t.Spec.Network.ServiceCIDRs
	return len(ranges) > 0 && strings.Contains(string(ranges[0]), ":")
}

// workersHold lets API servers start only with certificates that are final. A mounted Secret takes a minute or more to
// update, and the konnectivity server reads its certificate only once.
func workersHold(o Observed, component string) bool {
	_, deployed := o.Deployments[APIServer]
	lacksEndpoint := !deployed && o.Tenant.Spec.Expose.Type == v1alpha1.ExposeLoadBalancer && expose.Endpoint(exposureOf(o)) == nil
	return component == APIServer &&
		(lacksEndpoint || HasTunnel(o.Tenant) && o.Credentials[TunnelServer].Request != tunnelCertificate(o).Key())
}

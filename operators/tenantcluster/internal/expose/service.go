// Package expose renders the Services and routes by which clients reach a tenant.
package expose

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/apimachinery/pkg/util/intstr"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/config"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/tenant"
)

// ServiceState is what the meta cluster has assigned to a Service.
type ServiceState struct {
	Exists    bool
	NodePort  int32
	Addresses []string // of its load balancer
}

// Input is what decides how clients reach a tenant.
type Input struct {
	Tenant   *v1alpha1.TenantCluster
	Address  string // cluster IP of the API servers' Service; empty before there is one
	NodePort int32
	Workers  WorkersState
}

// ReadService summarizes a Service with one port. A Service without a name does not exist.
func ReadService(s *corev1.Service) ServiceState {
	state := ServiceState{Exists: s.Name != ""}
	for _, port := range s.Spec.Ports {
		state.NodePort = port.NodePort
	}
	for _, ingress := range s.Status.LoadBalancer.Ingress {
		if address := cmp.Or(ingress.Hostname, ingress.IP); address != "" {
			state.Addresses = append(state.Addresses, address)
		}
	}
	return state
}

func (s ServiceState) firstAddress() string {
	if len(s.Addresses) == 0 {
		return ""
	}
	return slices.Min(s.Addresses) // Providers do not keep the order.
}

// IsExposed reports whether clients outside the meta cluster can reach the tenant.
func IsExposed(t *v1alpha1.TenantCluster) bool {
	return t.Spec.Expose.Type != "" && t.Spec.Expose.Type != v1alpha1.ExposeClusterIP
}

// APIService renders the Service of the API servers.
func APIService(t *v1alpha1.TenantCluster) *corev1.Service {
	port := corev1.ServicePort{Name: "api", Port: tenant.APIPort, TargetPort: intstr.FromString("api"), NodePort: nodePort(t)}
	s := exposedService(t, tenant.Meta(t, tenant.APIServer, tenant.APIServer), port, loadBalancer(t).Annotations)
	if UsesRoute(t) && t.Spec.Expose.AdvertiseAddress != "" { // for clients that send no SNI
		s.Spec.Type = corev1.ServiceTypeNodePort
	}
	return s
}

func loadBalancer(t *v1alpha1.TenantCluster) *v1alpha1.ExposeLoadBalancerOptions {
	return cmp.Or(t.Spec.Expose.LoadBalancer.DeepCopy(), &v1alpha1.ExposeLoadBalancerOptions{})
}

// exposedService renders a Service for one TCP port of the API servers' pods, as spec.expose describes it.
func exposedService(
	t *v1alpha1.TenantCluster, meta metav1.ObjectMeta, port corev1.ServicePort, annotations map[string]string,
) *corev1.Service {
	lb := loadBalancer(t)
	meta.Annotations, port.Protocol = labels.Merge(annotations, meta.Annotations), corev1.ProtocolTCP
	s := &corev1.Service{TypeMeta: tenant.TypeMeta("v1", "Service"), ObjectMeta: meta, Spec: corev1.ServiceSpec{
		Type: corev1.ServiceType(t.Spec.Expose.Type), Selector: tenant.Selector(tenant.APIServer), Ports: []corev1.ServicePort{port},
		ExternalTrafficPolicy:         corev1.ServiceExternalTrafficPolicy(t.Spec.Expose.ExternalTrafficPolicy),
		AllocateLoadBalancerNodePorts: lb.AllocateNodePorts,
	}}
	if UsesRoute(t) {
		s.Spec.Type = corev1.ServiceTypeClusterIP
	}
	if lb.Class != "" {
		s.Spec.LoadBalancerClass = &lb.Class
	}
	for _, cidr := range lb.SourceRanges {
		s.Spec.LoadBalancerSourceRanges = append(s.Spec.LoadBalancerSourceRanges, string(cidr))
	}
	return s
}

// tunnelAnnotations defaults to the API Service's annotations, so that the tunnel of an internal load balancer is
// internal too. It drops those of ExternalDNS, which would point the API's name at both load balancers.
func tunnelAnnotations(lb *v1alpha1.ExposeLoadBalancerOptions) map[string]string {
	if len(lb.TunnelAnnotations) > 0 {
		return lb.TunnelAnnotations
	}
	annotations := maps.Clone(lb.Annotations)
	maps.DeleteFunc(annotations, func(key, _ string) bool { return strings.HasPrefix(key, "external-dns.") })
	return annotations
}

// nodePort returns the port in existing kubeconfigs, so that they still work if the Service is recreated.
// Zero lets the API server allocate one.
func nodePort(t *v1alpha1.TenantCluster) int32 {
	if e := t.Spec.ControlPlaneEndpoint; e != nil && t.Spec.Expose.Type == v1alpha1.ExposeNodePort {
		return e.Port
	}
	return 0
}

// Endpoint is where clients reach the tenant, once it is known.
func Endpoint(in Input) *v1alpha1.Endpoint {
	t := in.Tenant
	switch {
	case t.Spec.ControlPlaneEndpoint != nil:
		return t.Spec.ControlPlaneEndpoint
	case in.Address == "":
		return nil
	case UsesRoute(t):
		return &v1alpha1.Endpoint{Host: t.Spec.Expose.Hostname, Port: routePort(t)}
	case t.Spec.Expose.Type == v1alpha1.ExposeLoadBalancer:
		return endpointAt(cmp.Or(t.Spec.Expose.Hostname, in.Workers.API.firstAddress()), tenant.APIPort)
	case t.Spec.Expose.Type == v1alpha1.ExposeNodePort:
		return endpointAt(t.Spec.Expose.Hostname, in.NodePort)
	}
	return tenant.ServiceEndpoint(t)
}

// endpointAt returns nil while the host or the port is unknown.
func endpointAt(host string, port int32) *v1alpha1.Endpoint {
	if host == "" || port == 0 {
		return nil
	}
	return &v1alpha1.Endpoint{Host: host, Port: port}
}

// APIHosts are all names under which the API servers are reached: from inside the tenant, from the meta cluster, from outside.
func APIHosts(in Input) []string {
	t := in.Tenant
	hosts := []string{
		"localhost", "127.0.0.1", in.Address, tenant.APIServer, tenant.APIServer + "." + tenant.Namespace(t), tenant.ServiceHost(t, tenant.APIServer),
		"kubernetes", "kubernetes.default", "kubernetes.default.svc", "kubernetes.default.svc." + t.Spec.Network.ClusterDomain,
	}
	for _, services := range config.ParsedCIDRs(t.Spec.Network.ServiceCIDRs) {
		hosts = append(hosts, services.Masked().Addr().Next().String()) // the cluster IP of the Service "kubernetes"
	}
	if t.Spec.Expose.Hostname != "" {
		hosts = append(hosts, t.Spec.Expose.Hostname)
	}
	if e := Endpoint(in); e != nil {
		hosts = append(hosts, e.Host)
	}
	if address := t.Spec.Expose.AdvertiseAddress; address != "" {
		hosts = append(hosts, address)
	}
	if names := t.Spec.Expose.ExtraSANs; names != nil {
		for _, name := range *names {
			hosts = append(hosts, string(name))
		}
	}
	slices.Sort(hosts)
	return slices.Compact(hosts)
}

// WorkersState is the observed state of the Services and routes through which workers reach the tenant.
type WorkersState struct {
	API, Tunnel ServiceState
	// TunnelInUse is true while an API server pod, or their template, has the konnectivity sidecar.
	TunnelInUse bool
	// Routes are the routes that exist, by name.
	Routes map[string]RouteState
	// RoutesUnavailable is why the meta cluster cannot have routes of the tenant's type.
	RoutesUnavailable string
	// RoutesMayRecover is true if RoutesUnavailable comes from a failed request, which needs no user.
	RoutesMayRecover bool
}

// WorkersSteps lists the routes to apply and to delete.
type WorkersSteps struct {
	Routes, UnwantedRoutes []Route
}

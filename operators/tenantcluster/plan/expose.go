package plan

import (
	"slices"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/util/intstr"

	"github.com/metapilot/metapilot/api/v1alpha1"
)

func apiService(t *v1alpha1.TenantCluster) *corev1.Service {
	return &corev1.Service{
		TypeMeta: typeMeta("v1", "Service"), ObjectMeta: meta(t, APIServer, APIServer),
		Spec: corev1.ServiceSpec{
			Type: corev1.ServiceType(t.Spec.Expose.Type), Selector: selector(APIServer),
			Ports: []corev1.ServicePort{{
				Name: "api", Port: apiPort, TargetPort: intstr.FromString("api"), Protocol: corev1.ProtocolTCP, NodePort: nodePort(t),
			}},
		},
	}
}

// nodePort is the one that kubeconfigs name already, so that a Service that comes back is found; 0 leaves the choice to the API server.
func nodePort(t *v1alpha1.TenantCluster) int32 {
	if e := t.Spec.ControlPlaneEndpoint; e != nil && t.Spec.Expose.Type == v1alpha1.ExposeNodePort {
		return e.Port
	}
	return 0
}

// endpoint is where clients reach the tenant, once it is known.
func endpoint(o Observed) *v1alpha1.Endpoint {
	t := o.Tenant
	switch {
	case t.Spec.ControlPlaneEndpoint != nil:
		return t.Spec.ControlPlaneEndpoint
	case o.Address == "":
		return nil
	case t.Spec.Expose.Type == v1alpha1.ExposeNodePort:
		if o.NodePort == 0 {
			return nil
		}
		return &v1alpha1.Endpoint{Host: t.Spec.Expose.Hostname, Port: o.NodePort}
	}
	return ServiceEndpoint(t)
}

// apiHosts are all names under which the API servers are reached: from inside the tenant, from the meta cluster, from outside.
func apiHosts(o Observed) []string {
	t := o.Tenant
	hosts := []string{
		"localhost", "127.0.0.1", o.Address, APIServer, APIServer + "." + Namespace(t), serviceHost(t, APIServer),
		"kubernetes", "kubernetes.default", "kubernetes.default.svc", "kubernetes.default.svc." + t.Spec.Network.ClusterDomain,
	}
	for _, cidr := range t.Spec.Network.ServiceCIDRs {
		if ip, err := firstAddress(string(cidr)); err == nil {
			hosts = append(hosts, ip)
		}
	}
	if t.Spec.Expose.Hostname != "" {
		hosts = append(hosts, t.Spec.Expose.Hostname)
	}
	if e := t.Spec.ControlPlaneEndpoint; e != nil {
		hosts = append(hosts, e.Host)
	}
	slices.Sort(hosts)
	return slices.Compact(hosts)
}

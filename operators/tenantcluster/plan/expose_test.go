package plan

import (
	"slices"
	"testing"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/utils/ptr"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/expose"
)

// planExposed returns the Services and the number of routes of a tenant with workers.
func planExposed(t *testing.T, e v1alpha1.Expose) (services []*corev1.Service, routes int) {
	t.Helper()
	w := newWorld()
	w.o.Address = "10.0.0.7"
	w.o.Tenant.Spec.Expose, w.o.Tenant.Spec.Workers = e, &v1alpha1.Workers{}
	p := Decide(w.o, w.c)
	var names []string
	for _, object := range p.Objects {
		if s, is := object.(*corev1.Service); is {
			services, names = append(services, s), append(names, s.Name)
		}
	}
	if !slices.Contains(names, APIServer) || !slices.Contains(names, expose.TunnelService) {
		t.Fatalf("got the Services %v", names)
	}
	return services, len(p.Workers.Routes)
}

func TestTenantsBehindASharedAddressTakeNoNodePorts(t *testing.T) {
	for _, e := range []v1alpha1.Expose{
		{Type: v1alpha1.ExposeTLSRoute, Hostname: "a.example", Route: &v1alpha1.ExposeRoute{Gateway: &v1alpha1.GatewayRef{Name: "edge"}}},
		{Type: v1alpha1.ExposeOpenShiftRoute, Hostname: "a.example"},
	} {
		services, routes := planExposed(t, e)
		if routes != 2 {
			t.Errorf("%s: got %d routes, want those of the API servers and the tunnel", e.Type, routes)
		}
		for _, s := range services {
			if s.Spec.Type != "" && s.Spec.Type != corev1.ServiceTypeClusterIP {
				t.Errorf("%s: Service %s has the type %s", e.Type, s.Name, s.Spec.Type)
			}
		}
	}
}

func TestLoadBalancersCanDoWithoutNodePorts(t *testing.T) {
	for _, allocate := range []*bool{nil, new(false), new(true)} {
		services, _ := planExposed(t, v1alpha1.Expose{
			Type: v1alpha1.ExposeLoadBalancer, LoadBalancer: &v1alpha1.ExposeLoadBalancerOptions{AllocateNodePorts: allocate},
		})
		for _, s := range services {
			want := allocate
			if s.Spec.Type != corev1.ServiceTypeLoadBalancer {
				want = nil
			}
			if got := s.Spec.AllocateLoadBalancerNodePorts; !ptr.Equal(got, want) {
				t.Errorf("Service %s does not follow allocateNodePorts=%t: %+v", s.Name, ptr.Deref(allocate, true), s.Spec)
			}
		}
	}
}

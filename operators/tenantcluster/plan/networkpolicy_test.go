package plan

import (
	"net/netip"
	"slices"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	networkingv1 "k8s.io/api/networking/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	k8slabels "k8s.io/apimachinery/pkg/labels"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/netpol"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/tenant"
)

// flowEnd is a pod, or an address outside the cluster.
type flowEnd struct {
	namespace, ip string
	labels        map[string]string
}

func (e flowEnd) is(peer networkingv1.NetworkPolicyPeer, home string) bool {
	if block := peer.IPBlock; block != nil {
		contains := func(cidr string) bool { return netip.MustParsePrefix(cidr).Contains(netip.MustParseAddr(e.ip)) }
		return e.ip != "" && contains(block.CIDR) && !slices.ContainsFunc(block.Except, contains)
	}
	inNamespace := e.namespace == home
	if peer.NamespaceSelector != nil {
		inNamespace = flowSelects(peer.NamespaceSelector, map[string]string{corev1.LabelMetadataName: e.namespace})
	}
	return inNamespace && (peer.PodSelector == nil || flowSelects(peer.PodSelector, e.labels))
}

func flowSelects(s *metav1.LabelSelector, set map[string]string) bool {
	selector, err := metav1.LabelSelectorAsSelector(s)
	return err == nil && selector.Matches(k8slabels.Set(set))
}

// flowAllowed evaluates the policies for a TCP connection. Every pod of the namespace is isolated by the default deny.
func flowAllowed(policies []metav1.Object, from, to flowEnd, port int32) bool {
	home := policies[0].GetNamespace()
	matches := func(e flowEnd, peers []networkingv1.NetworkPolicyPeer, ports []networkingv1.NetworkPolicyPort) bool {
		isPeer := func(p networkingv1.NetworkPolicyPeer) bool { return e.is(p, home) }
		isPort := func(p networkingv1.NetworkPolicyPort) bool { return p.Port.IntVal == port }
		return (len(peers) == 0 || slices.ContainsFunc(peers, isPeer)) && (len(ports) == 0 || slices.ContainsFunc(ports, isPort))
	}
	out, in := from.namespace != home, to.namespace != home
	for _, object := range policies {
		spec := object.(*networkingv1.NetworkPolicy).Spec
		out = out || flowSelects(&spec.PodSelector, from.labels) && slices.ContainsFunc(spec.Egress,
			func(r networkingv1.NetworkPolicyEgressRule) bool { return matches(to, r.To, r.Ports) })
		in = in || flowSelects(&spec.PodSelector, to.labels) && slices.ContainsFunc(spec.Ingress,
			func(r networkingv1.NetworkPolicyIngressRule) bool { return matches(from, r.From, r.Ports) })
	}
	return out && in
}

func TestNetworkPoliciesAllowOnlyTheNeededFlows(t *testing.T) {
	w := newWorld()
	w.o.NetworkPolicy.MetaNetwork = MetaNetwork{SystemNamespace: "system", Nameservers: []netip.Addr{netip.MustParseAddr("169.254.20.10")}}
	w.o.Tenant.Spec.NetworkPolicy = &v1alpha1.TenantNetworkPolicy{
		APISources:     []v1alpha1.NetworkPeer{{CIDR: "198.51.100.0/24", Except: []v1alpha1.CIDR{"198.51.100.128/25"}}},
		MetricsSources: []v1alpha1.NetworkPeer{{NamespaceName: "monitoring", PodLabels: map[string]string{"app": "a"}}},
		Egress: []v1alpha1.NetworkEgress{
			{To: v1alpha1.NetworkPeer{CIDR: "192.0.2.7/24"}, Ports: []int32{443}},
			{To: v1alpha1.NetworkPeer{CIDR: "203.0.113.1/32"}, Component: "ccm"},
			{To: v1alpha1.NetworkPeer{CIDR: "203.0.113.2/32"}, Component: "kms"},
		},
	}
	w.o.Tenant.Spec.ExtraComponents = []v1alpha1.ExtraComponent{
		{Name: "ccm", Kubeconfig: true}, {Name: "hook", Ports: []int32{8443}}, {Name: "kms", Sidecar: true},
	}
	policies, _ := netpol.Objects(policiesOf(w.o))
	home := Namespace(w.o.Tenant)
	named := func(name string) map[string]string { return map[string]string{"app.kubernetes.io/name": name} }
	ends := map[string]flowEnd{
		"gateway": {home, "", named("etcd-gateway")}, "seed": {home, "", named("etcd-agent")}, "stray": {home, "", nil},
		"agent": {"fleet", "", named("etcd-agent")}, "fleet-pod": {"fleet", "", nil}, "system": {"system", "", nil},
		"neighbor": {"tc-other-00000000", "", tenant.ComponentLabels(w.o.Tenant, APIServer)},
		"monitor":  {"monitoring", "", map[string]string{"app": "a"}}, "grafana": {"monitoring", "", nil},
		"coredns": {"kube-system", "", nil}, "openshift": {"openshift-dns", "", nil}, "cache": {ip: "169.254.20.10"},
		"worker": {ip: "198.51.100.1"}, "excepted": {ip: "198.51.100.200"}, "issuer": {ip: "192.0.2.1"},
		"cloud": {ip: "203.0.113.1"}, "kms": {ip: "203.0.113.2"},
	}
	for name, component := range map[string]string{
		"api": APIServer, "etcd": Etcd, "events": "etcd-events", "manager": ControllerManager, "scheduler": Scheduler,
		"ccm": "extra-ccm", "hook": "extra-hook",
	} {
		ends[name] = flowEnd{home, "", tenant.ComponentLabels(w.o.Tenant, component)}
	}
	type flow struct {
		from, to string
		port     int32
	}
	for want, flows := range map[bool][]flow{
		true: {
			{"api", "etcd", 2379}, {"api", "events", 2379}, {"api", "gateway", 2379}, {"gateway", "etcd", 2379},
			{"etcd", "etcd", 2380}, {"events", "events", 2380}, {"manager", "api", 6443}, {"scheduler", "api", 6444},
			{"worker", "api", 6443}, {"worker", "api", 8132}, {"system", "api", 6443}, {"system", "etcd", 2381},
			{"system", "manager", 10257}, {"system", "gateway", 2381}, {"agent", "etcd", 2379}, {"seed", "agent", 8443},
			{"monitor", "etcd", 2381}, {"monitor", "scheduler", 10259}, {"api", "issuer", 443},
			{"api", "coredns", 53}, {"etcd", "cache", 53}, {"manager", "openshift", 5353},
			{"ccm", "api", 6443}, {"ccm", "cloud", 443}, {"api", "hook", 8443}, {"api", "kms", 443}, {"seed", "kms", 443},
		},
		false: {
			{"system", "etcd", 2380}, {"api", "etcd", 2381}, {"api", "system", 9090}, {"api", "neighbor", 6443}, {"api", "worker", 10250},
			{"api", "issuer", 80}, {"api", "coredns", 9153}, {"api", "manager", 10257}, {"neighbor", "etcd", 2381},
			{"neighbor", "etcd", 2379}, {"neighbor", "api", 6443}, {"excepted", "api", 6443}, {"worker", "etcd", 2379},
			{"grafana", "etcd", 2381}, {"monitor", "etcd", 2379}, {"fleet-pod", "etcd", 2379}, {"manager", "etcd", 2379},
			{"manager", "issuer", 443}, {"stray", "api", 6443}, {"stray", "coredns", 53},
			{"ccm", "etcd", 2379}, {"ccm", "kms", 443}, {"ccm", "issuer", 443}, {"api", "cloud", 443}, {"api", "ccm", 10258},
			{"hook", "api", 6443}, {"worker", "hook", 8443}, {"monitor", "api", 8080},
		},
	} {
		for _, f := range flows {
			if flowAllowed(policies, ends[f.from], ends[f.to], f.port) != want {
				t.Errorf("%v: want allowed=%t", f, want)
			}
		}
	}
	last := policies[len(policies)-1].(*networkingv1.NetworkPolicy).Spec
	if !flowSelects(&last.PodSelector, nil) || len(last.PolicyTypes) != 2 {
		t.Errorf("the last policy does not isolate all pods in both directions: %v", last)
	}
}

func TestInvalidNetworkPolicyChangesNothing(t *testing.T) {
	for want, peer := range map[string]v1alpha1.NetworkPeer{
		"except[0]": {CIDR: "10.0.0.0/8", Except: []v1alpha1.CIDR{"10.0.0.0/8"}},
		"except[1]": {CIDR: "10.0.0.0/8", Except: []v1alpha1.CIDR{"10.1.0.0/16", "fd00::/64"}},
		"cidr":      {CIDR: "10.0.0.1"},
		"podLabels": {NamespaceName: "a", PodLabels: map[string]string{"app": "not valid"}},
	} {
		w := newWorld()
		w.run()
		w.o.NetworkPolicy.Existing = []string{netpol.DenyPolicy}
		w.o.Tenant.Spec.NetworkPolicy = &v1alpha1.TenantNetworkPolicy{Egress: []v1alpha1.NetworkEgress{{To: peer}}}
		stalled := tenant.FindCondition(Decide(w.o, w.c).Status.Conditions, v1alpha1.StalledCondition)
		if stalled == nil || !strings.Contains(stalled.Message, "spec.networkPolicy.egress[0].to."+want) {
			t.Errorf("%v: got Stalled %v, want %q", peer, stalled, want)
		}
		if wanted, unwanted := netpol.Objects(policiesOf(w.o)); len(wanted)+len(unwanted) > 0 {
			t.Errorf("%v: policies are changed", peer)
		}
	}
}

func TestNewTenantWaitsForItsNetworkPolicies(t *testing.T) {
	w := newWorld()
	w.o.Tenant.Spec.NetworkPolicy = &v1alpha1.TenantNetworkPolicy{}
	w.o.Address = "10.0.0.7"
	w.issueAll()
	if _, created := templatesOf(Decide(w.o, w.c))[Etcd]; created {
		t.Fatal("etcd is created although the policies do not exist")
	}
	w.o.NetworkPolicy.Existing = []string{netpol.DenyPolicy}
	if _, created := templatesOf(Decide(w.o, w.c))[Etcd]; !created {
		t.Error("etcd is not created although the policies exist")
	}
}

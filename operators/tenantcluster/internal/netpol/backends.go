package netpol

import (
	"net/netip"
	"slices"
	"strconv"
	"strings"

	networkingv1 "k8s.io/api/networking/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/tenant"
)

const backendsPolicy = "etcd-gateway-backends"

// BackendObjects returns the NetworkPolicy that lets etcd gateways reach migration targets outside the tenant's
// namespace. Like every policy here, it also allows all other traffic that its pods need.
func BackendObjects(in Input) (wanted, unwanted []metav1.Object) {
	var rules []networkingv1.NetworkPolicyEgressRule
	for _, backend := range in.Backends {
		rules = append(rules, backendRules(in.Tenant, backend)...)
	}
	switch spec, exists := in.Tenant.Spec.NetworkPolicy, slices.Contains(in.State.Existing, backendsPolicy); {
	case spec != nil && exists && in.BackendsUnknown: // The policy has rules that cannot be rendered now.
	case spec == nil || len(rules) == 0:
		if exists {
			unwanted = append(unwanted, denyAll(in, backendsPolicy))
		}
	case Check(spec) == tenant.Fault{}:
		p := etcdGatewayNetworkPolicy(in)
		p.Name, p.Spec.Egress = backendsPolicy, append(p.Spec.Egress, rules...)
		wanted = append(wanted, p)
	}
	return wanted, unwanted
}

// backendRules returns egress rules for a backend. Policies cannot match DNS names, so other hosts are allowed by port.
func backendRules(t *v1alpha1.TenantCluster, backend v1alpha1.EtcdGatewayBackend) (rules []networkingv1.NetworkPolicyEgressRule) {
	for _, endpoint := range backend.Endpoints {
		_, address, _ := strings.Cut(endpoint, "://")
		colon := strings.LastIndex(address, ":")
		port, err := strconv.ParseUint(address[colon+1:], 10, 16)
		host := strings.Trim(address[:max(colon, 0)], "[]")
		if err != nil || strings.HasSuffix(host, "."+tenant.Namespace(t)+".svc") {
			continue
		}
		rule := networkingv1.NetworkPolicyEgressRule{Ports: tcpPorts(int32(port))}
		if strings.HasSuffix(host, "."+backend.Cluster+"."+t.Namespace+".svc") {
			members := namedPods(tenant.Etcd)
			members.MatchLabels[v1alpha1.EtcdClusterLabel] = backend.Cluster
			rule.To = []networkingv1.NetworkPolicyPeer{{NamespaceSelector: namespaceNamed(t.Namespace), PodSelector: members}}
			return []networkingv1.NetworkPolicyEgressRule{rule}
		}
		if ip, err := netip.ParseAddr(host); err == nil {
			rule.To = []networkingv1.NetworkPolicyPeer{{IPBlock: &networkingv1.IPBlock{CIDR: netip.PrefixFrom(ip, ip.BitLen()).String()}}}
		}
		rules = append(rules, rule)
	}
	return rules
}

package netpol

import (
	"fmt"
	"net/netip"

	corev1 "k8s.io/api/core/v1"
	networkingv1 "k8s.io/api/networking/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	metavalidation "k8s.io/apimachinery/pkg/apis/meta/v1/validation"
	"k8s.io/apimachinery/pkg/util/intstr"
	fieldpath "k8s.io/apimachinery/pkg/util/validation/field"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/tenant"
)

// allowFrom adds an ingress rule. It adds none without peers, because such a rule would allow every source.
func allowFrom(p *networkingv1.NetworkPolicy, peers []networkingv1.NetworkPolicyPeer, ports ...int32) {
	if len(peers) > 0 {
		p.Spec.Ingress = append(p.Spec.Ingress, networkingv1.NetworkPolicyIngressRule{From: peers, Ports: tcpPorts(ports...)})
	}
}

func allowTo(p *networkingv1.NetworkPolicy, peers []networkingv1.NetworkPolicyPeer, ports ...int32) {
	p.Spec.Egress = append(p.Spec.Egress, networkingv1.NetworkPolicyEgressRule{To: peers, Ports: tcpPorts(ports...)})
}

func tcpPorts(numbers ...int32) (all []networkingv1.NetworkPolicyPort) {
	for _, number := range numbers {
		all = append(all, networkingv1.NetworkPolicyPort{Protocol: new(corev1.ProtocolTCP), Port: new(intstr.FromInt32(number))})
	}
	return all
}

func componentPods(components ...string) *metav1.LabelSelector {
	return &metav1.LabelSelector{MatchExpressions: []metav1.LabelSelectorRequirement{
		{Key: v1alpha1.ComponentLabel, Operator: metav1.LabelSelectorOpIn, Values: components},
	}}
}

func allEtcdPods() *metav1.LabelSelector {
	components := []string{tenant.Etcd}
	for _, resource := range v1alpha1.DedicatedResources() {
		components = append(components, resource.Component())
	}
	return componentPods(components...)
}

func namedPods(name string) *metav1.LabelSelector {
	return &metav1.LabelSelector{MatchLabels: map[string]string{"app.kubernetes.io/name": name}}
}

func namespaceNamed(name string) *metav1.LabelSelector {
	return &metav1.LabelSelector{MatchLabels: map[string]string{corev1.LabelMetadataName: name}}
}

// localPeers are pods of the tenant's own namespace.
func localPeers(selectors ...*metav1.LabelSelector) (all []networkingv1.NetworkPolicyPeer) {
	for _, pods := range selectors {
		all = append(all, networkingv1.NetworkPolicyPeer{PodSelector: pods})
	}
	return all
}

// userPeers converts peers that Check has accepted.
func userPeers(peers []v1alpha1.NetworkPeer) []networkingv1.NetworkPolicyPeer {
	all := make([]networkingv1.NetworkPolicyPeer, len(peers))
	for i, peer := range peers {
		if peer.CIDR != "" {
			all[i].IPBlock = &networkingv1.IPBlock{CIDR: peerRange(peer.CIDR).String()}
			for _, except := range peer.Except {
				all[i].IPBlock.Except = append(all[i].IPBlock.Except, peerRange(except).String())
			}
			continue
		}
		all[i].NamespaceSelector = namespaceNamed(peer.NamespaceName)
		if len(peer.PodLabels) > 0 {
			all[i].PodSelector = &metav1.LabelSelector{MatchLabels: peer.PodLabels}
		}
	}
	return all
}

// peerRange clears the host bits, which the API server rejects. The result is invalid if cidr is.
func peerRange(cidr v1alpha1.CIDR) netip.Prefix {
	prefix, _ := netip.ParsePrefix(string(cidr))
	return prefix.Masked()
}

// Check finds the mistakes that the CRD's validation cannot.
func Check(spec *v1alpha1.TenantNetworkPolicy) tenant.Fault {
	if spec == nil {
		return tenant.Fault{}
	}
	var problems fieldpath.ErrorList
	root := fieldpath.NewPath("spec", "networkPolicy")
	for i, peer := range spec.APISources {
		problems = append(problems, validatePeer(peer, root.Child("apiSources").Index(i))...)
	}
	for i, peer := range spec.MetricsSources {
		problems = append(problems, validatePeer(peer, root.Child("metricsSources").Index(i))...)
	}
	for i, rule := range spec.Egress {
		problems = append(problems, validatePeer(rule.To, root.Child("egress").Index(i).Child("to"))...)
	}
	if len(problems) == 0 {
		return tenant.Fault{}
	}
	return tenant.Stall(v1alpha1.InvalidNetworkPolicyReason,
		fmt.Sprintf("%v; NetworkPolicies and pods stay as they are until it is corrected", problems[0]))
}

func validatePeer(peer v1alpha1.NetworkPeer, path *fieldpath.Path) fieldpath.ErrorList {
	if peer.CIDR == "" {
		for _, key := range tenant.SortedKeys(peer.PodLabels) { // The message must not change between reconciles.
			label := map[string]string{key: peer.PodLabels[key]}
			if problems := metavalidation.ValidateLabels(label, path.Child("podLabels")); len(problems) > 0 {
				return problems
			}
		}
		return nil
	}
	outer := peerRange(peer.CIDR)
	if !outer.IsValid() {
		return fieldpath.ErrorList{fieldpath.Invalid(path.Child("cidr"), peer.CIDR, "must be a CIDR, such as 192.0.2.0/24")}
	}
	for i, except := range peer.Except {
		if inner := peerRange(except); !outer.Contains(inner.Addr()) || inner.Bits() <= outer.Bits() {
			return fieldpath.ErrorList{fieldpath.Invalid(path.Child("except").Index(i), except, "must be a smaller range within cidr")}
		}
	}
	return nil
}

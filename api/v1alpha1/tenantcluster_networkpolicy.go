package v1alpha1

// FleetNamespaceLabel with the value "true" lets a master-operator that runs with --labeled-fleet-namespaces access the
// Secrets of a namespace.
const FleetNamespaceLabel = "metapilot.io/fleet-namespace"

// Reasons of Stalled that concern isolation.
const (
	// InvalidNetworkPolicyReason means that spec.networkPolicy cannot be turned into NetworkPolicies.
	InvalidNetworkPolicyReason = "InvalidNetworkPolicy"
	// NamespaceNotAllowedReason means that the master-operator may not access Secrets in the object's namespace.
	NamespaceNotAllowedReason = "NamespaceNotAllowed"
)

// TenantNetworkPolicy configures the NetworkPolicies of a control plane. Traffic between its components, DNS, backups,
// restores and connections from Metapilot's own namespace are always allowed.
type TenantNetworkPolicy struct {
	// APISources may connect to the API and to the tunnel. If empty, every source may. A NodePort or load balancer can
	// replace the client's address with that of a node.
	//
	// +optional
	// +kubebuilder:validation:MaxItems=32
	// +listType=atomic
	APISources []NetworkPeer `json:"apiSources,omitempty"`
	// MetricsSources may scrape the components, such as a Prometheus outside Metapilot's namespace.
	//
	// +optional
	// +kubebuilder:validation:MaxItems=8
	// +listType=atomic
	MetricsSources []NetworkPeer `json:"metricsSources,omitempty"`
	// Egress lists what the API servers may connect to besides etcd and DNS, such as an OIDC issuer or an audit
	// webhook. Without the tunnel, that includes kubelets and admission webhooks.
	//
	// +optional
	// +kubebuilder:validation:MaxItems=32
	// +listType=atomic
	Egress []NetworkEgress `json:"egress,omitempty"`
}

// NetworkPeer is an address range, or pods of the meta cluster.
//
// +kubebuilder:validation:XValidation:rule="has(self.cidr) != has(self.namespaceName)",message="set either cidr or namespaceName"
// +kubebuilder:validation:XValidation:rule="has(self.cidr) ? !has(self.podLabels) : !has(self.except)",message="except needs cidr, and podLabels needs namespaceName"
type NetworkPeer struct {
	// CIDR is an address range.
	//
	// +optional
	CIDR CIDR `json:"cidr,omitempty"`
	// Except are smaller ranges within cidr that are left out.
	//
	// +optional
	// +kubebuilder:validation:MaxItems=16
	// +listType=atomic
	Except []CIDR `json:"except,omitempty"`
	// NamespaceName selects the pods of a namespace.
	//
	// +optional
	// +kubebuilder:validation:MaxLength=63
	// +kubebuilder:validation:Pattern=`^[a-z0-9]([-a-z0-9]*[a-z0-9])?$`
	NamespaceName string `json:"namespaceName,omitempty"`
	// PodLabels selects only the pods of that namespace with these labels.
	//
	// +optional
	// +kubebuilder:validation:MaxProperties=16
	PodLabels map[string]string `json:"podLabels,omitempty"`
}

// NetworkEgress allows TCP connections to a destination.
type NetworkEgress struct {
	// Component makes this a rule for one of spec.extraComponents, in place of the API servers. A sidecar shares its
	// network with them.
	//
	// +optional
	// +kubebuilder:validation:MaxLength=30
	Component string `json:"component,omitempty"`
	// To is the destination.
	To NetworkPeer `json:"to"`
	// Ports are TCP ports; for pods, those of the containers and not of a Service. If empty, all ports are allowed.
	//
	// +optional
	// +kubebuilder:validation:MaxItems=16
	// +kubebuilder:validation:items:Minimum=1
	// +kubebuilder:validation:items:Maximum=65535
	// +listType=atomic
	Ports []int32 `json:"ports,omitempty"`
}

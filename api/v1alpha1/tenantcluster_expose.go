package v1alpha1

// Endpoint is the address of a tenant's API.
type Endpoint struct {
	// Host is a DNS name or an IP address.
	//
	// +kubebuilder:validation:MinLength=1
	// +kubebuilder:validation:MaxLength=253
	Host string `json:"host"`
	// Port is a TCP port.
	//
	// +kubebuilder:validation:Minimum=1
	// +kubebuilder:validation:Maximum=65535
	Port int32 `json:"port"`
}

// ExposeType is the type of the API servers' Service: ClusterIP or NodePort.
//
// +kubebuilder:validation:XValidation:rule="self in ['ClusterIP', 'NodePort']",message="must be ClusterIP (clients inside the meta cluster) or NodePort (clients outside)"
// +kubebuilder:validation:MaxLength=32
type ExposeType string

// Values of ExposeType.
const (
	ExposeClusterIP ExposeType = "ClusterIP"
	ExposeNodePort  ExposeType = "NodePort"
)

// Expose configures how clients reach the API servers.
//
// +kubebuilder:validation:XValidation:rule="self.type != 'NodePort' || (has(self.hostname) && self.hostname.size() > 0)",message="expose.hostname is required for type NodePort; set it to the DNS name or IP address of the meta cluster's nodes"
// +kubebuilder:validation:XValidation:rule="self == oldSelf",message="expose is immutable, because kubeconfigs refer to the endpoint; create a new TenantCluster"
type Expose struct {
	// Type is ClusterIP, for clients inside the meta cluster, or NodePort, for clients outside. Defaults to ClusterIP.
	//
	// +kubebuilder:default=ClusterIP
	Type ExposeType `json:"type,omitempty"`
	// Hostname is the DNS name or IP address that clients use. It is added to the API servers' certificate. Required
	// for NodePort.
	//
	// +kubebuilder:validation:MaxLength=253
	// +kubebuilder:validation:XValidation:rule="self.matches('^[a-z0-9]([a-z0-9.-]*[a-z0-9])?$') || isIP(self)",message="must be a lowercase DNS name or an IP address, without scheme or port"
	// +optional
	Hostname string `json:"hostname,omitempty"`
}

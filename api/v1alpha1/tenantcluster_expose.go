package v1alpha1

import (
	"net"
	"strconv"
)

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

// HostPort joins the host and the port as in a URL.
func (e Endpoint) HostPort() string { return net.JoinHostPort(e.Host, strconv.Itoa(int(e.Port))) }

// ExposeType is how clients reach the API servers: ClusterIP, NodePort, LoadBalancer, TLSRoute or OpenShiftRoute.
//
// +kubebuilder:validation:XValidation:rule="self in ['ClusterIP', 'NodePort', 'LoadBalancer', 'TLSRoute', 'OpenShiftRoute']",message="must be ClusterIP (clients inside the meta cluster) or NodePort, LoadBalancer, TLSRoute or OpenShiftRoute (clients outside)"
// +kubebuilder:validation:MaxLength=32
type ExposeType string

// Values of ExposeType.
const (
	ExposeClusterIP      ExposeType = "ClusterIP"
	ExposeNodePort       ExposeType = "NodePort"
	ExposeLoadBalancer   ExposeType = "LoadBalancer"
	ExposeTLSRoute       ExposeType = "TLSRoute"
	ExposeOpenShiftRoute ExposeType = "OpenShiftRoute"
)

// ExposedCondition is true once the load balancers of a tenant have addresses, or its routes are accepted. It is absent
// for ClusterIP and NodePort.
const ExposedCondition = "Exposed"

// Expose configures how clients reach the API servers.
//
// +kubebuilder:validation:XValidation:rule="self.type != 'NodePort' || (has(self.hostname) && self.hostname.size() > 0)",message="expose.hostname is required for type NodePort; set it to the DNS name or IP address of the meta cluster's nodes"
// +kubebuilder:validation:XValidation:rule="!(self.type in ['TLSRoute', 'OpenShiftRoute']) || (has(self.hostname) && !isIP(self.hostname))",message="expose.hostname must be a DNS name for a route, because TLS passthrough selects the tenant by SNI"
// +kubebuilder:validation:XValidation:rule="(self.type == 'TLSRoute') == (has(self.route) && has(self.route.gateway))",message="expose.route.gateway is required for type TLSRoute, and not allowed for other types"
// +kubebuilder:validation:XValidation:rule="!has(self.route) || self.type in ['TLSRoute', 'OpenShiftRoute']",message="expose.route needs type TLSRoute or OpenShiftRoute"
// +kubebuilder:validation:XValidation:rule="!has(self.loadBalancer) || self.type == 'LoadBalancer'",message="expose.loadBalancer needs type LoadBalancer"
// +kubebuilder:validation:XValidation:rule="!has(self.externalTrafficPolicy) || self.type in ['NodePort', 'LoadBalancer']",message="expose.externalTrafficPolicy needs type NodePort or LoadBalancer"
// +kubebuilder:validation:XValidation:rule="!has(self.advertiseAddress) || self.type != 'ClusterIP'",message="expose.advertiseAddress is not allowed for type ClusterIP"
// +kubebuilder:validation:XValidation:rule="self.type == oldSelf.type && has(self.hostname) == has(oldSelf.hostname) && (!has(self.hostname) || self.hostname == oldSelf.hostname) && (has(self.route) && has(self.route.port) ? self.route.port : 443) == (has(oldSelf.route) && has(oldSelf.route.port) ? oldSelf.route.port : 443)",message="expose is immutable, because kubeconfigs refer to the endpoint; restore its type, hostname and port, and add further names to expose.extraSANs"
// +kubebuilder:validation:XValidation:rule="has(self.loadBalancer) && has(self.loadBalancer.class) ? has(oldSelf.loadBalancer) && has(oldSelf.loadBalancer.class) && self.loadBalancer.class == oldSelf.loadBalancer.class : !(has(oldSelf.loadBalancer) && has(oldSelf.loadBalancer.class))",message="expose.loadBalancer.class is immutable, as it is in a Service; restore the previous value"
type Expose struct {
	// Type is ClusterIP for clients inside the meta cluster. For clients outside it is NodePort, LoadBalancer, TLSRoute
	// (Gateway API) or OpenShiftRoute. Defaults to ClusterIP. Immutable.
	//
	// +kubebuilder:default=ClusterIP
	Type ExposeType `json:"type,omitempty"`
	// Hostname is the DNS name or IP address that clients use. It is added to the API servers' certificate. Required
	// for NodePort and routes; for LoadBalancer it defaults to the load balancer's first address. Immutable.
	//
	// +kubebuilder:validation:MaxLength=253
	// +kubebuilder:validation:XValidation:rule="self.matches('^[a-z0-9]([a-z0-9.-]*[a-z0-9])?$') || isIP(self)",message="must be a lowercase DNS name or an IP address, without scheme or port"
	// +optional
	Hostname string `json:"hostname,omitempty"`
	// AdvertiseAddress is the IP address behind the tenant's "kubernetes" Service. It defaults to the addresses that
	// the hostname resolves to. Clients of that Service send no SNI and cannot use a route, so with a route it must be
	// an address of the meta cluster's nodes: they connect to a NodePort there.
	//
	// +kubebuilder:validation:MaxLength=45
	// +kubebuilder:validation:XValidation:rule="isIP(self) && ip(self).isGlobalUnicast()",message="must be an IP address that is not loopback, link-local, multicast or unspecified"
	// +optional
	AdvertiseAddress string `json:"advertiseAddress,omitempty"`
	// ExtraSANs are further DNS names and IP addresses for the API servers' certificate. A change restarts nothing.
	//
	// +kubebuilder:validation:MaxItems=32
	// +listType=set
	// +optional
	ExtraSANs *[]SubjectAltName `json:"extraSANs,omitempty"`
	// LoadBalancer configures the Services of type LoadBalancer.
	//
	// +optional
	LoadBalancer *ExposeLoadBalancerOptions `json:"loadBalancer,omitempty"`
	// Route configures the TLS-passthrough routes.
	//
	// +optional
	Route *ExposeRoute `json:"route,omitempty"`
	// ExternalTrafficPolicy is that of the tenant's NodePort and LoadBalancer Services. With Local they keep the
	// client's address, and only nodes with an API server answer. If unset, it is Cluster.
	//
	// +kubebuilder:validation:Enum=Cluster;Local
	// +optional
	ExternalTrafficPolicy string `json:"externalTrafficPolicy,omitempty"`
	// Rollout makes a rollout of the API servers wait for a load balancer.
	//
	// +optional
	Rollout *ExposeRollout `json:"rollout,omitempty"`
	// SkipProbe stops the master-operator's probe of the endpoint. Set it if the meta cluster's pods cannot reach the
	// endpoint by design. An outage of the endpoint is then not reported.
	//
	// +optional
	SkipProbe bool `json:"skipProbe,omitempty"`
}

// ExposeRollout keeps an old API server until the load balancer sends requests to its successor.
type ExposeRollout struct {
	// MinReadySeconds is how long a new API server must be ready before an old one is stopped.
	//
	// +kubebuilder:validation:Minimum=0
	// +kubebuilder:validation:Maximum=540
	// +optional
	MinReadySeconds int32 `json:"minReadySeconds,omitempty"`
	// ReadinessGates are pod conditions that a load balancer's controller sets once it has registered the pod. Until
	// then the pod is not ready. A change replaces the API servers.
	//
	// +kubebuilder:validation:MaxItems=8
	// +kubebuilder:validation:items:MaxLength=317
	// +kubebuilder:validation:items:Pattern=`^[a-z0-9]([a-z0-9-]*[a-z0-9])?([.][a-z0-9]([a-z0-9-]*[a-z0-9])?)*/[a-zA-Z0-9]([a-zA-Z0-9._-]{0,61}[a-zA-Z0-9])?$`
	// +listType=set
	// +optional
	ReadinessGates []string `json:"readinessGates,omitempty"`
}

// SubjectAltName is a DNS name, which may start with "*.", or an IP address.
//
// +kubebuilder:validation:MaxLength=253
// +kubebuilder:validation:XValidation:rule="self.matches('^([*][.])?[a-z0-9]([a-z0-9-]*[a-z0-9])?([.][a-z0-9]([a-z0-9-]*[a-z0-9])?)*$') || isIP(self)",message="must be a lowercase DNS name or an IP address, without scheme or port"
type SubjectAltName string

// ExposeLoadBalancerOptions configures the load balancer of the API servers, and that of the konnectivity tunnel.
type ExposeLoadBalancerOptions struct {
	// Class is the Services' loadBalancerClass. Immutable.
	//
	// +kubebuilder:validation:MaxLength=253
	// +optional
	Class string `json:"class,omitempty"`
	// Annotations are set on the API servers' Service.
	//
	// +kubebuilder:validation:MaxProperties=64
	// +optional
	Annotations map[string]string `json:"annotations,omitempty"`
	// TunnelAnnotations are set on the tunnel's Service. They default to annotations, without those of ExternalDNS. Set
	// them if annotations select a fixed address or name.
	//
	// +kubebuilder:validation:MaxProperties=64
	// +optional
	TunnelAnnotations map[string]string `json:"tunnelAnnotations,omitempty"`
	// SourceRanges restricts the clients of both load balancers. Include the workers and the meta cluster's pods.
	//
	// +kubebuilder:validation:MaxItems=64
	// +listType=set
	// +optional
	SourceRanges []CIDR `json:"sourceRanges,omitempty"`
	// AllocateNodePorts is the Services' allocateLoadBalancerNodePorts. Set it to false if the load balancer sends
	// traffic straight to pods. A Service keeps the node ports that it already has. If unset, it is true.
	//
	// +optional
	AllocateNodePorts *bool `json:"allocateNodePorts,omitempty"`
}

// ExposeRoute configures the TLS-passthrough routes to the API servers and to the konnectivity tunnel.
type ExposeRoute struct {
	// Gateway is the parent of the TLSRoutes. It needs a TLS listener in mode Passthrough that allows routes from the
	// tenant's namespace.
	//
	// +optional
	Gateway *GatewayRef `json:"gateway,omitempty"`
	// Port is the port at which clients reach the Gateway or router. Defaults to 443. Immutable.
	//
	// +kubebuilder:validation:Minimum=1
	// +kubebuilder:validation:Maximum=65535
	// +optional
	Port int32 `json:"port,omitempty"`
	// TunnelHostname is the DNS name of the tunnel's route. Defaults to the hostname with the prefix "konnectivity-".
	//
	// +kubebuilder:validation:MaxLength=253
	// +kubebuilder:validation:XValidation:rule="self.matches('^[a-z0-9]([a-z0-9.-]*[a-z0-9])?$') && !isIP(self)",message="must be a lowercase DNS name, without scheme or port"
	// +optional
	TunnelHostname string `json:"tunnelHostname,omitempty"`
}

// GatewayRef refers to a Gateway of the Gateway API.
type GatewayRef struct {
	// Name is the name of the Gateway.
	//
	// +kubebuilder:validation:MinLength=1
	// +kubebuilder:validation:MaxLength=253
	Name string `json:"name"`
	// Namespace is the namespace of the Gateway. Defaults to that of the TenantCluster.
	//
	// +kubebuilder:validation:MaxLength=63
	// +optional
	Namespace string `json:"namespace,omitempty"`
	// SectionName selects one listener of the Gateway.
	//
	// +kubebuilder:validation:MaxLength=253
	// +optional
	SectionName string `json:"sectionName,omitempty"`
}

package v1alpha1

import "k8s.io/apimachinery/pkg/runtime"

// AddonsReadyCondition is true if all add-ons in status.workers are applied and healthy. Ready does not depend on it.
const AddonsReadyCondition = "AddonsReady"

// Workers configures what worker nodes need. An empty object enables konnectivity, CoreDNS and kube-proxy.
type Workers struct {
	// Konnectivity is the tunnel through which API servers reach kubelets, webhooks and aggregated APIs. Enabling or
	// disabling it rolls the API servers.
	//
	// +optional
	Konnectivity Konnectivity `json:"konnectivity,omitzero"`
	// CoreDNS is the cluster DNS.
	//
	// +optional
	CoreDNS BuiltinAddon `json:"coreDNS,omitzero"`
	// KubeProxy implements Services on each node.
	//
	// +optional
	KubeProxy KubeProxy `json:"kubeProxy,omitzero"`
	// KubeletConfiguration holds fields of a KubeletConfiguration (kubelet.config.k8s.io/v1beta1), which are merged
	// over the defaults. Nodes read it when they join, and with "kubeadm upgrade node".
	//
	// +kubebuilder:pruning:PreserveUnknownFields
	// +optional
	KubeletConfiguration *runtime.RawExtension `json:"kubeletConfiguration,omitempty"`
	// TakeOverJoinConfig overwrites the ConfigMaps of "kubeadm join" even if Metapilot did not create them. They then
	// follow the tenant's endpoint, CA and version. "metapilot adopt" sets it.
	//
	// +optional
	TakeOverJoinConfig bool `json:"takeOverJoinConfig,omitempty"`
	// Addons are further manifests to apply in the tenant, such as a CNI plugin.
	//
	// +kubebuilder:validation:MaxItems=32
	// +listType=map
	// +listMapKey=name
	// +optional
	Addons []Addon `json:"addons,omitempty"`
}

// ImageReference is the name of a container image.
//
// +kubebuilder:validation:MaxLength=512
// +kubebuilder:validation:XValidation:rule="self.matches('^[a-zA-Z0-9._:/@-]*$') && !self.contains('//')",message="must be an image reference without scheme or spaces, such as registry.example.org/name:tag"
type ImageReference string

// BuiltinAddon configures an add-on that Metapilot provides.
type BuiltinAddon struct {
	// Disabled removes the add-on from the tenant.
	//
	// +optional
	Disabled bool `json:"disabled,omitempty"`
	// Image overrides the image that runs on the workers.
	//
	// +optional
	Image ImageReference `json:"image,omitempty"`
}

// Konnectivity configures the tunnel. Its image is that of the agents.
type Konnectivity struct {
	BuiltinAddon `json:",inline"`
	// ServerImage overrides the image of the API servers' sidecar.
	//
	// +optional
	ServerImage ImageReference `json:"serverImage,omitempty"`
}

// KubeProxy configures kube-proxy.
type KubeProxy struct {
	BuiltinAddon `json:",inline"`
	// Configuration holds fields of a KubeProxyConfiguration (kubeproxy.config.k8s.io/v1alpha1), which are merged over
	// the defaults.
	//
	// +kubebuilder:pruning:PreserveUnknownFields
	// +optional
	Configuration *runtime.RawExtension `json:"configuration,omitempty"`
}

// Addon refers to manifests in the TenantCluster's namespace. Every key holds YAML or JSON objects.
//
// +kubebuilder:validation:XValidation:rule="has(self.configMap) != has(self.secret)",message="set exactly one of configMap and secret"
type Addon struct {
	// Name identifies the add-on in the status, and in the label metapilot.io/addon of its objects.
	//
	// +kubebuilder:validation:MaxLength=63
	// +kubebuilder:validation:Pattern=`^[a-z0-9]([a-z0-9-]*[a-z0-9])?$`
	// +kubebuilder:validation:XValidation:rule="!(self in ['bootstrap', 'endpoint', 'inventory', 'konnectivity', 'coredns', 'kube-proxy'])",message="bootstrap, endpoint, inventory, konnectivity, coredns and kube-proxy are reserved; choose another name"
	Name string `json:"name"`
	// ConfigMap is the name of a ConfigMap with the manifests.
	//
	// +kubebuilder:validation:MaxLength=253
	// +kubebuilder:validation:Pattern=`^[a-z0-9]([a-z0-9.-]*[a-z0-9])?$`
	// +optional
	ConfigMap string `json:"configMap,omitempty"`
	// Secret is the name of a Secret with the manifests.
	//
	// +kubebuilder:validation:MaxLength=253
	// +kubebuilder:validation:Pattern=`^[a-z0-9]([a-z0-9.-]*[a-z0-9])?$`
	// +optional
	Secret string `json:"secret,omitempty"`
}

// WorkersStatus is the state of nodes and add-ons.
type WorkersStatus struct {
	// ObservedGeneration is the metadata.generation that the add-ons were last applied for.
	//
	// +optional
	ObservedGeneration int64 `json:"observedGeneration,omitempty"`
	// Version is the Kubernetes version that kubeadm-config and kube-proxy have been applied for.
	//
	// +optional
	Version string `json:"version,omitempty"`
	// Nodes is the number of Nodes in the tenant.
	//
	// +optional
	Nodes int32 `json:"nodes,omitempty"`
	// ReadyNodes is the number of those that are Ready.
	//
	// +optional
	ReadyNodes int32 `json:"readyNodes,omitempty"`
	// CABundleDigest is the SHA-256, in hex, of the CA bundle that is in cluster-info and that the built-in add-ons on
	// ready nodes have been restarted with.
	//
	// +optional
	CABundleDigest string `json:"caBundleDigest,omitempty"`
	// Addons is the state of each add-on. "bootstrap" stands for the objects that kubeadm join needs, and "endpoint"
	// for the endpoints of the "kubernetes" Service.
	//
	// +listType=map
	// +listMapKey=name
	// +optional
	Addons []AddonStatus `json:"addons,omitempty"`
}

// AddonState summarizes an add-on: Ready, Progressing, WaitingForNodes, Unmanaged or Failed.
type AddonState string

// Values of AddonState.
const (
	// AddonReady means that all objects are applied and all workloads are available.
	AddonReady AddonState = "Ready"
	// AddonProgressing means that a workload is rolling out or has unavailable pods.
	AddonProgressing AddonState = "Progressing"
	// AddonWaitingForNodes means that all objects are applied and the tenant has no node to run them.
	AddonWaitingForNodes AddonState = "WaitingForNodes"
	// AddonUnmanaged means that Metapilot does not write the objects. The message says why.
	AddonUnmanaged AddonState = "Unmanaged"
	// AddonFailed means that the add-on cannot be read or applied, or that a workload has failed.
	AddonFailed AddonState = "Failed"
)

// AddonStatus is the state of one add-on.
type AddonStatus struct {
	// Name is the name of the add-on.
	Name string `json:"name"`
	// State is Ready, Progressing, WaitingForNodes, Unmanaged or Failed.
	State AddonState `json:"state"`
	// Message explains the state.
	//
	// +optional
	Message string `json:"message,omitempty"`
	// Image is the image of a built-in add-on.
	//
	// +optional
	Image string `json:"image,omitempty"`
	// NextImage is another version of that image, which the tenant's next upgrade rolls out. See
	// spec.upgrade.podTemplates.
	//
	// +optional
	NextImage string `json:"nextImage,omitempty"`
}

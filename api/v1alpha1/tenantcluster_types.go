package v1alpha1

import (
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

// TenantCluster is a hosted Kubernetes control plane: etcd, API servers, a controller manager and a scheduler, running
// in a dedicated namespace of the meta cluster.
//
// +kubebuilder:object:root=true
// +kubebuilder:subresource:status
// +kubebuilder:subresource:scale:specpath=.spec.replicas,statuspath=.status.replicas,selectorpath=.status.selector
// +kubebuilder:resource:shortName=tc,categories=metapilot
// +kubebuilder:metadata:labels="cluster.x-k8s.io/v1beta2=v1alpha1"
// +kubebuilder:metadata:annotations="helm.sh/resource-policy=keep"
// +kubebuilder:metadata:annotations="argocd.argoproj.io/sync-options=Prune=false,Delete=false"
// +kubebuilder:printcolumn:name="Version",type=string,JSONPath=`.status.version`
// +kubebuilder:printcolumn:name="Ready",type=string,JSONPath=`.status.conditions[?(@.type=="Ready")].status`
// +kubebuilder:printcolumn:name="Members",type=string,JSONPath=`.status.etcd.readyMembers`
// +kubebuilder:printcolumn:name="Endpoint",type=string,JSONPath=`.spec.controlPlaneEndpoint.host`,priority=1
// +kubebuilder:printcolumn:name="Namespace",type=string,JSONPath=`.status.namespace`,priority=1
// +kubebuilder:printcolumn:name="Age",type=date,JSONPath=`.metadata.creationTimestamp`
// +kubebuilder:printcolumn:name="Reason",type=string,JSONPath=`.status.conditions[?(@.type=="Ready")].reason`
// +kubebuilder:printcolumn:name="Message",type=string,JSONPath=`.status.conditions[?(@.type=="Ready")].message`,priority=1
// +kubebuilder:validation:XValidation:rule="self.metadata.name.size() <= 50 && !self.metadata.name.contains('.')",message="metadata.name must have at most 50 characters and no dots, because it is part of a namespace name"
// +kubebuilder:validation:XValidation:rule="!self.spec.version.matches('^v1[.][0-9]+[.][0-9]+$') || !oldSelf.spec.version.matches('^v1[.][0-9]+[.][0-9]+$') || (int(self.spec.version.split('.')[1]) - int(oldSelf.spec.version.split('.')[1])) in [0, 1] || oldSelf.?status.?upgrade.?phase.orValue('none') in ['Preflight', 'Queued'] && self.spec.version == oldSelf.?status.?version.orValue('none')",fieldPath=".spec.version",message="the minor version cannot be lowered or skipped; upgrade one minor version at a time"
type TenantCluster struct {
	metav1.TypeMeta   `json:",inline"`
	metav1.ObjectMeta `json:"metadata,omitempty"`

	// Spec is the desired state.
	//
	// +kubebuilder:validation:Required
	Spec TenantClusterSpec `json:"spec"`
	// Status is the observed state.
	Status TenantClusterStatus `json:"status,omitempty"`
}

// TenantClusterList is a list of TenantClusters.
//
// +kubebuilder:object:root=true
type TenantClusterList struct {
	metav1.TypeMeta `json:",inline"`
	metav1.ListMeta `json:"metadata,omitempty"`
	Items           []TenantCluster `json:"items"`
}

// TenantClusterSpec is the desired state of a TenantCluster.
//
// +kubebuilder:validation:XValidation:rule="!has(oldSelf.controlPlaneEndpoint) || oldSelf.controlPlaneEndpoint == self.?controlPlaneEndpoint.orValue(oldSelf.controlPlaneEndpoint)",message="controlPlaneEndpoint is immutable once set, because kubeconfigs refer to it; restore the previous value, or omit the field"
// +kubebuilder:validation:XValidation:rule="oldSelf.hasValue() || has(self.identity) || has(self.initialData) || !has(self.preset) || self.preset == 'S' || self.network.podCIDRs.all(c, !isCIDR(c) || (c.contains(':') ? 64 : self.network.?nodeCIDRMaskSize.orValue(24)) - cidr(c).prefixLength() >= (self.preset == 'M' ? 9 : self.preset == 'L' ? 11 : 13))",optionalOldSelf=true,message="network.podCIDRs is too small for the preset's nodes and cannot be changed later; with a /24 per node use 10.128.0.0/15 for M, 10.128.0.0/13 for L or 10.128.0.0/11 for XL (IPv6: /55, /53, /51)"
// +kubebuilder:validation:XValidation:rule="!self.version.matches('^v1[.](39|[4-9][0-9])[.]') || self.?allowUnsupportedVersion.orValue(false)",fieldPath=".version",message="this release supports Kubernetes up to 1.38; to run a later one untested, set allowUnsupportedVersion"
// +kubebuilder:validation:XValidation:rule="!has(self.encryption) || !has(self.encryption.kms) || has(self.extraComponents) && self.extraComponents.exists(c, c.name == self.encryption.kms.component && has(c.sidecar) && c.sidecar && !(has(c.kubeconfig) && c.kubeconfig))",message="encryption.kms.component must name one of extraComponents that is a sidecar and has no kubeconfig"
type TenantClusterSpec struct {
	// Version is the Kubernetes version, 1.33 to 1.38, such as v1.36.3. The minor version can be raised by one at a
	// time and cannot be lowered. An upgrade that has not started can be taken back.
	//
	// +kubebuilder:validation:MaxLength=32
	// +kubebuilder:validation:XValidation:rule="self.matches('^v1[.](3[3-9]|[4-9][0-9])[.][0-9]+$')",message="must be Kubernetes 1.33 or later with a leading v, such as v1.36.3"
	Version string `json:"version"`

	// AllowUnsupportedVersion accepts a version after 1.38, with which this release is not tested. It gets the flags of
	// 1.38, and the condition VersionSupported is false.
	//
	// +optional
	AllowUnsupportedVersion bool `json:"allowUnsupportedVersion,omitempty"`

	// Preset selects flags and initial sizes by the expected number of nodes: S (100), M (500), L (2,000) or XL
	// (5,000). If unset, S applies. The preset at creation also decides which resources get a dedicated etcd.
	//
	// +optional
	Preset Preset `json:"preset,omitempty"`

	// Replicas is the minimum number of API servers, from 1 to 9. If sizing.apiServer.replicas is higher, that applies.
	// Defaults to 1.
	//
	// +kubebuilder:default=1
	// +kubebuilder:validation:XValidation:rule="self >= 1 && self <= 9",message="the number of API servers must be between 1 and 9"
	// +optional
	Replicas *int32 `json:"replicas,omitempty"`

	// StandbyControllers runs a second controller manager and a second scheduler. They take over when the leader's
	// Lease expires, which is sooner than a pod on a lost node is replaced.
	//
	// +optional
	StandbyControllers bool `json:"standbyControllers,omitempty"`

	// ControlPlaneEndpoint is the address of the tenant's API. The master-operator sets it. Immutable once set.
	//
	// +optional
	ControlPlaneEndpoint *Endpoint `json:"controlPlaneEndpoint,omitempty"`

	// Identity is recorded by the master-operator once the tenant has data. It is in the spec so that it survives an
	// export or a restore without status. Omit it from the manifest of a new tenant.
	//
	// +optional
	Identity *TenantIdentity `json:"identity,omitempty"`

	// Expose configures how clients reach the API servers. Immutable.
	//
	// +kubebuilder:default={type: ClusterIP}
	// +optional
	Expose Expose `json:"expose,omitempty"`

	// Network is the network configuration of the tenant cluster. Immutable.
	//
	// +kubebuilder:default={}
	// +kubebuilder:validation:XValidation:rule="self == oldSelf",message="network is immutable; restore the previous value (in the region chart, the previous preset) and grow the tenant with spec.preset; other ranges need a new TenantCluster"
	// +optional
	Network Network `json:"network,omitempty"`

	// Etcd configures the tenant's etcd cluster.
	//
	// +kubebuilder:default={}
	// +optional
	Etcd Etcd `json:"etcd,omitempty"`

	// APIServer customizes kube-apiserver.
	//
	// +optional
	APIServer Component `json:"apiServer,omitempty"`

	// ControllerManager customizes kube-controller-manager.
	//
	// +optional
	ControllerManager Component `json:"controllerManager,omitempty"`

	// Scheduler customizes kube-scheduler.
	//
	// +optional
	Scheduler Component `json:"scheduler,omitempty"`

	// ExtraComponents run with the control plane, out of the tenant's reach: as sidecars of the API servers, or in pods
	// of their own.
	//
	// +optional
	// +kubebuilder:validation:MaxItems=8
	// +listType=map
	// +listMapKey=name
	ExtraComponents []ExtraComponent `json:"extraComponents,omitempty"`

	// Authentication configures OIDC, structured authentication and service account issuers.
	//
	// +optional
	Authentication *TenantAuthentication `json:"authentication,omitempty"`

	// Audit turns on the audit log.
	//
	// +optional
	Audit *Audit `json:"audit,omitempty"`

	// Placement decides where and how the tenant's pods run in the meta cluster.
	//
	// +optional
	Placement *Placement `json:"placement,omitempty"`

	// PodMetadata adds labels and annotations to the pods of the control plane. A change replaces those pods.
	//
	// +optional
	// +kubebuilder:validation:MaxItems=5
	// +listType=atomic
	PodMetadata []PodMetadata `json:"podMetadata,omitempty"`

	// NamespaceMetadata adds labels and annotations to the namespace of the control plane.
	//
	// +optional
	NamespaceMetadata *ExtraMetadata `json:"namespaceMetadata,omitempty"`

	// ImageRepository is the registry, with an optional path, for this tenant's images. If unset, the images configured
	// in the master-operator are used, by default from registry.k8s.io.
	//
	// +optional
	// +kubebuilder:validation:MaxLength=255
	// +kubebuilder:validation:XValidation:rule="self.matches('^([a-zA-Z0-9][a-zA-Z0-9.-]*(:[0-9]+)?(/[a-z0-9][a-z0-9._-]*)*)?$')",message="must be a registry with an optional path and no scheme, tag or trailing slash, such as registry.example.org/k8s"
	ImageRepository string `json:"imageRepository,omitempty"`

	// ImagePullSecrets refers to Secrets with registry credentials in the TenantCluster's namespace. The
	// master-operator copies them to the control plane's namespace.
	//
	// +optional
	// +kubebuilder:validation:MaxItems=8
	// +listType=map
	// +listMapKey=name
	ImagePullSecrets []PullSecretRef `json:"imagePullSecrets,omitempty"`

	// Certificates configures the validity and renewal of certificates.
	//
	// +kubebuilder:default={}
	// +optional
	Certificates Certificates `json:"certificates,omitempty"`

	// Workers configures the tunnel to worker nodes and the add-ons that run on them.
	//
	// +optional
	Workers *Workers `json:"workers,omitempty"`

	// NetworkPolicy denies all traffic of the control plane that it does not need. If unset, none is denied.
	//
	// +optional
	NetworkPolicy *TenantNetworkPolicy `json:"networkPolicy,omitempty"`

	// Encryption encrypts resources in etcd. If unset, they are stored in clear.
	//
	// +optional
	Encryption *Encryption `json:"encryption,omitempty"`

	// Rotation requests the rotation of CAs and keys.
	//
	// +optional
	Rotation *Rotation `json:"rotation,omitempty"`

	// Upgrade controls how a change of version is rolled out.
	//
	// +optional
	Upgrade *TenantUpgrade `json:"upgrade,omitempty"`

	// Hibernate stops all pods and keeps the data. Unset it to wake the tenant at its last size.
	//
	// +optional
	Hibernate bool `json:"hibernate,omitempty"`

	// HibernationSchedule also hibernates the tenant at recurring times, or when it is idle.
	//
	// +optional
	HibernationSchedule *HibernationSchedule `json:"hibernationSchedule,omitempty"`

	// APIGateway puts a gateway before each API server that protects it from expensive list requests.
	//
	// +optional
	APIGateway *APIGateway `json:"apiGateway,omitempty"`

	// DeletionPolicy is what deleting the TenantCluster does to its data: Delete, Retain or BackupAndDelete. If unset,
	// the data is deleted.
	//
	// +optional
	DeletionPolicy DeletionPolicy `json:"deletionPolicy,omitempty"`

	// InitialData is Restore for a tenant that is rebuilt from a backup. If unset, a new tenant starts empty. It has no
	// effect on an initialized tenant.
	//
	// +optional
	InitialData InitialData `json:"initialData,omitempty"`

	// Sizing holds the replicas and resources that the ClusterScaler has decided. Do not set it, and omit it from
	// manifests in Git: a component whose sizing has another field manager is not autoscaled, even after an OOM kill.
	// Use "metapilot override" instead.
	//
	// +optional
	Sizing Sizing `json:"sizing,omitempty"`
}

// PullSecretRef refers to an image pull secret.
type PullSecretRef struct {
	// Name is the name of a Secret of type kubernetes.io/dockerconfigjson.
	//
	// +kubebuilder:validation:MaxLength=200
	// +kubebuilder:validation:XValidation:rule="self.matches('^[a-z0-9]([a-z0-9.-]*[a-z0-9])?$')",message="must be the name of a Secret in the TenantCluster's namespace"
	Name string `json:"name"`
}

// CIDR is an IP address range in CIDR notation.
//
// +kubebuilder:validation:MaxLength=43
// +kubebuilder:validation:XValidation:rule="isCIDR(self)",message="must be a CIDR, such as 10.96.0.0/16"
type CIDR string

// Network is the network configuration of a tenant cluster.
type Network struct {
	// ServiceCIDRs are the Service address ranges: one, or one per IP family. Defaults to 10.96.0.0/16.
	//
	// +kubebuilder:default={"10.96.0.0/16"}
	// +kubebuilder:validation:MinItems=1
	// +kubebuilder:validation:MaxItems=2
	// +listType=atomic
	ServiceCIDRs []CIDR `json:"serviceCIDRs,omitempty"`
	// PodCIDRs are the pod address ranges: one, or one per IP family. Defaults to 10.244.0.0/16.
	//
	// +kubebuilder:default={"10.244.0.0/16"}
	// +kubebuilder:validation:MinItems=1
	// +kubebuilder:validation:MaxItems=2
	// +listType=atomic
	PodCIDRs []CIDR `json:"podCIDRs,omitempty"`
	// NodeCIDRMaskSize is the prefix length of each node's IPv4 pod range, from 16 to 28. If unset, it is 24.
	//
	// +optional
	// +kubebuilder:validation:Minimum=16
	// +kubebuilder:validation:Maximum=28
	NodeCIDRMaskSize int32 `json:"nodeCIDRMaskSize,omitempty"`
	// ClusterDomain is the DNS domain of Services. Defaults to cluster.local.
	//
	// +kubebuilder:default=cluster.local
	// +kubebuilder:validation:MaxLength=100
	// +kubebuilder:validation:XValidation:rule="self.matches('^[a-z0-9]([a-z0-9.-]*[a-z0-9])?$')",message="must be a lowercase DNS domain, such as cluster.local"
	ClusterDomain string `json:"clusterDomain,omitempty"`
}

// Component customizes one control plane component.
type Component struct {
	// Image overrides the component's image. It must contain the tenant's Kubernetes version, with the component on its
	// PATH.
	//
	// +optional
	// +kubebuilder:validation:MaxLength=512
	// +kubebuilder:validation:XValidation:rule="self.matches('^[a-zA-Z0-9._:/@-]*$') && !self.contains('//')",message="must be an image reference without scheme or spaces, such as registry.example.org/name:tag"
	Image string `json:"image,omitempty"`
	// ExtraArgs are additional command-line flags. They are validated against the flags of the component's version.
	// A flag that takes a list can be repeated, and is merged with the entries that Metapilot sets.
	//
	// +optional
	// +kubebuilder:validation:MaxItems=64
	// +listType=atomic
	ExtraArgs []Arg `json:"extraArgs,omitempty"`
	// Files are mounted into the component's container, for flags that name a file.
	//
	// +optional
	// +kubebuilder:validation:MaxItems=16
	// +listType=map
	// +listMapKey=path
	Files []File `json:"files,omitempty"`
	// Env are additional environment variables. They replace the preset's GOGC and GOMAXPROCS.
	//
	// +optional
	// +kubebuilder:validation:MaxItems=32
	// +listType=map
	// +listMapKey=name
	Env []EnvVar `json:"env,omitempty"`
	// Probes overrides the timing of the kubelet's probes.
	//
	// +optional
	Probes *ContainerProbes `json:"probes,omitempty"`
}

// Arg is a command-line flag.
type Arg struct {
	// Name is the name of the flag, without leading dashes.
	//
	// +kubebuilder:validation:MaxLength=100
	// +kubebuilder:validation:XValidation:rule="self.matches('^[a-z0-9][a-zA-Z0-9.-]*$')",message="must be a flag name without leading dashes or =value, such as event-ttl"
	Name string `json:"name"`
	// Value is the value of the flag. Use "true" to enable a boolean flag.
	//
	// +kubebuilder:validation:MaxLength=4096
	Value string `json:"value"`
}

// Certificates configures the validity and renewal of certificates.
//
// +kubebuilder:validation:XValidation:rule="!has(self.renewBefore) || (duration(self.renewBefore) >= duration('10m') && duration(self.renewBefore).getSeconds() * 3 <= duration(self.leafValidity).getSeconds() * 2)",message="certificates.renewBefore must be between 10m and two thirds of certificates.leafValidity"
type Certificates struct {
	// LeafValidity is the validity of certificates other than CAs, from 1h to 8760h. Defaults to 8760h (one year).
	//
	// +kubebuilder:default="8760h"
	// +kubebuilder:validation:XValidation:rule="duration(self) >= duration('1h') && duration(self) <= duration('8760h')",message="must be a duration between 1h and 8760h (one year)"
	LeafValidity metav1.Duration `json:"leafValidity,omitempty"`
	// RenewBefore is how long before expiry a certificate is renewed, from 10m to two thirds of leafValidity. Defaults
	// to one third of leafValidity.
	//
	// +optional
	RenewBefore *metav1.Duration `json:"renewBefore,omitempty"`
	// ServiceAccountKeyType is ECDSA or RSA, which some identity providers require. It applies to the next key that is
	// generated: at creation or in a rotation. If unset, a new tenant gets ECDSA, and a rotation keeps the type.
	//
	// +optional
	ServiceAccountKeyType KeyType `json:"serviceAccountKeyType,omitempty"`
}

// KeyType is the algorithm of a signing key.
//
// +kubebuilder:validation:Enum=ECDSA;RSA
type KeyType string

// Values of KeyType.
const (
	// KeyTypeECDSA is a P-256 key, which signs with ES256.
	KeyTypeECDSA KeyType = "ECDSA"
	// KeyTypeRSA is a key of 2048 bits, which signs with RS256.
	KeyTypeRSA KeyType = "RSA"
)

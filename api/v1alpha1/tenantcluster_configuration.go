package v1alpha1

// Conditions that warn about a TenantCluster's configuration. Each is absent until it has been false once, and none
// affects Ready.
const (
	// NodeRestrictionEnabledCondition is false while API servers run without the NodeRestriction admission plugin.
	NodeRestrictionEnabledCondition = "NodeRestrictionEnabled"
	// NetworkFitsPresetCondition is false while the pod or Service range is too small for the preset.
	NetworkFitsPresetCondition = "NetworkFitsPreset"
	// VersionSupportedCondition is false while the tenant runs a later Kubernetes version than this release supports.
	VersionSupportedCondition = "VersionSupported"
)

// Reasons for which a TenantCluster is Stalled because of its configuration. The running pods are kept.
const (
	// InvalidExtraArgsReason means that a flag is unknown, not allowed, or has a bad value.
	InvalidExtraArgsReason = "InvalidExtraArgs"
	// FileMissingReason means that the source of a file cannot be read, or that a flag names a file that no pod has.
	FileMissingReason = "FileMissing"
	// FileInvalidReason means that a file cannot be mounted, or that the component would not work with its content.
	FileInvalidReason = "FileInvalid"
	// InvalidPlacementReason means that no pod can have the node selector or the tolerations.
	InvalidPlacementReason = "InvalidPlacement"
	// UnsupportedVersionReason means that this release of Metapilot cannot run the version.
	UnsupportedVersionReason = "UnsupportedVersion"
	// IssuerInUseReason means that the spec no longer accepts the issuer that signs service account tokens.
	IssuerInUseReason = "IssuerInUse"
	// QuotaDoesNotFitReason means that etcd's quota is too large for its volume, or too small for its data.
	QuotaDoesNotFitReason = "QuotaDoesNotFit"
	// NeverReadyReason means that an updated pod runs, but does not become ready.
	NeverReadyReason = "NeverReady"
)

// Preset is a set of flags and initial sizes for a tenant of a certain size.
//
// +kubebuilder:validation:Enum=S;M;L;XL
type Preset string

// The presets.
const (
	// PresetS is for up to 100 nodes.
	PresetS Preset = "S"
	// PresetM is for up to 500 nodes.
	PresetM Preset = "M"
	// PresetL is for up to 2,000 nodes.
	PresetL Preset = "L"
	// PresetXL is for up to 5,000 nodes.
	PresetXL Preset = "XL"
)

// File is a read-only file in a component's container. A change of its content rolls out new pods.
type File struct {
	// Path is where the file appears: below /etc, but not below /etc/metapilot.
	//
	// +kubebuilder:validation:MaxLength=200
	// +kubebuilder:validation:XValidation:rule="self.matches('^/etc(/[a-zA-Z0-9_][a-zA-Z0-9._-]*)+$')",message="must be a file path below /etc, such as /etc/kubernetes/admission.yaml"
	// +kubebuilder:validation:XValidation:rule="!self.matches('^/etc/(metapilot|hosts|hostname|resolv[.]conf)(/|$)')",message="is reserved for Metapilot or the kubelet; choose a path such as /etc/kubernetes/admission.yaml"
	Path string `json:"path"`

	FileSource `json:",inline"`
}

// FileSource is a key of a Secret or a ConfigMap in the TenantCluster's namespace.
//
// +kubebuilder:validation:XValidation:rule="has(self.secret) != has(self.configMap)",message="set exactly one of secret and configMap"
type FileSource struct {
	// Secret selects a key of a Secret.
	//
	// +optional
	Secret *FileKeyRef `json:"secret,omitempty"`
	// ConfigMap selects a key of a ConfigMap.
	//
	// +optional
	ConfigMap *FileKeyRef `json:"configMap,omitempty"`
}

// FileKeyRef selects a key of a Secret or a ConfigMap.
type FileKeyRef struct {
	// Name is the name of the object.
	//
	// +kubebuilder:validation:MaxLength=253
	// +kubebuilder:validation:Pattern=`^[a-z0-9]([a-z0-9.-]*[a-z0-9])?$`
	Name string `json:"name"`
	// Key is the key that holds the content.
	//
	// +kubebuilder:validation:MaxLength=253
	// +kubebuilder:validation:Pattern=`^[a-zA-Z0-9._-]+$`
	Key string `json:"key"`
}

// Audit configures the audit log of the API servers.
type Audit struct {
	// Policy is an audit.k8s.io/v1 Policy.
	Policy FileSource `json:"policy"`
	// Webhook is a kubeconfig for the server that receives the events. If unset, they go to standard output.
	//
	// +optional
	Webhook *FileSource `json:"webhook,omitempty"`
}

// TenantAuthentication configures how the API servers authenticate users and service accounts.
//
// +kubebuilder:validation:XValidation:rule="!has(self.oidc) || !has(self.config)",message="set either oidc or config; a config can list OIDC providers under jwt"
type TenantAuthentication struct {
	// OIDC accepts the ID tokens of one OpenID Connect provider.
	//
	// +optional
	OIDC *OIDC `json:"oidc,omitempty"`
	// Config is an AuthenticationConfiguration, for several providers, CEL mappings or limits on anonymous requests.
	//
	// +optional
	Config *FileSource `json:"config,omitempty"`
	// ServiceAccountIssuer is the issuer of new service account tokens. Defaults to
	// https://kubernetes.default.svc.<clusterDomain>, whose tokens are always accepted. To change any other issuer,
	// move it to acceptedIssuers.
	//
	// +optional
	ServiceAccountIssuer Issuer `json:"serviceAccountIssuer,omitempty"`
	// AcceptedIssuers are further issuers whose service account tokens are accepted.
	//
	// +optional
	// +kubebuilder:validation:MaxItems=8
	// +listType=set
	AcceptedIssuers []Issuer `json:"acceptedIssuers,omitempty"`
}

// Issuer is the URL of a token issuer.
//
// +kubebuilder:validation:MaxLength=512
// +kubebuilder:validation:XValidation:rule="self.matches('^https://[a-zA-Z0-9][a-zA-Z0-9._~:/%-]*$')",message="must be an https URL without query or fragment, such as https://issuer.example.org/tenant"
type Issuer string

// OIDC describes an OpenID Connect provider.
type OIDC struct {
	// IssuerURL is the provider's issuer.
	IssuerURL Issuer `json:"issuerURL"`
	// ClientID is the audience that tokens must have.
	//
	// +kubebuilder:validation:MinLength=1
	// +kubebuilder:validation:MaxLength=512
	ClientID string `json:"clientID"`
	// CA holds the PEM certificates that verify the provider. If unset, those of the image are used.
	//
	// +optional
	CA *FileSource `json:"ca,omitempty"`
	// UsernameClaim is the claim with the user's name. Defaults to sub.
	//
	// +optional
	// +kubebuilder:validation:MaxLength=256
	UsernameClaim string `json:"usernameClaim,omitempty"`
	// UsernamePrefix is put before user names; "-" means none. Defaults to the issuer, unless the claim is email.
	//
	// +optional
	// +kubebuilder:validation:MaxLength=256
	UsernamePrefix string `json:"usernamePrefix,omitempty"`
	// GroupsClaim is the claim with the user's groups. If unset, users have no groups.
	//
	// +optional
	// +kubebuilder:validation:MaxLength=256
	GroupsClaim string `json:"groupsClaim,omitempty"`
	// GroupsPrefix is put before group names, so that the provider cannot name a group such as system:masters.
	// Defaults to "oidc:".
	//
	// +optional
	// +kubebuilder:validation:MaxLength=256
	GroupsPrefix *string `json:"groupsPrefix,omitempty"`
}

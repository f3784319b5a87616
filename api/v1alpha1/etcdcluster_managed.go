package v1alpha1

// ManagedEtcd is a standalone etcd cluster that Metapilot runs.
type ManagedEtcd struct {
	// Version is an etcd 3.6 or 3.7 version, such as v3.6.14, or a 3.5 version from v3.5.32 on. Changing it restarts one
	// member at a time. The minor version can be raised by one, and cannot be lowered.
	//
	// +kubebuilder:validation:MaxLength=32
	// +kubebuilder:validation:XValidation:rule="self.matches('^v3[.]([67][.](0|[1-9][0-9]{0,2})|5[.](3[2-9]|[4-9][0-9]))$')",message="must be an etcd 3.6 or 3.7 version with a leading v, such as v3.6.14, or a 3.5 version from v3.5.32 on"
	Version string `json:"version"`
	// Image overrides the etcd image. It must contain the specified version, with etcd on its PATH.
	//
	// +kubebuilder:validation:MaxLength=512
	// +kubebuilder:validation:XValidation:rule="self.matches('^[a-zA-Z0-9._:/@-]*$') && !self.contains('//')",message="must be an image reference without scheme or spaces, such as registry.example.org/name:tag"
	// +optional
	Image string `json:"image,omitempty"`
	// ImagePullSecrets name Secrets in the same namespace, in addition to those of the master-operator.
	//
	// +kubebuilder:validation:MaxItems=8
	// +listType=map
	// +listMapKey=name
	// +optional
	ImagePullSecrets []PullSecretRef `json:"imagePullSecrets,omitempty"`
	// Members is the number of members: 1, 3 or 5. Defaults to 3.
	//
	// +kubebuilder:default=3
	// +kubebuilder:validation:XValidation:rule="self in [1, 3, 5]",message="must be 1, 3 or 5"
	// +optional
	Members int32 `json:"members,omitempty"`
	// Storage configures the volume of each member. The size can grow; the class is immutable.
	//
	// +kubebuilder:default={}
	// +kubebuilder:validation:XValidation:rule="(has(self.class) ? self.class : '') == (has(oldSelf.class) ? oldSelf.class : '')",message="class is immutable"
	// +kubebuilder:validation:XValidation:rule="!has(self.size) || !has(oldSelf.size) || quantity(string(self.size)).compareTo(quantity(string(oldSelf.size))) >= 0",message="size cannot be decreased, because volumes do not shrink"
	// +optional
	Storage EtcdStorage `json:"storage,omitzero"`
	// Resources are the requests and limits of each member. Requests default to 100m CPU and 256Mi of memory; there are
	// no default limits.
	//
	// +optional
	Resources Resources `json:"resources,omitzero"`
	// Placement decides where the members and their agents run.
	//
	// +optional
	Placement *Placement `json:"placement,omitempty"`
	// InitialData is Restore for a cluster that is rebuilt from a backup. If unset, a new cluster starts empty.
	//
	// +optional
	InitialData InitialData `json:"initialData,omitempty"`
	// DeletionPolicy is what deleting the EtcdCluster does to its volumes and CAs: Retain or Delete. If unset, they are
	// retained, and a new EtcdCluster of the same name adopts them.
	//
	// +kubebuilder:validation:XValidation:rule="self != 'BackupAndDelete'",message="must be Retain or Delete"
	// +optional
	DeletionPolicy DeletionPolicy `json:"deletionPolicy,omitempty"`
	// ExtraArgs are additional command-line flags for etcd.
	//
	// +kubebuilder:validation:MaxItems=64
	// +listType=map
	// +listMapKey=name
	// +optional
	ExtraArgs []Arg `json:"extraArgs,omitempty"`
}

package v1alpha1

// ManagedEtcd is a standalone etcd cluster that Metapilot runs.
type ManagedEtcd struct {
	// Version is the etcd version, such as v3.6.14.
	//
	// +kubebuilder:validation:MaxLength=32
	Version string `json:"version"`
	// Image overrides the etcd image.
	//
	// +kubebuilder:validation:MaxLength=512
	// +optional
	Image string `json:"image,omitempty"`
	// Members is the number of members: 1, 3 or 5. Defaults to 3.
	//
	// +kubebuilder:default=3
	// +kubebuilder:validation:XValidation:rule="self in [1, 3, 5]",message="must be 1, 3 or 5"
	// +optional
	Members int32 `json:"members,omitempty"`
	// Storage configures the volume of each member.
	//
	// +kubebuilder:default={}
	// +optional
	Storage EtcdStorage `json:"storage,omitempty"`
	// InitialData is Restore for a cluster that is rebuilt from a backup. If unset, a new cluster starts empty.
	//
	// +optional
	InitialData InitialData `json:"initialData,omitempty"`
	// ExtraArgs are additional command-line flags for etcd.
	//
	// +kubebuilder:validation:MaxItems=64
	// +listType=map
	// +listMapKey=name
	// +optional
	ExtraArgs []Arg `json:"extraArgs,omitempty"`
}

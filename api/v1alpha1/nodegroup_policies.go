package v1alpha1

import metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

// NodeGroupRollout paces a change of labels and taints.
type NodeGroupRollout struct {
	// Canaries is the number of nodes in the first batch. Defaults to 1.
	//
	// +kubebuilder:default=1
	// +kubebuilder:validation:Minimum=1
	// +optional
	Canaries int32 `json:"canaries,omitempty"`
	// BatchSize is the number of nodes in each further batch. Defaults to 10.
	//
	// +kubebuilder:default=10
	// +kubebuilder:validation:Minimum=1
	// +optional
	BatchSize int32 `json:"batchSize,omitempty"`
	// Soak is how long each batch is watched. If its nodes or their pods fail, all nodes are reverted. Defaults to 2m.
	//
	// +kubebuilder:default="2m"
	// +kubebuilder:validation:XValidation:rule="duration(self) >= duration('1s')",message="must be a duration of at least 1s"
	// +optional
	Soak *metav1.Duration `json:"soak,omitempty"`
}

// NodeGroupScaleOut configures the addition of nodes.
type NodeGroupScaleOut struct {
	// Mode is Auto, DryRun (report only) or "Off". Defaults to Auto.
	//
	// +kubebuilder:default=Auto
	// +optional
	Mode ModeType `json:"mode,omitempty"`
	// Timeout is how long the provider may take to add or remove a node. Defaults to 15m.
	//
	// +kubebuilder:default="15m"
	// +kubebuilder:validation:XValidation:rule="duration(self) >= duration('1s')",message="must be a duration of at least 1s"
	// +optional
	Timeout *metav1.Duration `json:"timeout,omitempty"`
}

// NodeGroupScaleIn configures the removal of nodes.
type NodeGroupScaleIn struct {
	// Mode is Auto, DryRun (report only) or "Off". Defaults to DryRun.
	//
	// +kubebuilder:default=DryRun
	// +optional
	Mode ModeType `json:"mode,omitempty"`
	// BelowPercent is the share of a node's CPU and memory below which its requests must be. Defaults to 50.
	//
	// +kubebuilder:default=50
	// +kubebuilder:validation:Minimum=1
	// +kubebuilder:validation:Maximum=100
	// +optional
	BelowPercent int32 `json:"belowPercent,omitempty"`
	// After is how long a node must have been removable. Defaults to 10m.
	//
	// +kubebuilder:default="10m"
	// +kubebuilder:validation:XValidation:rule="duration(self) >= duration('1s')",message="must be a duration of at least 1s"
	// +optional
	After *metav1.Duration `json:"after,omitempty"`
}

// NodeGroupUpgrade configures the replacement of outdated nodes.
type NodeGroupUpgrade struct {
	// Mode is Auto, DryRun (report only) or "Off". Defaults to Auto.
	//
	// +kubebuilder:default=Auto
	// +optional
	Mode ModeType `json:"mode,omitempty"`
}

// NodeGroupRepair configures the replacement of failed nodes.
type NodeGroupRepair struct {
	// Mode is Auto, DryRun (report only) or "Off". Defaults to Auto.
	//
	// +kubebuilder:default=Auto
	// +optional
	Mode ModeType `json:"mode,omitempty"`
	// After is how long a node must have been not Ready. Defaults to 10m.
	//
	// +kubebuilder:default="10m"
	// +kubebuilder:validation:XValidation:rule="duration(self) >= duration('1s')",message="must be a duration of at least 1s"
	// +optional
	After *metav1.Duration `json:"after,omitempty"`
	// MaxUnhealthyPercent is the share of the group's nodes, or of all nodes, that may be not Ready, rounded up to whole
	// nodes. Above it the breaker opens, and the group drains no node. Defaults to 20.
	//
	// +kubebuilder:default=20
	// +kubebuilder:validation:Minimum=1
	// +kubebuilder:validation:Maximum=100
	// +optional
	MaxUnhealthyPercent int32 `json:"maxUnhealthyPercent,omitempty"`
}

package v1alpha1

import metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

// What a NodeGroup with spec.packing sets on its nodes.
const (
	// FullTaint is a PreferNoSchedule taint on a node whose usage is above hotPercent, that needs its remaining memory
	// for bursts of lists and emergency scale-ups, or that has too little capacity for a pod that is being moved.
	FullTaint = "metapilot.io/full"
	// PackedAnnotation is "true" on a node whose pods may request less than their peak CPU. Some move if it gets hot.
	PackedAnnotation = "metapilot.io/packed"
	// PackedUntilAnnotation is a time until which a node counts as packed. Only earlier releases set it. It is removed
	// once it has expired.
	PackedUntilAnnotation = "metapilot.io/packed-until"
	// CPUHistoryAnnotation holds a node's daily CPU peaks. Only earlier releases set it. It is removed from nodes.
	CPUHistoryAnnotation = "metapilot.io/cpu-history"
)

// NodeGroupPacking lets the pods of a node share their CPU headroom, and moves pods off a node where it runs out.
//
// +kubebuilder:validation:XValidation:rule="self.targetPercent <= self.hotPercent",message="targetPercent (90 by default) must not exceed hotPercent (95 by default)"
type NodeGroupPacking struct {
	// Mode is Auto, DryRun (measure and report only) or "Off". Defaults to DryRun.
	//
	// +kubebuilder:default=DryRun
	// +optional
	Mode ModeType `json:"mode,omitempty"`
	// TargetPercent is the share of a node's allocatable memory from which its requests make it full, so that new pods
	// prefer other nodes. Moves off hot nodes and scale-in also keep a node's usage below this share. CPU requests may
	// fill a node. Defaults to 90.
	//
	// +kubebuilder:default=90
	// +kubebuilder:validation:Minimum=20
	// +kubebuilder:validation:Maximum=100
	// +optional
	TargetPercent int32 `json:"targetPercent,omitempty"`
	// HotPercent is the summed usage of a node's pods, as a share of its allocatable CPU or memory, from which pods are
	// moved off it. Defaults to 95.
	//
	// +kubebuilder:default=95
	// +kubebuilder:validation:Minimum=20
	// +kubebuilder:validation:Maximum=100
	// +optional
	HotPercent int32 `json:"hotPercent,omitempty"`
	// Window is the period over which a node's CPU usage is averaged. Shorter spikes are ignored. Defaults to 5m.
	//
	// +kubebuilder:default="5m"
	// +kubebuilder:validation:XValidation:rule="duration(self) >= duration('20s') && duration(self) <= duration('15m')",message="must be a duration from 20s to 15m"
	// +optional
	Window *metav1.Duration `json:"window,omitempty"`
}

// NodeGroupPackingStatus is what a group has measured for packing.
type NodeGroupPackingStatus struct {
	// Mode is the mode in effect, which may be that of the catch-all group.
	//
	// +optional
	Mode ModeType `json:"mode,omitempty"`
	// MeasuredNodes is the number of nodes with fresh CPU usage.
	MeasuredNodes int32 `json:"measuredNodes"`
	// FullNodes is the number of nodes that new pods should avoid. In a dry run they are not tainted.
	FullNodes int32 `json:"fullNodes"`
	// HotNodes is the number of nodes above hotPercent.
	HotNodes int32 `json:"hotNodes"`
	// EstimatedNodes is about how many nodes the pods need once they are packed. Unset until most of the
	// autoscaled containers have enough usage history.
	//
	// +optional
	EstimatedNodes int32 `json:"estimatedNodes,omitempty"`
}

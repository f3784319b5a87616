package v1alpha1

import metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

// What a NodeGroup with spec.packing sets on its nodes.
const (
	// FullTaint is a PreferNoSchedule taint on a node that needs its remaining capacity for peaks and rescues.
	FullTaint = "metapilot.io/full"
	// PackedUntilAnnotation is the time until which the node's pods may request their mean CPU usage. The group renews it
	// for as long as it has fresh usage of the node.
	PackedUntilAnnotation = "metapilot.io/packed-until"
	// CPUHistoryAnnotation holds the node's daily CPU peaks of the last week.
	CPUHistoryAnnotation = "metapilot.io/cpu-history"
)

// NodeGroupPacking sizes CPU for each node instead of each pod.
//
// +kubebuilder:validation:XValidation:rule="self.targetPercent <= self.hotPercent",message="targetPercent (90 by default) must not exceed hotPercent (95 by default)"
type NodeGroupPacking struct {
	// Mode is Auto, DryRun (measure and report only) or "Off". Defaults to DryRun.
	//
	// +kubebuilder:default=DryRun
	// +optional
	Mode ModeType `json:"mode,omitempty"`
	// TargetPercent is how full a node gets. It takes pods while both its expected CPU peak and its memory requests are
	// below this share of its allocatable capacity. Defaults to 90.
	//
	// +kubebuilder:default=90
	// +kubebuilder:validation:Minimum=20
	// +kubebuilder:validation:Maximum=100
	// +optional
	TargetPercent int32 `json:"targetPercent,omitempty"`
	// HotPercent is the summed CPU usage of a node's pods, as a share of its allocatable CPU, from which pods are moved off
	// it. Defaults to 95.
	//
	// +kubebuilder:default=95
	// +kubebuilder:validation:Minimum=20
	// +kubebuilder:validation:Maximum=100
	// +optional
	HotPercent int32 `json:"hotPercent,omitempty"`
	// Window is the period over which a node's usage is averaged. Shorter spikes are not peaks. Defaults to 5m.
	//
	// +kubebuilder:default="5m"
	// +kubebuilder:validation:XValidation:rule="duration(self) >= duration('20s') && duration(self) <= duration('15m')",message="must be a duration from 20s to 15m"
	// +optional
	Window *metav1.Duration `json:"window,omitempty"`
}

// NodeGroupPackingStatus is what a group has measured for packing.
type NodeGroupPackingStatus struct {
	// MeasuredNodes is the number of nodes with fresh CPU usage.
	MeasuredNodes int32 `json:"measuredNodes"`
	// FullNodes is the number of nodes that have reached targetPercent. In a dry run they are not tainted.
	FullNodes int32 `json:"fullNodes"`
	// HotNodes is the number of nodes above hotPercent.
	HotNodes int32 `json:"hotNodes"`
	// EstimatedNodes is about how many nodes the pods need once they are packed. Unset until every Ready node has a day
	// of history.
	//
	// +optional
	EstimatedNodes int32 `json:"estimatedNodes,omitempty"`
}

package v1alpha1

// NodeLimit is a per-node limit that keeps further pods off a node.
//
// +kubebuilder:validation:Enum=CPU;Memory;Pods;Volumes
type NodeLimit string

// Values of NodeLimit.
const (
	NodeLimitCPU     NodeLimit = "CPU"
	NodeLimitMemory  NodeLimit = "Memory"
	NodeLimitPods    NodeLimit = "Pods"
	NodeLimitVolumes NodeLimit = "Volumes"
)

// NodeUsage is how much of its schedulable nodes a set of pods reserves. Placeholder pods do not count.
type NodeUsage struct {
	// CPUPercent is the requested share of the allocatable CPU.
	CPUPercent int32 `json:"cpuPercent"`
	// MemoryPercent is the requested share of the allocatable memory.
	MemoryPercent int32 `json:"memoryPercent"`
	// PodsPercent is the used share of the kubelets' maxPods.
	PodsPercent int32 `json:"podsPercent"`
	// VolumesPercent is the used share of the attachment limit of the fullest CSI driver; 0 if none has a limit.
	VolumesPercent int32 `json:"volumesPercent"`
	// LimitedBy is the limit with the highest share, which decides how many nodes are needed.
	LimitedBy NodeLimit `json:"limitedBy"`
	// Remedy is how to need fewer nodes.
	//
	// +optional
	Remedy string `json:"remedy,omitempty"`
}

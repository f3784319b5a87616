package v1alpha1

import "k8s.io/apimachinery/pkg/api/resource"

// Size is an observed or decided size of a container.
type Size struct {
	// Requests are the resource requests.
	//
	// +optional
	Requests Quantities `json:"requests,omitempty"`
	// Limits are the resource limits.
	//
	// +optional
	Limits Quantities `json:"limits,omitempty"`
	// Replicas is the number of pods. Unset if the replica count is not autoscaled.
	//
	// +optional
	Replicas int32 `json:"replicas,omitempty"`
}

// Quantities holds optional amounts of CPU and memory.
type Quantities struct {
	// CPU is in cores, such as 500m.
	//
	// +optional
	CPU *resource.Quantity `json:"cpu,omitempty"`
	// Memory is in bytes, such as 512Mi.
	//
	// +optional
	Memory *resource.Quantity `json:"memory,omitempty"`
}

// Range is an optional lower and upper bound.
type Range struct {
	// Min is the lower bound. If unset, there is none.
	//
	// +optional
	Min *resource.Quantity `json:"min,omitempty"`
	// Max is the upper bound. If unset, there is none.
	//
	// +optional
	Max *resource.Quantity `json:"max,omitempty"`
}

package v1alpha1

import metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

// SourcesPolicy enables and tunes the signals that trigger a resize.
type SourcesPolicy struct {
	// OOM triggers an emergency scale-up after an OOM kill.
	//
	// +optional
	OOM OOMSource `json:"oom,omitempty"`
	// CPU triggers a temporary boost of the CPU request for a component that runs short of CPU, or starts on a busy node.
	//
	// +optional
	CPU UtilizationSource `json:"cpu,omitempty"`
	// Memory triggers a scale-up on high memory usage relative to the limit.
	//
	// +optional
	Memory MemorySource `json:"memory,omitempty"`
	// Throttling triggers a scale-up when a container is throttled by its CPU limit.
	//
	// +optional
	Throttling ThrottlingSource `json:"throttling,omitempty"`
	// Probe blocks scale-down while the tenant's API probe fails or has no result.
	//
	// +optional
	Probe ProbeSource `json:"probe,omitempty"`
	// Pressure triggers an emergency scale-up for a container that runs out of memory without an OOM kill.
	//
	// +optional
	Pressure PressureSource `json:"pressure,omitempty,omitzero"`
}

// PressureSource detects containers that run out of memory without an OOM kill: thrashing, unready or terminated near
// the limit, or evicted for memory.
type PressureSource struct {
	// Enabled turns this source on. Defaults to true.
	//
	// +optional
	Enabled *bool `json:"enabled,omitempty"`
	// AbovePercent is the working set, as a percentage of the memory limit, from which a container counts as near its
	// limit. From 50 to 99; defaults to 90.
	//
	// +optional
	// +kubebuilder:validation:XValidation:rule="self >= 50 && self < 100",message="must be between 50 and 99"
	AbovePercent *Percent `json:"abovePercent,omitempty"`
	// FactorPercent is the new memory limit as a percentage of the current one. Must be above 100; defaults to 200.
	//
	// +optional
	// +kubebuilder:validation:XValidation:rule="self > 100",message="must be greater than 100"
	FactorPercent *Percent `json:"factorPercent,omitempty"`
}

// ProbeSource probes the tenant's API through its endpoint, as a client would. Scale-down is blocked while the probe
// fails or has no result.
type ProbeSource struct {
	// Enabled makes decisions depend on the probe. Defaults to true.
	//
	// +optional
	Enabled *bool `json:"enabled,omitempty"`
}

// OOMSource detects OOM-killed containers.
type OOMSource struct {
	// Enabled turns this source on. Defaults to true.
	//
	// +optional
	Enabled *bool `json:"enabled,omitempty"`
}

// UtilizationSource detects high CPU usage relative to the request.
type UtilizationSource struct {
	// Enabled turns this source on. Defaults to true.
	//
	// +optional
	Enabled *bool `json:"enabled,omitempty"`
	// AbovePercent is the usage, as a percentage of the CPU request, above which a boost is triggered whether or not
	// the component is short of CPU. If unset, the threshold is 80 for a container that shows symptoms or has a CPU limit,
	// and 100 on a node that is busy or whose usage is unknown; there is no boost on a node with idle CPU.
	//
	// +optional
	AbovePercent *Percent `json:"abovePercent,omitempty"`
	// For is how long usage must stay above the threshold. Defaults to 60s.
	//
	// +optional
	// +kubebuilder:validation:XValidation:rule="duration(self) >= duration('0s') && duration(self) <= duration('8760h')",message="must be a duration between 0s and 8760h, such as 90s, 15m or 6h"
	For *metav1.Duration `json:"for,omitempty"`
}

// MemorySource detects high memory usage relative to the limit.
type MemorySource struct {
	// Enabled turns this source on. Defaults to true.
	//
	// +optional
	Enabled *bool `json:"enabled,omitempty"`
	// AbovePercent is the usage, as a percentage of the memory limit, above which a scale-up is triggered. Defaults to
	// 85.
	//
	// +optional
	AbovePercent *Percent `json:"abovePercent,omitempty"`
	// For is how long usage must stay above the threshold. Defaults to 60s.
	//
	// +optional
	// +kubebuilder:validation:XValidation:rule="duration(self) >= duration('0s') && duration(self) <= duration('8760h')",message="must be a duration between 0s and 8760h, such as 90s, 15m or 6h"
	For *metav1.Duration `json:"for,omitempty"`
	// Projection also triggers a scale-up if usage is projected to reach the limit within this time. Defaults to 15m;
	// 0s disables the projection.
	//
	// +optional
	// +kubebuilder:validation:XValidation:rule="duration(self) >= duration('0s') && duration(self) <= duration('8760h')",message="must be a duration between 0s and 8760h, such as 90s, 15m or 6h"
	Projection *metav1.Duration `json:"projection,omitempty"`
}

// ThrottlingSource detects containers that are throttled by their CPU limit.
type ThrottlingSource struct {
	// Enabled turns this source on. Defaults to true.
	//
	// +optional
	Enabled *bool `json:"enabled,omitempty"`
	// AbovePercent is the percentage of throttled CFS periods above which a scale-up is triggered. Must be below 100;
	// defaults to 10.
	//
	// +optional
	// +kubebuilder:validation:XValidation:rule="self < 100",message="must be less than 100, because throttling cannot exceed 100% of CFS periods"
	AbovePercent *Percent `json:"abovePercent,omitempty"`
	// For is how long throttling must stay above the threshold. Defaults to 60s.
	//
	// +optional
	// +kubebuilder:validation:XValidation:rule="duration(self) >= duration('0s') && duration(self) <= duration('8760h')",message="must be a duration between 0s and 8760h, such as 90s, 15m or 6h"
	For *metav1.Duration `json:"for,omitempty"`
}

package v1alpha1

import (
	"time"

	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

// SizeOverride is a manual minimum for the size of one component. It applies immediately, regardless of mode, pause,
// freezes and bounds, but is limited by node capacity and admission. Automatic scale-up continues above it.
//
// +kubebuilder:validation:XValidation:rule="has(self.cpu) || has(self.memory)",message="set cpu, memory or both"
// +kubebuilder:validation:XValidation:rule="!has(self.cpu) || quantity(string(self.cpu)).compareTo(quantity('10m')) >= 0 && quantity(string(self.cpu)).compareTo(quantity('10k')) <= 0",message="cpu must be between 10m and 10k cores"
// +kubebuilder:validation:XValidation:rule="!has(self.memory) || quantity(string(self.memory)).compareTo(quantity('32Mi')) >= 0 && quantity(string(self.memory)).compareTo(quantity('1Pi')) <= 0",message="memory must be between 32Mi and 1Pi"
type SizeOverride struct {
	// Name is the name of the component.
	//
	// +kubebuilder:validation:MinLength=1
	// +kubebuilder:validation:MaxLength=253
	Name string `json:"name"`
	// CPU is the minimum CPU request, from 10m to 10k cores.
	//
	// +optional
	CPU *resource.Quantity `json:"cpu,omitempty"`
	// Memory is the minimum memory limit, from 32Mi to 1Pi. For a container without a limit it is the minimum request.
	//
	// +optional
	Memory *resource.Quantity `json:"memory,omitempty"`
	// Reason is shown in ScalingRecords and in the status.
	//
	// +kubebuilder:validation:MinLength=1
	// +kubebuilder:validation:MaxLength=256
	Reason string `json:"reason"`
	// Until is when the override expires. If unset, it never expires. After expiry the size stays until a scale-down
	// lowers it.
	//
	// +optional
	// +kubebuilder:validation:XValidation:rule="self > timestamp('1970-01-01T00:00:00Z')",message="must be an RFC 3339 timestamp, such as 2026-12-01T08:00:00Z"
	Until *metav1.Time `json:"until,omitempty"`
}

// Active reports whether the override has not expired at the given time.
func (o *SizeOverride) Active(now time.Time) bool { return o.Until == nil || now.Before(o.Until.Time) }

package v1alpha1

import (
	"time"

	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
)

// Boost is a temporary CPU request for one running pod. The pod's replacement does not get it.
type Boost struct {
	// Pod is the name of the pod.
	Pod string `json:"pod"`
	// UID is the UID of the pod.
	UID types.UID `json:"uid"`
	// CPU is the container's request during the boost.
	CPU resource.Quantity `json:"cpu"`
	// Source is startup, saturation or cpu.
	Source string `json:"source"`
	// Reason is the evidence for the boost.
	Reason string `json:"reason"`
	// EndTime is when the boost ends. It is extended while the boost is needed.
	EndTime metav1.Time `json:"endTime"`
	// DryRun is true if the pod is left alone, because mode.up is DryRun.
	//
	// +optional
	DryRun bool `json:"dryRun,omitempty"`
}

// AppliesTo reports whether a pod should have the boost at the given time.
func (b *Boost) AppliesTo(pod types.UID, now time.Time) bool {
	return b.UID == pod && !b.DryRun && now.Before(b.EndTime.Time)
}

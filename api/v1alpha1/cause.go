package v1alpha1

import metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

// Cause is a diagnosed root cause of a component's degradation.
type Cause struct {
	// Type is CPUBound, SeatsFull, ListStorm, SlowDisk, SlowWebhook, Leak, TooSmallFromBirth (undersized since
	// creation) or QuotaNear.
	Type string `json:"type"`
	// ConfidencePercent is the confidence in the diagnosis, from 0 to 100.
	ConfidencePercent int32 `json:"confidencePercent"`
	// Says describes the observed symptoms.
	Says string `json:"says"`
	// Helps describes the recommended remedy.
	//
	// +optional
	Helps string `json:"helps,omitempty"`
	// Mends is true if the cluster-scaler applies the remedy itself, subject to its mode and guards.
	//
	// +optional
	Mends bool `json:"mends,omitempty"`
	// Since is when the cause was first observed. Set only in the status of a ClusterScaler.
	//
	// +optional
	Since *metav1.Time `json:"since,omitempty"`
	// Evidence lists the supporting measurements.
	//
	// +optional
	// +listType=atomic
	Evidence []string `json:"evidence,omitempty"`
	// MeasuredTime is when the evidence was measured. Set only in the status of a ClusterScaler, where the evidence is
	// renewed when the diagnosis changes, and otherwise every 30 minutes.
	//
	// +optional
	MeasuredTime *metav1.Time `json:"measuredTime,omitempty"`
}

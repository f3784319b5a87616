package v1alpha1

import metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

// HibernationPhase is a step in stopping or starting a tenant. It is also the reason of the Ready condition.
//
// +kubebuilder:validation:Enum=Hibernating;Hibernated;Waking
type HibernationPhase string

// Values of HibernationPhase.
const (
	// PhaseHibernating means that the pods are being stopped.
	PhaseHibernating HibernationPhase = "Hibernating"
	// PhaseHibernated means that no pod runs.
	PhaseHibernated HibernationPhase = "Hibernated"
	// PhaseWaking means that the pods are being started.
	PhaseWaking HibernationPhase = "Waking"
)

// HibernatedReason is the reason of Ready=True for a hibernated tenant, and for the objects that pause with it.
const HibernatedReason = string(PhaseHibernated)

// ExportAnnotation on a TenantCluster keeps its etcd running while it hibernates. "metapilot export" sets and removes it.
const ExportAnnotation = "metapilot.io/export"

// HibernationStatus is the progress of hibernating or waking. A tenant that is awake has none.
type HibernationStatus struct {
	// Phase is Hibernating, Hibernated or Waking.
	Phase HibernationPhase `json:"phase"`
	// Since is when the phase began.
	Since metav1.Time `json:"since"`
	// StopEtcd is true once etcd has no client left. The tenant's EtcdClusters then pause, and their members stop.
	//
	// +optional
	StopEtcd bool `json:"stopEtcd,omitempty"`
}

// Asleep reports whether the tenant's pods are stopped or being stopped. It is false while the tenant wakes.
func (t *TenantCluster) Asleep() bool {
	return t.Status.Hibernation != nil && t.Status.Hibernation.Phase != PhaseWaking
}

// Awake reports whether the tenant is meant to serve, and is not on its way into or out of hibernation.
func (t *TenantCluster) Awake() bool {
	return t.Status.Hibernation == nil && (!t.Spec.Hibernate || !t.Status.Initialization.ControlPlaneInitialized)
}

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

// InvalidHibernationScheduleReason means that a window of spec.hibernationSchedule cannot be parsed, or never ends.
const InvalidHibernationScheduleReason = "InvalidHibernationSchedule"

// HibernationSchedule hibernates a tenant at recurring times, or when it is idle. It never changes spec.hibernate.
type HibernationSchedule struct {
	// Windows are the periods in which the tenant hibernates. They may overlap.
	//
	// +kubebuilder:validation:MaxItems=16
	// +listType=atomic
	// +optional
	Windows []MaintenanceWindow `json:"windows,omitempty"`
	// IdleAfter hibernates the tenant once it has had neither nodes nor requests of users for this long. It then stays
	// hibernated until "metapilot wake". Requests in the group system:masters are not seen.
	//
	// +kubebuilder:validation:XValidation:rule="duration(self) >= duration('1m')",message="must be a duration of at least 1m"
	// +optional
	IdleAfter *metav1.Duration `json:"idleAfter,omitempty"`
	// ResumeTime suspends the schedule until this time. "metapilot wake" sets it; keep it out of Git.
	//
	// +kubebuilder:validation:XValidation:rule="self > timestamp('1970-01-01T00:00:00Z')",message="must be an RFC 3339 timestamp, such as 2026-12-01T08:00:00Z"
	// +optional
	ResumeTime *metav1.Time `json:"resumeTime,omitempty"`
}

// HibernationScheduleStatus is the state of a valid hibernation schedule.
type HibernationScheduleStatus struct {
	// Active is true while the schedule asks for hibernation.
	//
	// +optional
	Active bool `json:"active,omitempty"`
	// NextTransitionTime is when a window next opens or closes. Unset if there are no windows.
	//
	// +optional
	NextTransitionTime metav1.Time `json:"nextTransitionTime,omitzero"`
	// InWindow is true while a window is open.
	//
	// +optional
	InWindow bool `json:"inWindow,omitempty"`
}

// IdleStatus is the state of spec.hibernationSchedule.idleAfter.
type IdleStatus struct {
	// StartTime is since when the tenant has had neither nodes nor requests of users. A restart of an API server resets it.
	//
	// +optional
	StartTime *metav1.Time `json:"startTime,omitempty"`
	// RequestDigest is a hash that changes when an API server has served a user's request or has restarted.
	//
	// +optional
	RequestDigest string `json:"requestDigest,omitempty"`
	// HibernationTime is when the tenant was found idle for long enough.
	//
	// +optional
	HibernationTime *metav1.Time `json:"hibernationTime,omitempty"`
	// Message says when the tenant will hibernate, or why it will not.
	//
	// +optional
	Message string `json:"message,omitempty"`
}

// Hibernates reports whether the tenant was found idle, and has not been woken since. s and spec may be nil.
func (s *IdleStatus) Hibernates(spec *HibernationSchedule) bool {
	return s != nil && s.HibernationTime != nil && spec != nil && spec.IdleAfter != nil &&
		(spec.ResumeTime == nil || !spec.ResumeTime.After(s.HibernationTime.Time))
}

// IsActive reports whether the schedule asks for hibernation. The receiver may be nil.
func (s *HibernationScheduleStatus) IsActive() bool { return s != nil && s.Active }

// HibernationRequested reports whether spec.hibernate or the schedule asks for hibernation.
func (t *TenantCluster) HibernationRequested() bool {
	return t.Spec.Hibernate || t.Status.HibernationSchedule.IsActive()
}

// Asleep reports whether the tenant's pods are stopped or being stopped. It is false while the tenant wakes.
func (t *TenantCluster) Asleep() bool {
	return t.Status.Hibernation != nil && t.Status.Hibernation.Phase != PhaseWaking
}

// Awake reports whether the tenant is meant to serve, and is not on its way into or out of hibernation. A tenant
// whose hibernation waits for a migration is not awake, but serves until status.hibernation is set.
func (t *TenantCluster) Awake() bool {
	return t.Status.Hibernation == nil && (!t.HibernationRequested() || !t.Status.Initialization.ControlPlaneInitialized)
}

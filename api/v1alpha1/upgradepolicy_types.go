package v1alpha1

import (
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
)

// UpgradePolicy paces the upgrades of the TenantClusters in its namespace: canaries first, a limited number at a time,
// and no more after a failure. It changes no version. A tenant that several policies select needs the consent of all.
//
// +kubebuilder:object:root=true
// +kubebuilder:subresource:status
// +kubebuilder:resource:categories=metapilot
// +kubebuilder:metadata:annotations="helm.sh/resource-policy=keep"
// +kubebuilder:metadata:annotations="argocd.argoproj.io/sync-options=Prune=false,Delete=false"
// +kubebuilder:printcolumn:name="Tenants",type=integer,JSONPath=`.status.tenants`
// +kubebuilder:printcolumn:name="Waiting",type=integer,JSONPath=`.status.waiting`
// +kubebuilder:printcolumn:name="Upgrading",type=integer,JSONPath=`.status.upgrading`
// +kubebuilder:printcolumn:name="Failed",type=integer,JSONPath=`.status.failed`
// +kubebuilder:printcolumn:name="Ready",type=string,JSONPath=`.status.conditions[?(@.type=="Ready")].status`
// +kubebuilder:printcolumn:name="Reason",type=string,JSONPath=`.status.conditions[?(@.type=="Ready")].reason`
// +kubebuilder:printcolumn:name="Age",type=date,JSONPath=`.metadata.creationTimestamp`
// +kubebuilder:printcolumn:name="Message",type=string,JSONPath=`.status.conditions[?(@.type=="Ready")].message`,priority=1
type UpgradePolicy struct {
	metav1.TypeMeta   `json:",inline"`
	metav1.ObjectMeta `json:"metadata,omitempty"`

	// Spec is the desired state.
	//
	// +kubebuilder:validation:Required
	Spec UpgradePolicySpec `json:"spec"`
	// Status is the observed state.
	Status UpgradePolicyStatus `json:"status,omitempty"`
}

// UpgradePolicyList is a list of UpgradePolicies.
//
// +kubebuilder:object:root=true
type UpgradePolicyList struct {
	metav1.TypeMeta `json:",inline"`
	metav1.ListMeta `json:"metadata,omitempty"`
	Items           []UpgradePolicy `json:"items"`
}

// GetConditions returns the status conditions.
func (p *UpgradePolicy) GetConditions() []metav1.Condition { return p.Status.Conditions }

// SetConditions replaces the status conditions.
func (p *UpgradePolicy) SetConditions(conditions []metav1.Condition) {
	p.Status.Conditions = conditions
}

// UpgradePolicySpec is the desired state of an UpgradePolicy.
type UpgradePolicySpec struct {
	// Selector selects TenantClusters by their labels. If unset, all in the namespace are selected.
	//
	// +optional
	Selector metav1.LabelSelector `json:"selector,omitzero"`
	// MaxConcurrent is the number of tenants that may be upgraded at the same time, from 1 to 500. Defaults to 1.
	//
	// +kubebuilder:default=1
	// +kubebuilder:validation:Minimum=1
	// +kubebuilder:validation:Maximum=500
	// +optional
	MaxConcurrent int32 `json:"maxConcurrent,omitempty"`
	// Canaries are upgraded before all other tenants.
	//
	// +optional
	Canaries *UpgradeCanaries `json:"canaries,omitempty"`
	// MaxFailures is the number of failed tenants that is tolerated. A failed canary never is. Defaults to 0.
	//
	// +kubebuilder:validation:Minimum=0
	// +optional
	MaxFailures int32 `json:"maxFailures,omitempty"`
	// Timeout is how long one phase of a tenant's upgrade may take before the tenant counts as failed. Defaults to 30m.
	//
	// +kubebuilder:default="30m"
	// +kubebuilder:validation:XValidation:rule="duration(self) >= duration('1m')",message="must be a duration of at least 1m"
	// +optional
	Timeout *metav1.Duration `json:"timeout,omitempty"`
	// Paused starts no further upgrade. Those in progress finish.
	//
	// +optional
	Paused bool `json:"paused,omitempty"`
	// PodTemplates is Latest to roll out pod templates that a new release of Metapilot has changed. A tenant's own
	// spec.upgrade.podTemplates takes precedence. If unset, a template is kept until another change replaces its pods.
	//
	// +optional
	PodTemplates PodTemplateUpdates `json:"podTemplates,omitempty"`
}

// UpgradeCanaries are the tenants that try a version first.
type UpgradeCanaries struct {
	// Selector selects the canaries among the policy's tenants.
	Selector metav1.LabelSelector `json:"selector"`
	// Soak is how long all canaries must be healthy after their upgrade before other tenants start. Defaults to 10m.
	//
	// +kubebuilder:default="10m"
	// +kubebuilder:validation:XValidation:rule="duration(self) >= duration('0s')",message="must be a duration that is not negative, such as 1h"
	// +optional
	Soak *metav1.Duration `json:"soak,omitempty"`
}

// UpgradePolicyStatus is the observed state of an UpgradePolicy.
type UpgradePolicyStatus struct {
	// ObservedGeneration is the metadata.generation that this status describes.
	//
	// +optional
	ObservedGeneration int64 `json:"observedGeneration,omitempty"`
	// LastHandledReconcileAt is the last value of the reconcile.fluxcd.io/requestedAt annotation that the controller
	// has handled.
	//
	// +optional
	LastHandledReconcileAt string `json:"lastHandledReconcileAt,omitempty"`
	// Tenants is the number of selected tenants.
	//
	// +optional
	Tenants int32 `json:"tenants"`
	// Waiting is the number of tenants whose upgrade has not started, including blocked and paused ones.
	//
	// +optional
	Waiting int32 `json:"waiting"`
	// Blocked is the number of waiting tenants that fail a preflight check.
	//
	// +optional
	Blocked int32 `json:"blocked"`
	// Upgrading is the number of tenants that count toward maxConcurrent.
	//
	// +optional
	Upgrading int32 `json:"upgrading"`
	// Failed is the number of tenants whose upgrade has failed.
	//
	// +optional
	Failed int32 `json:"failed"`
	// Admitted lists the upgrades that the policy has let start and that have not ended.
	//
	// +listType=map
	// +listMapKey=name
	// +optional
	Admitted []AdmittedUpgrade `json:"admitted,omitempty"`
	// Conditions report the progress. Ready is true while no tenant waits or is upgraded. Stalled is true while a
	// failure stops further upgrades.
	//
	// +listType=map
	// +listMapKey=type
	// +optional
	Conditions []metav1.Condition `json:"conditions,omitempty"`
}

// AdmittedUpgrade identifies one attempt to upgrade a tenant.
type AdmittedUpgrade struct {
	// Name is the name of the TenantCluster.
	Name string `json:"name"`
	// UID is its UID.
	UID types.UID `json:"uid"`
	// Attempt is its status.upgrade.attempt.
	Attempt int64 `json:"attempt"`
}

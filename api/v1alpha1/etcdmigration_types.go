package v1alpha1

import (
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

// EtcdMigration moves the data of an EtcdCluster, or one resource of a tenant, to another EtcdCluster, once.
//
// +kubebuilder:object:root=true
// +kubebuilder:subresource:status
// +kubebuilder:resource:shortName=emig,categories=metapilot
// +kubebuilder:metadata:annotations="helm.sh/resource-policy=keep"
// +kubebuilder:metadata:annotations="argocd.argoproj.io/sync-options=Prune=false,Delete=false"
// +kubebuilder:printcolumn:name="Source",type=string,JSONPath=`.spec.source.name`
// +kubebuilder:printcolumn:name="Target",type=string,JSONPath=`.spec.target.name`
// +kubebuilder:printcolumn:name="Phase",type=string,JSONPath=`.status.phase`
// +kubebuilder:printcolumn:name="Pause",type=string,JSONPath=`.status.cutover.pause`
// +kubebuilder:printcolumn:name="Ready",type=string,JSONPath=`.status.conditions[?(@.type=="Ready")].status`
// +kubebuilder:printcolumn:name="Reason",type=string,JSONPath=`.status.conditions[?(@.type=="Ready")].reason`
// +kubebuilder:printcolumn:name="Age",type=date,JSONPath=`.metadata.creationTimestamp`
// +kubebuilder:printcolumn:name="Message",type=string,JSONPath=`.status.conditions[?(@.type=="Ready")].message`,priority=1
// +kubebuilder:validation:XValidation:rule="self.metadata.name.size() <= 57 && !self.metadata.name.contains('.')",message="metadata.name must have at most 57 characters and no dots, because it is part of pod names"
type EtcdMigration struct {
	metav1.TypeMeta   `json:",inline"`
	metav1.ObjectMeta `json:"metadata,omitempty"`

	// Spec is the desired state.
	//
	// +kubebuilder:validation:Required
	Spec EtcdMigrationSpec `json:"spec"`
	// Status is the observed state.
	Status EtcdMigrationStatus `json:"status,omitempty"`
}

// EtcdMigrationList is a list of EtcdMigrations.
//
// +kubebuilder:object:root=true
type EtcdMigrationList struct {
	metav1.TypeMeta `json:",inline"`
	metav1.ListMeta `json:"metadata,omitempty"`
	Items           []EtcdMigration `json:"items"`
}

// GetConditions returns the status conditions.
func (m *EtcdMigration) GetConditions() []metav1.Condition { return m.Status.Conditions }

// SetConditions replaces the status conditions.
func (m *EtcdMigration) SetConditions(conditions []metav1.Condition) {
	m.Status.Conditions = conditions
}

// EtcdMigrationMode is how the data is moved.
//
// +kubebuilder:validation:Enum=Hot;Cold;V2ToV3
type EtcdMigrationMode string

// Values of EtcdMigrationMode.
const (
	// MigrationHot copies while clients write, and pauses them only for the last changes. It needs the source's gateway.
	MigrationHot EtcdMigrationMode = "Hot"
	// MigrationCold pauses writes until the copy ends, stalls or exceeds maxPause. Without a gateway, stop the clients first.
	MigrationCold EtcdMigrationMode = "Cold"
	// MigrationV2ToV3 copies the source's v2 store into the target's v3 store. Stop its clients first.
	MigrationV2ToV3 EtcdMigrationMode = "V2ToV3"
)

// EtcdMigrationSpec is the request. Only maxPause, soak, rollback and memoryLimit can change.
//
// +kubebuilder:validation:XValidation:rule="self.source.name != self.target.name",message="source and target must differ"
// +kubebuilder:validation:XValidation:rule="self.source == oldSelf.source && self.target == oldSelf.target && self.mode == oldSelf.mode && has(self.resource) == has(oldSelf.resource) && (!has(self.resource) || self.resource == oldSelf.resource) && (has(self.dryRun) && self.dryRun) == (has(oldSelf.dryRun) && oldSelf.dryRun)",message="source, target, mode, resource and dryRun are immutable; create a new EtcdMigration"
// +kubebuilder:validation:XValidation:rule="!(has(oldSelf.rollback) && oldSelf.rollback) || has(self.rollback) && self.rollback",message="a rollback cannot be undone; delete the EtcdMigration to leave the data where it is"
// +kubebuilder:validation:XValidation:rule="!has(self.resource) || self.mode == 'Hot'",message="resource needs mode Hot"
type EtcdMigrationSpec struct {
	// Source names the EtcdCluster that has the data. A tenant's has the name of its TenantCluster.
	Source EtcdClusterRef `json:"source"`
	// Target names an empty EtcdCluster.
	Target EtcdClusterRef `json:"target"`
	// Mode is Hot, Cold or V2ToV3. Defaults to Hot.
	//
	// +kubebuilder:default=Hot
	// +optional
	Mode EtcdMigrationMode `json:"mode,omitempty"`
	// Resource moves only this resource, from a tenant's main etcd to its dedicated one. The master-operator creates
	// such an EtcdMigration for a resource that is added to a TenantCluster's spec.etcd.dedicated.
	//
	// +kubebuilder:validation:MaxLength=253
	// +optional
	Resource string `json:"resource,omitempty"`
	// DryRun runs the preflight checks and reports what would move, without changing anything.
	//
	// +optional
	DryRun bool `json:"dryRun,omitempty"`
	// MaxPause is how long the gateway may hold requests. It then lets them through to the source by itself, and the
	// cutover is tried again later. Defaults to 5s, and to 10m for mode Cold.
	//
	// +kubebuilder:validation:XValidation:rule="duration(self) >= duration('100ms') && duration(self) <= duration('1h')",message="must be a duration from 100ms to 1h"
	// +optional
	MaxPause *metav1.Duration `json:"maxPause,omitempty"`
	// Soak is how long after the cutover a rollback stays possible. Defaults to 1h.
	//
	// +kubebuilder:validation:XValidation:rule="duration(self) >= duration('0s')",message="must be a duration such as 0s or 24h"
	// +optional
	Soak *metav1.Duration `json:"soak,omitempty"`
	// Rollback returns the clients to the source, with all that they have written to the target. It has no effect once
	// the soak has ended.
	//
	// +optional
	Rollback bool `json:"rollback,omitempty"`
	// MemoryLimit is the memory limit of agent pods that are created from now on. Defaults to 1Gi.
	//
	// +optional
	MemoryLimit *resource.Quantity `json:"memoryLimit,omitempty"`
}

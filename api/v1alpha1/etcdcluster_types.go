package v1alpha1

import (
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

// EtcdCluster is an etcd cluster of the fleet: a tenant's, a standalone one that Metapilot runs, or an imported one.
//
// +kubebuilder:object:root=true
// +kubebuilder:subresource:status
// +kubebuilder:resource:shortName=ec,categories=metapilot
// +kubebuilder:metadata:annotations="helm.sh/resource-policy=keep"
// +kubebuilder:metadata:annotations="argocd.argoproj.io/sync-options=Prune=false,Delete=false"
// +kubebuilder:printcolumn:name="Members",type=string,JSONPath=`.status.readyMembers`
// +kubebuilder:printcolumn:name="Version",type=string,JSONPath=`.status.version`
// +kubebuilder:printcolumn:name="Leader",type=string,JSONPath=`.status.leader`,priority=1
// +kubebuilder:printcolumn:name="Ready",type=string,JSONPath=`.status.conditions[?(@.type=="Ready")].status`
// +kubebuilder:printcolumn:name="Reason",type=string,JSONPath=`.status.conditions[?(@.type=="Ready")].reason`
// +kubebuilder:printcolumn:name="Age",type=date,JSONPath=`.metadata.creationTimestamp`
// +kubebuilder:printcolumn:name="Message",type=string,JSONPath=`.status.conditions[?(@.type=="Ready")].message`,priority=1
// +kubebuilder:validation:XValidation:rule="self.metadata.name.size() <= (has(self.spec.tenant) && has(self.spec.tenant.resource) ? 57 : 50) && !self.metadata.name.contains('.')",message="metadata.name must have at most 50 characters and no dots, because it is part of pod names"
// +kubebuilder:validation:XValidation:rule="!has(self.spec.tenant) || !has(self.spec.tenant.resource) || self.metadata.name.endsWith('-' + self.spec.tenant.resource)",message="a dedicated etcd must be named after its tenant and spec.tenant.resource, such as demo-events"
type EtcdCluster struct {
	metav1.TypeMeta   `json:",inline"`
	metav1.ObjectMeta `json:"metadata,omitempty"`

	// Spec is the desired state.
	//
	// +kubebuilder:validation:Required
	Spec EtcdClusterSpec `json:"spec"`
	// Status is the observed state.
	Status EtcdClusterStatus `json:"status,omitempty"`
}

// EtcdClusterList is a list of EtcdClusters.
//
// +kubebuilder:object:root=true
type EtcdClusterList struct {
	metav1.TypeMeta `json:",inline"`
	metav1.ListMeta `json:"metadata,omitempty"`
	Items           []EtcdCluster `json:"items"`
}

// GetConditions returns the status conditions.
func (c *EtcdCluster) GetConditions() []metav1.Condition { return c.Status.Conditions }

// SetConditions replaces the status conditions.
func (c *EtcdCluster) SetConditions(conditions []metav1.Condition) { c.Status.Conditions = conditions }

// EtcdClusterSpec is the desired state of an EtcdCluster. Exactly one of tenant, managed and imported is set.
//
// +kubebuilder:validation:XValidation:rule="[has(self.tenant), has(self.managed), has(self.imported)].exists_one(x, x)",message="set exactly one of tenant, managed and imported"
// +kubebuilder:validation:XValidation:rule="has(self.tenant) == has(oldSelf.tenant) && has(self.managed) == has(oldSelf.managed)",message="an EtcdCluster cannot change between tenant, managed and imported; create a new one"
type EtcdClusterSpec struct {
	// Tenant marks an etcd of a TenantCluster, whose spec.etcd configures it. The master-operator creates an
	// EtcdCluster with the tenant's name, and one more for each dedicated etcd.
	//
	// +optional
	Tenant *TenantEtcd `json:"tenant,omitempty"`
	// Managed runs a standalone cluster in the EtcdCluster's namespace.
	//
	// +optional
	Managed *ManagedEtcd `json:"managed,omitempty"`
	// Imported connects to a cluster that runs elsewhere.
	//
	// +optional
	Imported *ImportedEtcd `json:"imported,omitempty"`
	// Maintenance configures automatic repairs.
	//
	// +kubebuilder:default={}
	// +optional
	Maintenance EtcdMaintenance `json:"maintenance,omitempty"`
	// Gateway puts a gateway with QoS rules before the members.
	//
	// +optional
	Gateway *EtcdGateway `json:"gateway,omitempty"`
	// Monitoring exports the members' state as metrics of the master-operator. Whether the cluster is ready or stalled
	// is always exported. Defaults to true.
	//
	// +kubebuilder:default=true
	// +optional
	Monitoring *bool `json:"monitoring,omitempty"`
}

// TenantEtcd marks the etcd of a tenant.
//
// +kubebuilder:validation:XValidation:rule="has(self.resource) == has(oldSelf.resource)",message="tenant.resource is immutable; create a new EtcdCluster"
type TenantEtcd struct {
	// Resource is set for a dedicated etcd, whose name is that of the tenant, a dash and the resource. Immutable.
	//
	// +optional
	Resource DedicatedResource `json:"resource,omitempty"`
	// WorkloadDigest is set by the master-operator. It identifies the pod template and the settings that it has derived
	// from the TenantCluster, and has stored in a ConfigMap in the tenant's namespace.
	//
	// +kubebuilder:validation:MaxLength=64
	// +optional
	WorkloadDigest string `json:"workloadDigest,omitempty"`
}

// ImportedEtcd is the connection to an etcd cluster, version 3.4 or later.
type ImportedEtcd struct {
	// Endpoints are client URLs, such as https://10.0.0.1:2379. Only these are dialed, so list every member.
	//
	// +kubebuilder:validation:MinItems=1
	// +kubebuilder:validation:MaxItems=9
	// +kubebuilder:validation:items:MaxLength=300
	// +kubebuilder:validation:XValidation:rule="self.all(e, e.matches('^https?://[^/@?# ]+:[0-9]+$'))",message="each endpoint must have the form https://host:port or http://host:port"
	// +kubebuilder:validation:XValidation:rule="self.all(e, e.startsWith('https:')) || self.all(e, e.startsWith('http:'))",message="all endpoints must use the same scheme"
	// +listType=set
	Endpoints []string `json:"endpoints"`
	// SecretRef refers to a Secret with any of the keys ca.crt, tls.crt, tls.key, username and password.
	//
	// +optional
	SecretRef *SecretRef `json:"secretRef,omitempty"`
	// AllowMaintenance permits defragmentation, moving the leader, and recovery from a NOSPACE alarm, which may
	// compact the history. Otherwise Metapilot only reads.
	//
	// +optional
	AllowMaintenance bool `json:"allowMaintenance,omitempty"`
}

// EtcdMaintenance configures automatic repairs.
type EtcdMaintenance struct {
	// Paused stops membership changes, defragmentation and clearing of alarms. The status stays current.
	//
	// +optional
	Paused bool `json:"paused,omitempty"`
	// ReplaceAfter is how long a member may be unhealthy before it is replaced. A member whose data is known to be
	// lost or corrupt is replaced at once, and one whose pod is ready is kept. Defaults to 10m.
	//
	// +kubebuilder:default="10m"
	// +kubebuilder:validation:XValidation:rule="duration(self) >= duration('10s')",message="must be a duration of at least 10s, such as 10m"
	// +optional
	ReplaceAfter *metav1.Duration `json:"replaceAfter,omitempty"`
	// DefragmentAbovePercent is the unused share of a member's database file above which it is defragmented, if
	// that frees at least 16Mi. 100 turns routine defragmentation off. Defaults to 50.
	//
	// +kubebuilder:default=50
	// +kubebuilder:validation:Minimum=10
	// +kubebuilder:validation:Maximum=100
	// +optional
	DefragmentAbovePercent int32 `json:"defragmentAbovePercent,omitempty"`
}

// EtcdClusterRef refers to an EtcdCluster in the same namespace.
type EtcdClusterRef struct {
	// Name is the name of the EtcdCluster.
	//
	// +kubebuilder:validation:MinLength=1
	// +kubebuilder:validation:MaxLength=57
	Name string `json:"name"`
}

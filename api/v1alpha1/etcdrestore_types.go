package v1alpha1

import (
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

// EtcdRestore replaces the data of an EtcdCluster, once. Nothing is stopped until the source has been verified.
//
// +kubebuilder:object:root=true
// +kubebuilder:subresource:status
// +kubebuilder:resource:shortName=er,categories=metapilot
// +kubebuilder:metadata:annotations="helm.sh/resource-policy=keep"
// +kubebuilder:metadata:annotations="argocd.argoproj.io/sync-options=Prune=false,Delete=false"
// +kubebuilder:printcolumn:name="Cluster",type=string,JSONPath=`.spec.clusterRef.name`
// +kubebuilder:printcolumn:name="Phase",type=string,JSONPath=`.status.phase`
// +kubebuilder:printcolumn:name="Revision",type=integer,JSONPath=`.status.revision`
// +kubebuilder:printcolumn:name="Ready",type=string,JSONPath=`.status.conditions[?(@.type=="Ready")].status`
// +kubebuilder:printcolumn:name="Reason",type=string,JSONPath=`.status.conditions[?(@.type=="Ready")].reason`
// +kubebuilder:printcolumn:name="Age",type=date,JSONPath=`.metadata.creationTimestamp`
// +kubebuilder:printcolumn:name="Message",type=string,JSONPath=`.status.conditions[?(@.type=="Ready")].message`,priority=1
// +kubebuilder:validation:XValidation:rule="self.metadata.name.size() <= 50 && !self.metadata.name.contains('.')",message="metadata.name must have at most 50 characters and no dots, because it is part of pod names"
type EtcdRestore struct {
	metav1.TypeMeta   `json:",inline"`
	metav1.ObjectMeta `json:"metadata,omitempty"`

	// Spec is the desired state.
	//
	// +kubebuilder:validation:Required
	Spec EtcdRestoreSpec `json:"spec"`
	// Status is the observed state.
	Status EtcdRestoreStatus `json:"status,omitempty"`
}

// EtcdRestoreList is a list of EtcdRestores.
//
// +kubebuilder:object:root=true
type EtcdRestoreList struct {
	metav1.TypeMeta `json:",inline"`
	metav1.ListMeta `json:"metadata,omitempty"`
	Items           []EtcdRestore `json:"items"`
}

// GetConditions returns the status conditions.
func (r *EtcdRestore) GetConditions() []metav1.Condition { return r.Status.Conditions }

// SetConditions replaces the status conditions.
func (r *EtcdRestore) SetConditions(conditions []metav1.Condition) { r.Status.Conditions = conditions }

// EtcdRestoreSpec is the request. Exactly one of backup, survivor, empty and agent is set. Immutable.
//
// +kubebuilder:validation:XValidation:rule="[has(self.backup), has(self.survivor), has(self.empty) && self.empty, has(self.agent)].exists_one(x, x)",message="set exactly one of backup, survivor and empty"
// +kubebuilder:validation:XValidation:rule="!self.?backup.?upload.orValue(false) || !self.?dryRun.orValue(false)",message="an upload has no dry run; use metapilot adopt --dry-run"
// +kubebuilder:validation:XValidation:rule="self == oldSelf",message="an EtcdRestore is immutable; create a new one"
type EtcdRestoreSpec struct {
	// ClusterRef names the EtcdCluster. A tenant's has the name of its TenantCluster.
	ClusterRef EtcdClusterRef `json:"clusterRef"`
	// Backup restores from a backup.
	//
	// +optional
	Backup *RestoreFromBackup `json:"backup,omitempty"`
	// Survivor recovers from lost quorum with the data of one member.
	//
	// +optional
	Survivor *RestoreFromSurvivor `json:"survivor,omitempty"`
	// Empty discards the data and starts again without any.
	//
	// +optional
	Empty bool `json:"empty,omitempty"`
	// Agent takes the data from a running agent. Migrations and mirrors seed their targets with it.
	//
	// +optional
	Agent *RestoreFromAgent `json:"agent,omitempty"`
	// MinRevision is a revision above which the restored cluster starts, unless the agent keeps the source's revisions.
	//
	// +kubebuilder:validation:Minimum=1
	// +kubebuilder:validation:Maximum=4611686018427387904
	// +optional
	MinRevision int64 `json:"minRevision,omitempty"`
	// DryRun verifies the source and reports what would be restored, without changing anything.
	//
	// +optional
	DryRun bool `json:"dryRun,omitempty"`
	// ReplaceClusterID confirms which data is discarded: the EtcdCluster's status.identity.clusterID or, if it has none,
	// "unknown-" and the first 8 characters of its UID. backup and empty need it, unless the cluster has lost its data, or
	// waits for a restore and has no volumes. Every restore changes the cluster ID, so a manifest that is applied again
	// later is refused. "unknown" alone matches any cluster without an ID, but unless the CLI sends it, it does not
	// replace volumes whose data may be intact.
	//
	// +kubebuilder:validation:MaxLength=16
	// +optional
	ReplaceClusterID string `json:"replaceClusterID,omitempty"`
	// MemoryLimit is the memory limit of the pods that restore the data. Defaults to 1Gi.
	//
	// +optional
	MemoryLimit *resource.Quantity `json:"memoryLimit,omitempty"`
	// Scratch is the working space of the pod that reads the backup. Defaults to that of the EtcdBackup.
	//
	// +optional
	Scratch *AgentScratch `json:"scratch,omitempty"`
}

// Phases of an EtcdRestore.
const (
	// RestoreVerifying checks the request and its source. The cluster keeps running.
	RestoreVerifying = "Verifying"
	// RestoreStopping locks the cluster and waits for its members to stop. No data has changed yet.
	RestoreStopping = "Stopping"
	// RestoreSeeding writes the data to one member's volume, and then deletes the other volumes.
	RestoreSeeding = "Seeding"
	// RestoreStarting releases the lock and waits until the cluster serves.
	RestoreStarting = "Starting"
	// RestoreSucceeded is final.
	RestoreSucceeded = "Succeeded"
	// RestoreFailed is final.
	RestoreFailed = "Failed"
)

// RestoreFromBackup selects a point in a backup: the latest, unless revision or time is set.
//
// +kubebuilder:validation:XValidation:rule="[has(self.name), has(self.storage), has(self.upload) && self.upload].exists_one(x, x)",message="set exactly one of name and storage, or upload"
// +kubebuilder:validation:XValidation:rule="!(has(self.credentialsOnly) && self.credentialsOnly && has(self.allowForeign) && self.allowForeign)",message="the credentials of another cluster cannot be restored; remove allowForeign"
// +kubebuilder:validation:XValidation:rule="!(has(self.useSourceCredentials) && self.useSourceCredentials) || has(self.allowForeign) && self.allowForeign",message="useSourceCredentials is for the backup of another cluster; also set allowForeign"
// +kubebuilder:validation:XValidation:rule="!(has(self.revision) && has(self.time))",message="set at most one of revision and time"
type RestoreFromBackup struct {
	// Name is the name of the EtcdBackup whose storage is read.
	//
	// +kubebuilder:validation:MaxLength=50
	// +optional
	Name string `json:"name,omitempty"`
	// Storage is the location of the backup, if there is no EtcdBackup.
	//
	// +optional
	Storage *BackupStorage `json:"storage,omitempty"`
	// Upload waits for a snapshot and credentials from "metapilot adopt", instead of reading a storage.
	//
	// +optional
	Upload bool `json:"upload,omitempty"`
	// Revision is the revision to restore.
	//
	// +kubebuilder:validation:Minimum=1
	// +optional
	Revision int64 `json:"revision,omitempty"`
	// Time restores the last revision at or before this time.
	//
	// +optional
	Time *metav1.Time `json:"time,omitempty"`
	// AllowForeign accepts the backup of another cluster.
	//
	// +optional
	AllowForeign bool `json:"allowForeign,omitempty"`
	// UseSourceCredentials gives a new tenant the CAs and signing key of the other tenant whose backup this is, so that each
	// accepts the other's kubeconfigs and tokens. By default it gets its own, and takes only the encryption keys.
	//
	// +optional
	UseSourceCredentials bool `json:"useSourceCredentials,omitempty"`
	// CredentialsOnly restores lost CAs and keys, and leaves etcd as it is.
	//
	// +optional
	CredentialsOnly bool `json:"credentialsOnly,omitempty"`
}

// RestoreFromAgent names an etcd-agent that serves a database. The restore neither creates nor deletes it.
type RestoreFromAgent struct {
	// PodName is the name of the agent's pod, in the same namespace.
	//
	// +kubebuilder:validation:MinLength=1
	// +kubebuilder:validation:MaxLength=253
	PodName string `json:"podName"`
	// SecretName is the name of the agent's Secret, with the keys ca.crt, tls.crt and tls.key of its API.
	//
	// +kubebuilder:validation:MinLength=1
	// +kubebuilder:validation:MaxLength=253
	SecretName string `json:"secretName"`
}

// RestoreFromSurvivor selects the member to recover from.
type RestoreFromSurvivor struct {
	// Member is the name of the member. Defaults to the one with the most recent data.
	//
	// +kubebuilder:validation:MaxLength=63
	// +optional
	Member string `json:"member,omitempty"`
}

// EtcdRestoreStatus is the observed state of an EtcdRestore.
type EtcdRestoreStatus struct {
	// ObservedGeneration is the metadata.generation that this status describes.
	//
	// +optional
	ObservedGeneration int64 `json:"observedGeneration,omitempty"`
	// LastHandledReconcileAt is the last value of the reconcile.fluxcd.io/requestedAt annotation that the controller
	// has handled.
	//
	// +optional
	LastHandledReconcileAt string `json:"lastHandledReconcileAt,omitempty"`
	// Phase is Verifying, Stopping, Seeding, Starting, Succeeded or Failed.
	//
	// +optional
	Phase string `json:"phase,omitempty"`
	// Revision is the revision of the source that is restored.
	//
	// +optional
	Revision int64 `json:"revision,omitempty"`
	// DataTime is the time of that revision.
	//
	// +optional
	DataTime *metav1.Time `json:"dataTime,omitempty"`
	// NewRevision is the revision at which the restored cluster starts.
	//
	// +optional
	NewRevision int64 `json:"newRevision,omitempty"`
	// Hash is the hash of the restored keys and values.
	//
	// +optional
	Hash string `json:"hash,omitempty"`
	// Member is the member from which the cluster is rebuilt.
	//
	// +optional
	Member string `json:"member,omitempty"`
	// Namespace is where the members run.
	//
	// +optional
	Namespace string `json:"namespace,omitempty"`
	// Previous is the cluster's identity when the restore started. Its revision is the highest that the cluster or its
	// backup is known to have reached.
	//
	// +optional
	Previous *EtcdIdentity `json:"previous,omitempty"`
	// SourceID is the identity that the backup carries, unless it is another cluster's.
	//
	// +optional
	SourceID string `json:"sourceID,omitempty"`
	// ClusterID is the etcd cluster ID of the restored cluster.
	//
	// +optional
	ClusterID string `json:"clusterID,omitempty"`
	// CredentialsRestored is true once missing CAs and keys have been created, or passed to the tenant controller.
	//
	// +optional
	CredentialsRestored bool `json:"credentialsRestored,omitempty"`
	// KeepLock is true if the members stay stopped should this restore fail, because their volumes may hold the data of
	// different clusters. The next EtcdRestore takes the lock over.
	//
	// +optional
	KeepLock bool `json:"keepLock,omitempty"`
	// StartTime is when the restore started.
	//
	// +optional
	StartTime *metav1.Time `json:"startTime,omitempty"`
	// PhaseStartTime is when the current phase started.
	//
	// +optional
	PhaseStartTime *metav1.Time `json:"phaseStartTime,omitempty"`
	// CompletionTime is when it succeeded or failed.
	//
	// +optional
	CompletionTime *metav1.Time `json:"completionTime,omitempty"`
	// Conditions report the progress. Ready is true once the restore has succeeded. Stalled is true if it has failed,
	// or if it waits for a user in another phase.
	//
	// +listType=map
	// +listMapKey=type
	// +optional
	Conditions []metav1.Condition `json:"conditions,omitempty"`
}

package v1alpha1

import (
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

// EtcdBackup continuously backs up an EtcdCluster: full snapshots on a schedule, and deltas in between. Deleting it
// leaves the stored backups in place.
//
// +kubebuilder:object:root=true
// +kubebuilder:subresource:status
// +kubebuilder:resource:shortName=eb,categories=metapilot
// +kubebuilder:metadata:annotations="helm.sh/resource-policy=keep"
// +kubebuilder:metadata:annotations="argocd.argoproj.io/sync-options=Prune=false,Delete=false"
// +kubebuilder:printcolumn:name="Cluster",type=string,JSONPath=`.spec.clusterRef.name`
// +kubebuilder:printcolumn:name="Revision",type=integer,JSONPath=`.status.revision`
// +kubebuilder:printcolumn:name="Snapshot",type=date,JSONPath=`.status.lastSnapshot.time`
// +kubebuilder:printcolumn:name="Ready",type=string,JSONPath=`.status.conditions[?(@.type=="Ready")].status`
// +kubebuilder:printcolumn:name="Reason",type=string,JSONPath=`.status.conditions[?(@.type=="Ready")].reason`
// +kubebuilder:printcolumn:name="Age",type=date,JSONPath=`.metadata.creationTimestamp`
// +kubebuilder:printcolumn:name="Message",type=string,JSONPath=`.status.conditions[?(@.type=="Ready")].message`,priority=1
// +kubebuilder:validation:XValidation:rule="self.metadata.name.size() <= 50 && !self.metadata.name.contains('.')",message="metadata.name must have at most 50 characters and no dots, because it is part of pod names"
type EtcdBackup struct {
	metav1.TypeMeta   `json:",inline"`
	metav1.ObjectMeta `json:"metadata,omitempty"`

	// Spec is the desired state.
	//
	// +kubebuilder:validation:Required
	Spec EtcdBackupSpec `json:"spec"`
	// Status is the observed state.
	Status EtcdBackupStatus `json:"status,omitempty"`
}

// EtcdBackupList is a list of EtcdBackups.
//
// +kubebuilder:object:root=true
type EtcdBackupList struct {
	metav1.TypeMeta `json:",inline"`
	metav1.ListMeta `json:"metadata,omitempty"`
	Items           []EtcdBackup `json:"items"`
}

// GetConditions returns the status conditions.
func (b *EtcdBackup) GetConditions() []metav1.Condition { return b.Status.Conditions }

// SetConditions replaces the status conditions.
func (b *EtcdBackup) SetConditions(conditions []metav1.Condition) { b.Status.Conditions = conditions }

// EtcdBackupSpec is the desired state of an EtcdBackup.
type EtcdBackupSpec struct {
	// ClusterRef names the EtcdCluster. A tenant's has the name of its TenantCluster. Immutable.
	//
	// +kubebuilder:validation:XValidation:rule="self == oldSelf",message="clusterRef is immutable"
	ClusterRef EtcdClusterRef `json:"clusterRef"`
	// Storage is where backups are stored.
	Storage BackupStorage `json:"storage"`
	// Schedule is the cron schedule of full snapshots, in UTC. Defaults to every six hours.
	//
	// +kubebuilder:default="0 */6 * * *"
	// +kubebuilder:validation:MaxLength=100
	// +optional
	Schedule string `json:"schedule,omitempty"`
	// DeltaInterval is how often changes are uploaded; 0s disables deltas. Defaults to 4s. Changes of Leases and
	// Events alone are uploaded every two minutes.
	//
	// +kubebuilder:default="4s"
	// +kubebuilder:validation:XValidation:rule="duration(self) == duration('0s') || duration(self) >= duration('100ms')",message="must be 0s, or a duration of at least 100ms"
	// +optional
	DeltaInterval *metav1.Duration `json:"deltaInterval,omitempty"`
	// Retention limits what is kept. The last good chain is never removed.
	//
	// +kubebuilder:default={}
	// +optional
	Retention BackupRetention `json:"retention,omitempty"`
	// DrillSchedule is the cron schedule of restore drills, in UTC. If unset, there are none.
	//
	// +kubebuilder:validation:MaxLength=100
	// +optional
	DrillSchedule string `json:"drillSchedule,omitempty"`
	// Suspend stops backups and drills.
	//
	// +optional
	Suspend bool `json:"suspend,omitempty"`
	// MemoryLimit is the memory limit of the agent and of drills. Defaults to 256Mi for the agent and 1Gi for drills.
	// The ClusterScaler of a tenant may raise the agent's.
	//
	// +optional
	MemoryLimit *resource.Quantity `json:"memoryLimit,omitempty"`
	// Scratch is the working space of the agent, of drills, and of restores that name this EtcdBackup.
	//
	// +optional
	Scratch *AgentScratch `json:"scratch,omitempty"`
}

// AgentScratch is the space in which an agent keeps copies of the database.
type AgentScratch struct {
	// Size is the space that each pod requests. If unset, it is four times the size of the database, rounded up to
	// a power of two, and at least 256Mi, or 8Gi on a volume.
	//
	// +kubebuilder:validation:XValidation:rule="type(self) == string && isQuantity(self) && quantity(self).compareTo(quantity('64Mi')) >= 0",message="must be a quantity string of at least 64Mi, such as 8Gi"
	// +optional
	Size *resource.Quantity `json:"size,omitempty"`
	// Class is a StorageClass from which each pod gets a volume that is deleted with it. If unset, the pods use the
	// ephemeral storage of their nodes.
	//
	// +kubebuilder:validation:MaxLength=253
	// +kubebuilder:validation:Pattern=`^[a-z0-9]([-.a-z0-9]*[a-z0-9])?$`
	// +optional
	Class string `json:"class,omitempty"`
}

// Condition types of an EtcdBackup, besides Ready, Reconciling and Stalled.
const (
	// CredentialsIncludedCondition is true if the cluster's CAs and keys are stored, which requires encryption. It is
	// absent for an imported cluster.
	CredentialsIncludedCondition = "CredentialsIncluded"
	// DrillSucceededCondition is the outcome of the latest restore drill. It does not affect Ready.
	DrillSucceededCondition = "DrillSucceeded"
	// HistoryIntactCondition is false after something other than retention has made stored backups unusable. It does
	// not affect Ready.
	HistoryIntactCondition = "HistoryIntact"
)

// BackupStorage is the location of backups. Exactly one of s3 and volume is set.
//
// +kubebuilder:validation:XValidation:rule="has(self.s3) != has(self.volume)",message="set exactly one of s3 and volume"
type BackupStorage struct {
	// S3 is a bucket of S3-compatible storage.
	//
	// +optional
	S3 *S3Storage `json:"s3,omitempty"`
	// Volume is a PersistentVolumeClaim in the same namespace.
	//
	// +optional
	Volume *VolumeStorage `json:"volume,omitempty"`
	// Prefix is the folder in the bucket or volume. Defaults to NAMESPACE/NAME of the EtcdCluster.
	//
	// +kubebuilder:validation:MaxLength=512
	// +kubebuilder:validation:XValidation:rule="!self.startsWith('/') && !self.matches('(^|/)[.][.]?(/|$)')",message="must be a relative path without . and .. segments"
	// +optional
	Prefix string `json:"prefix,omitempty"`
	// EncryptionSecretRef refers to a Secret with age identities in the key "key", one per line. The first encrypts;
	// all decrypt. If it has age public keys in "recipient", the first encrypts and the agent gets no private key; only
	// restores then need "key". Keep a previous key on a later line while status.previousKeyNeeded is true. The
	// cluster's CAs and keys are backed up only with encryption.
	//
	// +optional
	EncryptionSecretRef *SecretRef `json:"encryptionSecretRef,omitempty"`
}

// S3Storage is a bucket of S3-compatible storage.
type S3Storage struct {
	// Bucket is the name of an existing bucket.
	//
	// +kubebuilder:validation:MinLength=3
	// +kubebuilder:validation:MaxLength=63
	Bucket string `json:"bucket"`
	// Endpoint is the URL of the service. Defaults to Amazon S3.
	//
	// +kubebuilder:validation:MaxLength=512
	// +kubebuilder:validation:XValidation:rule="self.matches('^https?://[^/@?# ]+/?$')",message="must have the form https://host or https://host:port"
	// +optional
	Endpoint string `json:"endpoint,omitempty"`
	// Region is the bucket's region.
	//
	// +kubebuilder:validation:MaxLength=64
	// +optional
	Region string `json:"region,omitempty"`
	// SecretRef refers to a Secret with the keys accessKeyID and secretAccessKey, and optionally ca.crt.
	//
	// +optional
	SecretRef *SecretRef `json:"secretRef,omitempty"`
	// ServiceAccountName is the ServiceAccount of the pods that use the bucket, for web identity or EKS Pod Identity.
	//
	// +kubebuilder:validation:MaxLength=253
	// +kubebuilder:validation:Pattern=`^[a-z0-9]([-.a-z0-9]*[a-z0-9])?$`
	// +optional
	ServiceAccountName string `json:"serviceAccountName,omitempty"`
	// KMSKeyID is the ID, alias or ARN of the key with which the bucket encrypts new objects (SSE-KMS).
	//
	// +kubebuilder:validation:MaxLength=2048
	// +kubebuilder:validation:Pattern=`^[!-~]+$`
	// +optional
	KMSKeyID string `json:"kmsKeyID,omitempty"`
	// Addressing puts the bucket's name in the URL's path (Path) or in its host (VirtualHosted). Defaults to
	// VirtualHosted for Amazon, Google and Alibaba, and to Path elsewhere.
	//
	// +kubebuilder:validation:Enum=Path;VirtualHosted
	// +optional
	Addressing string `json:"addressing,omitempty"`
}

// VolumeStorage is a volume that holds backups.
type VolumeStorage struct {
	// ClaimName is the name of the PersistentVolumeClaim.
	//
	// +kubebuilder:validation:MinLength=1
	// +kubebuilder:validation:MaxLength=253
	ClaimName string `json:"claimName"`
}

// BackupRetention limits the chains that are kept. A chain is a full snapshot and the deltas that follow it.
type BackupRetention struct {
	// Chains is the number of chains to keep. Snapshots besides the scheduled ones add to it, so they do not shorten
	// the history. Defaults to 8.
	//
	// +kubebuilder:default=8
	// +kubebuilder:validation:Minimum=1
	// +optional
	Chains int32 `json:"chains,omitempty"`
	// Daily also keeps the first snapshot of each of this many past days, without its deltas. Days are in UTC.
	//
	// +kubebuilder:validation:Minimum=0
	// +kubebuilder:validation:Maximum=366
	// +optional
	Daily int32 `json:"daily,omitempty"`
	// Weekly also keeps the first snapshot of each of this many past weeks, without its deltas. Weeks start on Monday.
	//
	// +kubebuilder:validation:Minimum=0
	// +kubebuilder:validation:Maximum=520
	// +optional
	Weekly int32 `json:"weekly,omitempty"`
	// MaxAge also removes chains whose last change is older, and daily and weekly snapshots that are.
	//
	// +kubebuilder:validation:XValidation:rule="duration(self) > duration('0s')",message="must be a positive duration, such as 168h"
	// +optional
	MaxAge *metav1.Duration `json:"maxAge,omitempty"`
}

// EtcdBackupStatus is the observed state of an EtcdBackup.
type EtcdBackupStatus struct {
	// ObservedGeneration is the metadata.generation that this status describes.
	//
	// +optional
	ObservedGeneration int64 `json:"observedGeneration,omitempty"`
	// LastHandledReconcileAt is the last value of the reconcile.fluxcd.io/requestedAt annotation that the controller
	// has handled.
	//
	// +optional
	LastHandledReconcileAt string `json:"lastHandledReconcileAt,omitempty"`
	// Revision is the latest revision that can be restored.
	//
	// +optional
	Revision int64 `json:"revision,omitempty"`
	// BackedUpUntil is the time up to which all changes but those of Leases and Events are stored. While the backup is
	// healthy, it and the revision are updated every five minutes; the metrics are more recent.
	//
	// +optional
	BackedUpUntil *metav1.Time `json:"backedUpUntil,omitempty"`
	// OldestRevision is the start of the range that can be restored: all its objects are stored, and the encryption
	// Secret lists their keys. Daily and weekly snapshots may be older.
	//
	// +optional
	OldestRevision int64 `json:"oldestRevision,omitempty"`
	// OldestTime is the time of oldestRevision.
	//
	// +optional
	OldestTime *metav1.Time `json:"oldestTime,omitempty"`
	// HistoryLoss is set while the condition HistoryIntact is false.
	//
	// +optional
	HistoryLoss *BackupHistoryLoss `json:"historyLoss,omitempty"`
	// PreviousKeyNeeded is true while a stored snapshot is encrypted with another key than the current one.
	//
	// +optional
	PreviousKeyNeeded bool `json:"previousKeyNeeded,omitempty"`
	// LastSnapshot is the latest full snapshot. Changing the reconcile.fluxcd.io/requestedAt annotation takes one now;
	// lastHandledReconcileAt follows once it is stored.
	//
	// +optional
	LastSnapshot *BackupSnapshot `json:"lastSnapshot,omitempty"`
	// IncludesCredentials is true if the cluster's CAs and keys are stored.
	//
	// +optional
	IncludesCredentials bool `json:"includesCredentials,omitempty"`
	// CredentialsDigest identifies the CAs and keys that are stored. A rotation waits until it covers the new ones.
	//
	// +optional
	CredentialsDigest string `json:"credentialsDigest,omitempty"`
	// LastDrill is the result of the latest restore drill.
	//
	// +optional
	LastDrill *RestoreDrill `json:"lastDrill,omitempty"`
	// Conditions report the health of the backup. Ready is true while it is current.
	//
	// +listType=map
	// +listMapKey=type
	// +optional
	Conditions []metav1.Condition `json:"conditions,omitempty"`
}

// BackupHistoryLoss records that stored backups became unusable before retention would have removed them.
type BackupHistoryLoss struct {
	// DetectedTime is when the latest loss was found.
	DetectedTime metav1.Time `json:"detectedTime"`
	// PreviousOldestTime is where the range started before the loss. It is unset if only daily or weekly snapshots
	// were lost.
	//
	// +optional
	PreviousOldestTime *metav1.Time `json:"previousOldestTime,omitempty"`
}

// BackupSnapshot describes a full snapshot.
type BackupSnapshot struct {
	// Time is when it was taken.
	Time metav1.Time `json:"time"`
	// Revision is its revision.
	Revision int64 `json:"revision"`
	// SizeBytes is its stored size.
	//
	// +optional
	SizeBytes int64 `json:"sizeBytes,omitempty"`
}

// RestoreDrill is the result of restoring the backup into a scratch directory.
type RestoreDrill struct {
	// Time is when the drill started.
	Time metav1.Time `json:"time"`
	// Succeeded is true if the backup was restored and verified, and fits the cluster.
	Succeeded bool `json:"succeeded"`
	// ChecksumsOnly is true if the drill had no private key. It then read the latest chain and verified its checksums,
	// but restored nothing.
	//
	// +optional
	ChecksumsOnly bool `json:"checksumsOnly,omitempty"`
	// Revision is the restored revision.
	//
	// +optional
	Revision int64 `json:"revision,omitempty"`
	// RPO is how much older than the start of the drill the restored data was.
	//
	// +optional
	RPO *metav1.Duration `json:"rpo,omitempty"`
	// Duration is how long the restore took.
	//
	// +optional
	Duration *metav1.Duration `json:"duration,omitempty"`
	// Hash is the hash of the restored keys and values.
	//
	// +optional
	Hash string `json:"hash,omitempty"`
	// Reason is the cause of a failure, if the restore has named one. While it is HashMismatch, retention removes nothing.
	//
	// +optional
	Reason string `json:"reason,omitempty"`
	// Message is why the drill failed, or whose CAs a tenant would have.
	//
	// +optional
	Message string `json:"message,omitempty"`
}

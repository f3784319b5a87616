package v1alpha1

import (
	"crypto/sha256"
	"encoding/hex"
)

// TenantIdentity identifies an initialized tenant. A tenant that has one never starts empty or with new CAs.
type TenantIdentity struct {
	// Namespace is where the control plane runs. An existing namespace is adopted only if its labels name this
	// TenantCluster.
	//
	// +kubebuilder:validation:MaxLength=63
	// +kubebuilder:validation:Pattern=`^tc-[a-z0-9-]+-[0-9a-f]{8}$`
	Namespace string `json:"namespace"`
	// Credentials are the digests of the CA certificates and of the public service account key, and the ID of the
	// keyring, by Secret name.
	//
	// +kubebuilder:validation:MaxProperties=16
	// +optional
	Credentials map[string]string `json:"credentials,omitempty"`
	// Etcd is a revision that etcd has reached. It is recorded for a tenant with etcd pods that would start empty, so
	// that a restore of those pods onto empty volumes is recognized even without the status.
	//
	// +optional
	Etcd *EtcdIdentity `json:"etcd,omitempty"`
	// DedicatedEtcds are the etcd clusters that store one resource each. They stay when the preset changes.
	//
	// +kubebuilder:validation:MaxItems=32
	// +listType=map
	// +listMapKey=resource
	// +optional
	DedicatedEtcds []DedicatedEtcd `json:"dedicatedEtcds,omitempty"`
}

// EtcdIdentity returns the TenantCluster's copy of its etcd's identity, or nil if it has none.
func (t *TenantCluster) EtcdIdentity() *EtcdIdentity {
	if t.Status.Etcd.Identity == nil && t.Spec.Identity != nil {
		return t.Spec.Identity.Etcd
	}
	return t.Status.Etcd.Identity
}

// RegenerateCredentialsAnnotation on a TenantCluster lists, separated by commas, the Secrets of CAs and signing keys
// that may be replaced: a missing one is generated, and a changed one is accepted. Everything that the old one signed
// becomes invalid. The master-operator removes each name once it has recorded the replacement.
const RegenerateCredentialsAnnotation = "metapilot.io/regenerate-credentials"

// FinalBackupCondition is true once a TenantCluster with the policy BackupAndDelete has stored its last snapshot.
const FinalBackupCondition = "FinalBackupStored"

// Reasons that concern a tenant's identity and data. DataLostReason is shared with EtcdCluster.
const (
	// CredentialsLostReason means that an initialized tenant lacks a CA or its signing key, and has no copy of it.
	CredentialsLostReason = "CredentialsLost"
	// CredentialsChangedReason means that a CA or the signing key is not the recorded one.
	CredentialsChangedReason = "CredentialsChanged"
	// RestoredCredentialsRejectedReason means that the credentials from a backup are invalid or another tenant's.
	RestoredCredentialsRejectedReason = "RestoredCredentialsRejected"
	// NamespaceLostReason means that the namespace of an initialized tenant does not exist.
	NamespaceLostReason = "NamespaceLost"
	// NamespaceNotOwnedReason means that the tenant's identity names a namespace that is not labeled as its own.
	NamespaceNotOwnedReason = "NamespaceNotOwned"
	// NamespaceConflictReason means that several namespaces are labeled as the tenant's.
	NamespaceConflictReason = "NamespaceConflict"
	// WaitingForRestoreReason means that a cluster with initialData Restore has no data yet.
	WaitingForRestoreReason = "WaitingForRestore"
	// EtcdRestoringReason means that an EtcdRestore has stopped the tenant's etcd.
	EtcdRestoringReason = "EtcdRestoring"
	// EtcdClusterConflictReason means that the EtcdCluster with the tenant's name is a managed or imported one.
	EtcdClusterConflictReason = "EtcdClusterConflict"
	// EtcdRolledBackReason means that etcd did not start with a new template, and runs the previous one.
	EtcdRolledBackReason = "RolledBack"
	// FinalBackupPendingReason means that the deletion waits for the last snapshot.
	FinalBackupPendingReason = "FinalBackupPending"
	// FinalBackupFailedReason means that the deletion is blocked, because no last snapshot can be stored.
	FinalBackupFailedReason = "FinalBackupFailed"
)

// DeletionPolicy is what deleting a TenantCluster does to its data.
//
// +kubebuilder:validation:Enum=Delete;Retain;BackupAndDelete
type DeletionPolicy string

// Values of DeletionPolicy.
const (
	// DeletionPolicyDelete removes the namespace with its volumes and Secrets.
	DeletionPolicyDelete DeletionPolicy = "Delete"
	// DeletionPolicyRetain keeps the namespace. A new TenantCluster of the same name adopts it.
	DeletionPolicyRetain DeletionPolicy = "Retain"
	// DeletionPolicyBackupAndDelete stores a final snapshot first, and waits as long as that fails.
	DeletionPolicyBackupAndDelete DeletionPolicy = "BackupAndDelete"
)

// InitialData is how a new cluster gets its data.
//
// +kubebuilder:validation:Enum=Empty;Restore
type InitialData string

// Values of InitialData.
const (
	// InitialDataEmpty starts a new cluster.
	InitialDataEmpty InitialData = "Empty"
	// InitialDataRestore creates no CA and no data, and waits for an EtcdRestore.
	InitialDataRestore InitialData = "Restore"
)

// Keys of the Secret through which a tenant's CAs and keys are backed up and restored.
const (
	// CredentialsBundleKey holds the bundle, whose format only the tenant controller knows.
	CredentialsBundleKey = "bundle"
)

// CredentialsBundleSecret is the name of the Secret in a tenant's own namespace that bundles its identity, CAs and keys.
const CredentialsBundleSecret = "credentials-bundle"

// CredentialsDigest identifies a credentials bundle in the status of an EtcdBackup.
func CredentialsDigest(bundle []byte) string {
	sum := sha256.Sum256(bundle)
	return hex.EncodeToString(sum[:8])
}

// RestoredCredentialsSecret returns the name of the Secret, next to the TenantCluster, in which an EtcdRestore hands a
// restored bundle to the tenant controller.
func RestoredCredentialsSecret(tenant string) string { return tenant + "-restored-credentials" }

// TemplateLabelsAnnotation on a tenant's namespace lists the labels that it has from the master-operator's template and
// from spec.namespaceMetadata, so that a label is removed once neither has it.
const TemplateLabelsAnnotation = "metapilot.io/template-labels"

// OwnCredentialsAnnotation on the RestoredCredentialsSecret makes a new tenant take only the encryption keys from
// another tenant's bundle.
const OwnCredentialsAnnotation = "metapilot.io/own-credentials"

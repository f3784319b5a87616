package v1alpha1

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

// RestoredCredentialsSecret returns the name of the Secret, next to the TenantCluster, in which an EtcdRestore hands a
// restored bundle to the tenant controller.
func RestoredCredentialsSecret(tenant string) string { return tenant + "-restored-credentials" }

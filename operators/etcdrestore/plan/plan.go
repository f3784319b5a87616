// Package plan decides the next step of an EtcdRestore. It does no I/O.
//
// The caller runs Plan.Actions in order, and stores Plan.Status only if all of them have succeeded. Every action may be
// repeated, and the caller may crash between any two of them.
package plan

import (
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/etcd/etcdnames"
	"github.com/metapilot/metapilot/operators/internal/agentpod"
	"github.com/metapilot/metapilot/operators/internal/restorefit"
)

const (
	// Finalizer keeps an EtcdRestore until the cluster is in a safe state.
	Finalizer = "metapilot.io/etcdrestore"
	// UIDAnnotation holds the UID of an EtcdRestore. On the EtcdRestore it exposes a copy, on the seed pod it names the
	// owner, and on a PersistentVolumeClaim it marks restored data.
	UIDAnnotation = "metapilot.io/restore-uid"
	// LockKind is the kind in the lock of an EtcdCluster.
	LockKind = "EtcdRestore"
	// UnknownClusterID confirms the replacement of a cluster that has no recorded identity.
	UnknownClusterID = "unknown"
)

// Reasons of the conditions. While a restore makes progress, the reason is its phase. Refusals of the agent keep the
// agent's reason.
const (
	AlreadyRunReason           = "AlreadyRun"
	BackupNotFoundReason       = "BackupNotFound"
	CanceledReason             = "Canceled"
	ClusterChangedReason       = "ClusterChanged"
	ClusterHasQuorumReason     = "ClusterHasQuorum"
	ClusterImportedReason      = "ClusterImported"
	ClusterMovedReason         = "ClusterMoved"
	ClusterUnavailableReason   = "ClusterUnavailable"
	ConfirmationRequiredReason = "ConfirmationRequired"
	CredentialsMissingReason   = "CredentialsMissing"
	CredentialsRestoredReason  = "CredentialsRestored"
	DryRunSucceededReason      = "DryRunSucceeded"
	ForeignBackupReason        = "ForeignBackup"
	KMSNotCheckedReason        = "KMSNotChecked"
	NoSurvivorReason           = "NoSurvivor"
	OperationInProgressReason  = "OperationInProgress"
	PodStuckReason             = "PodStuck"
	RestoredReason             = "Restored"
	SourceChangedReason        = "SourceChanged"
	VolumeStuckReason          = "VolumeStuck"
	WorkloadMissingReason      = "WorkloadMissing"
	TenantPausedReason         = "TenantPaused"
)

// PrepareName returns the name of the pod that verifies and serves the backup.
func PrepareName(r *v1alpha1.EtcdRestore) string { return r.Name + "-prepare" }

// SeedName returns the name of the pod that writes a member's volume. All restores of a cluster use the same name, so
// two such pods never exist at once.
func SeedName(c etcdnames.Cluster) string { return c.Name + "-seed" }

// Observed is the input of Decide. It must not come from a cache.
type Observed struct {
	Now     time.Time             `json:"now"`
	Restore *v1alpha1.EtcdRestore `json:"restore"`
	// Cluster is nil if the EtcdCluster does not exist.
	Cluster *v1alpha1.EtcdCluster `json:"cluster"`
	// Others are the other EtcdRestores of the cluster.
	Others []v1alpha1.EtcdRestore `json:"others"`
	// Writer names a migration or mirror that has claimed the cluster, unless it has created this EtcdRestore.
	Writer string `json:"writer"`

	// Names has no namespace while a tenant has none.
	Names       etcdnames.Cluster    `json:"names"`
	InitialData v1alpha1.InitialData `json:"initialData"`
	// OwnerProblem is why the TenantCluster or the standalone workload is stalled or cannot be found.
	OwnerProblem string   `json:"ownerProblem"`
	Workload     Workload `json:"workload"`
	// Members is indexed by ordinal.
	Members [etcdnames.MaxMembers]Member `json:"members"`
	// TenantPaused is true while Cluster API has paused the tenant whose data the cluster has. The tenant's own members are
	// neither stopped nor started then, and its API servers would not get the keys of older data.
	TenantPaused bool `json:"tenantPaused"`
	// NoVolumes is true if the members are known to have no PersistentVolumeClaim.
	NoVolumes bool `json:"noVolumes"`
	// CredentialsPending is true while the tenant controller has not consumed the restored credentials.
	CredentialsPending bool `json:"credentialsPending"`

	// SourceProblem is a missing EtcdBackup, Secret or volume.
	SourceProblem agentpod.Problem `json:"sourceProblem"`
	// SeedRefused is why admission would reject the seed pod, or another write that follows the lock. Without a
	// StatefulSet, it is why none would be created.
	SeedRefused agentpod.Problem `json:"seedRefused"`
	// ExpectedRevision is the least that the prepare pod must find, if it restores the latest revision.
	ExpectedRevision int64 `json:"expectedRevision"`
	// BackedUpRevision is the highest revision that an EtcdBackup of the cluster reports.
	BackedUpRevision int64 `json:"backedUpRevision"`
	Prepare          Task  `json:"prepare"`
	Seed             Task  `json:"seed"`

	KMSCheck  KMSCheck  `json:"kmsCheck"`
	Preflight Preflight `json:"preflight"`
}

// Workload is the members' StatefulSet.
type Workload struct {
	Exists bool `json:"exists"`
	// Stopped is true if its controller has seen that it has zero replicas.
	Stopped           bool `json:"stopped"`
	restorefit.Limits `json:",inline"`
}

// Member is the pod and the volume of one ordinal, and what its etcd reports.
type Member struct {
	Pod      agentpod.State `json:"pod"`
	NodeDown bool           `json:"nodeDown"`
	// Ready is the pod's condition. The kubelet's probe passes only if the member serves a linearizable read.
	Ready bool `json:"ready"`
	// Pinned is true if the volume is local to Node, on which the member runs or last ran, and that takes no new pods.
	Pinned bool   `json:"pinned"`
	Node   string `json:"node"`
	// HasClaim is false if the PersistentVolumeClaim is missing or being deleted.
	HasClaim bool `json:"hasClaim"`
	// Empty is true if etcd has refused to start, because the volume has no data.
	Empty bool `json:"empty"`
	// Damaged is true if etcd last exited because it cannot use its WAL or database.
	Damaged bool `json:"damaged"`
	// ClaimStuck is true if the claim was deleted minutes ago, and is still there.
	ClaimStuck bool `json:"claimStuck"`
	// RestoredBy is the UIDAnnotation of the claim.
	RestoredBy string `json:"restoredBy"`
	// LockedBy is the UID in the lock that is saved on the claim.
	LockedBy string `json:"lockedBy"`

	// Revision is zero if the member does not respond.
	Revision int64 `json:"revision"`
	Learner  bool  `json:"learner"`
	// RaftIndex, ClusterID, HasLeader and Corrupt are unknown for a member that has started without quorum: it serves
	// only its metrics.
	RaftIndex uint64 `json:"raftIndex"`
	ClusterID string `json:"clusterID"`
	HasLeader bool   `json:"hasLeader"`
	Corrupt   bool   `json:"corrupt"`
}

// Task is a pod of the restore, or the pod of spec.agent.
type Task struct {
	agentpod.State `json:",inline"`
	// Foreign is true if the pod belongs to another EtcdRestore.
	Foreign bool `json:"foreign"`
	// Stale is true for a seed pod without a result whose prepare pod is gone, for a check pod whose input has changed,
	// and for an unschedulable pod whose placement has changed.
	Stale bool `json:"stale"`
	// Refusal is why the agent has rejected its input.
	Refusal agentpod.Problem `json:"refusal"`
	// Result is nil until the agent has succeeded.
	Result *Result `json:"result"`
}

// Result is what an agent has restored.
type Result struct {
	Revision int64     `json:"revision"`
	Time     time.Time `json:"time"`
	Hash     string    `json:"hash"`

	// Of prepare only.
	OwnerID         string `json:"ownerID"`
	OwnerName       string `json:"ownerName"` // NAMESPACE/NAME
	LatestRevision  int64  `json:"latestRevision"`
	HasCredentials  bool   `json:"hasCredentials"`
	KMSSamples      string `json:"kmsSamples"`
	restorefit.Data `json:",inline"`

	// Of seed only.
	ClusterID   string `json:"clusterID"`
	NewRevision int64  `json:"newRevision"`
}

// Verb is the kind of an Action.
type Verb string

// Values of Verb.
const (
	// AddFinalizer also sets the UIDAnnotation.
	AddFinalizer    Verb = "AddFinalizer"
	RemoveFinalizer Verb = "RemoveFinalizer"

	CreatePrepare Verb = "CreatePrepare"
	DeletePrepare Verb = "DeletePrepare"
	CreateSeed    Verb = "CreateSeed"
	DeleteSeed    Verb = "DeleteSeed"

	CreatePreflight Verb = "CreatePreflight"
	DeletePreflight Verb = "DeletePreflight"

	CreateKMSCheck Verb = "CreateKMSCheck"
	DeleteKMSCheck Verb = "DeleteKMSCheck"
	// RecordKMSPlugins annotates the EtcdCluster with the plugins in the seed pod's result.
	RecordKMSPlugins Verb = "RecordKMSPlugins"
	// DeleteSecrets removes the Secrets that were made for the pods.
	DeleteSecrets Verb = "DeleteSecrets"

	// RestoreCredentials installs the backup's CAs and keys where they are missing.
	RestoreCredentials Verb = "RestoreCredentials"
	// RestoreTenantCredentials does that for the tenant that was migrated to the cluster.
	RestoreTenantCredentials Verb = "RestoreTenantCredentials"
	// GenerateCAs creates the missing CAs of a standalone cluster.
	GenerateCAs Verb = "GenerateCAs"

	// Lock takes the EtcdCluster's lock and sets its replicas to zero.
	Lock Verb = "Lock"
	// Unlock releases the lock and leaves the identity as it is.
	Unlock Verb = "Unlock"
	// HandOver writes Plan.Identity, sets the replicas so that the ordinal runs, and releases the lock, all at once.
	HandOver Verb = "HandOver"

	CreateClaim Verb = "CreateClaim"
	MarkClaim   Verb = "MarkClaim"
	DeleteClaim Verb = "DeleteClaim"
	// ForceDeletePod removes a member's pod without waiting for its node.
	ForceDeletePod Verb = "ForceDeletePod"
	// DeleteConfigMaps removes the bootstrap and join ConfigMaps.
	DeleteConfigMaps Verb = "DeleteConfigMaps"
)

// Action is one write.
type Action struct {
	Verb Verb
	// Ordinal is the member, for the verbs that concern one.
	Ordinal int32
}

// Plan is the output of Decide.
type Plan struct {
	Actions []Action
	// Status is the new status, except for its conditions.
	Status v1alpha1.EtcdRestoreStatus
	// Conditions is empty if the stored ones stay.
	Conditions []metav1.Condition
	// Identity is the argument of HandOver.
	Identity v1alpha1.EtcdIdentity
	// Recheck is zero if nothing is left to do.
	Recheck time.Duration
}

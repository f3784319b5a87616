package v1alpha1

import (
	"slices"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

// Phases of an EtcdMigration, in order.
const (
	// MigrationPreflight checks the request and both clusters. It changes neither.
	MigrationPreflight = "Preflight"
	// MigrationPreparing puts the clients behind the gateway, and connects the gateway to the target.
	MigrationPreparing = "Preparing"
	// MigrationCopying copies and verifies the data, and replays the source's changes.
	MigrationCopying = "Copying"
	// MigrationFencing pauses the clients and copies the last changes. Its end commits the cutover.
	MigrationFencing = "Fencing"
	// MigrationSwitching routes the clients to the target.
	MigrationSwitching = "Switching"
	// MigrationVerifying compares the objects that a tenant's API servers list with those that the source had.
	MigrationVerifying = "Verifying"
	// MigrationSoaking keeps the source for a rollback.
	MigrationSoaking = "Soaking"
	// MigrationCleaningUp deletes a moved resource from the source, and defragments it.
	MigrationCleaningUp = "CleaningUp"
	// MigrationSucceeded is final.
	MigrationSucceeded = "Succeeded"
	// MigrationFailed is final. The request was refused, and neither cluster has changed.
	MigrationFailed = "Failed"
)

// Phases of a rollback.
const (
	// MigrationAborting ends a migration before its cutover is committed.
	MigrationAborting = "Aborting"
	// MigrationRollbackCopying is Copying from the target to the source.
	MigrationRollbackCopying = "RollbackCopying"
	// MigrationRollbackFencing is Fencing from the target to the source.
	MigrationRollbackFencing = "RollbackFencing"
	// MigrationRollbackSwitching routes the clients to the source.
	MigrationRollbackSwitching = "RollbackSwitching"
	// MigrationRollbackVerifying is Verifying for the source.
	MigrationRollbackVerifying = "RollbackVerifying"
	// MigrationRolledBack is final.
	MigrationRolledBack = "RolledBack"
)

// Finished reports whether the migration is in a final phase.
func (m *EtcdMigration) Finished() bool {
	return slices.Contains([]string{MigrationSucceeded, MigrationFailed, MigrationRolledBack}, m.Status.Phase)
}

// EtcdMigrationStatus is the observed state of an EtcdMigration.
type EtcdMigrationStatus struct {
	// ObservedGeneration is the metadata.generation that this status describes.
	//
	// +optional
	ObservedGeneration int64 `json:"observedGeneration,omitempty"`
	// LastHandledReconcileAt is the last value of the reconcile.fluxcd.io/requestedAt annotation that the controller
	// has handled.
	//
	// +optional
	LastHandledReconcileAt string `json:"lastHandledReconcileAt,omitempty"`
	// Phase is Preflight, Preparing, Copying, Fencing, Switching, Verifying, Soaking, CleaningUp, Succeeded or Failed.
	// A rollback has Aborting, or else RollbackCopying, RollbackFencing, RollbackSwitching and RollbackVerifying, and
	// then RolledBack.
	//
	// +optional
	Phase string `json:"phase,omitempty"`
	// Gateway is the name of the EtcdCluster whose gateway pauses and routes the clients. It is empty if none does.
	//
	// +optional
	Gateway string `json:"gateway,omitempty"`
	// TargetClusterID is the target's etcd cluster ID when it was found empty.
	//
	// +optional
	TargetClusterID string `json:"targetClusterID,omitempty"`
	// Keys is the number of keys to move, as found in preflight.
	//
	// +optional
	Keys int64 `json:"keys,omitempty"`
	// SizeBytes is their size.
	//
	// +optional
	SizeBytes int64 `json:"sizeBytes,omitempty"`
	// Progress is the agent's last report while it copies.
	//
	// +optional
	Progress *EtcdMigrationProgress `json:"progress,omitempty"`
	// Fence is the current attempt to pause the clients.
	//
	// +optional
	Fence *EtcdMigrationFence `json:"fence,omitempty"`
	// Attempts counts the attempts to pause the clients for the cutover, or for the rollback once that has started.
	//
	// +optional
	Attempts int32 `json:"attempts,omitempty"`
	// LastAbandoned is the last attempt to pause the clients that was given up before the cutover was committed.
	//
	// +optional
	LastAbandoned *EtcdMigrationAbandonedFence `json:"lastAbandoned,omitempty"`
	// Cutover is set when the move of the clients is committed. The data is then in the target.
	//
	// +optional
	Cutover *EtcdMigrationCutover `json:"cutover,omitempty"`
	// RollbackCutover is set when a rollback is committed. The data is then in the source again.
	//
	// +optional
	RollbackCutover *EtcdMigrationCutover `json:"rollbackCutover,omitempty"`
	// StartTime is when the migration started.
	//
	// +optional
	StartTime *metav1.Time `json:"startTime,omitempty"`
	// PhaseStartTime is when the current phase started.
	//
	// +optional
	PhaseStartTime *metav1.Time `json:"phaseStartTime,omitempty"`
	// CompletionTime is when it reached a final phase.
	//
	// +optional
	CompletionTime *metav1.Time `json:"completionTime,omitempty"`
	// Conditions report the progress. Ready is true once the migration, or its rollback, is complete. Stalled is true
	// if it has failed, or if it waits for a user in another phase.
	//
	// +listType=map
	// +listMapKey=type
	// +optional
	Conditions []metav1.Condition `json:"conditions,omitempty"`
}

// EtcdMigrationProgress is the state of the copy.
type EtcdMigrationProgress struct {
	// Step is Connecting, Snapshotting, AwaitingSeed (the target has yet to start from the snapshot), Copying,
	// Verifying, Ready (for the cutover) or Sealed (the copy is final).
	Step string `json:"step"`
	// ProcessedBytes is what the current snapshot, copy or verification has read.
	//
	// +optional
	ProcessedBytes int64 `json:"processedBytes,omitempty"`
	// SourceRevision is the source's revision.
	//
	// +optional
	SourceRevision int64 `json:"sourceRevision,omitempty"`
	// SourceRevisionTime is when that revision was first seen.
	//
	// +optional
	SourceRevisionTime *metav1.Time `json:"sourceRevisionTime,omitempty"`
	// LagRevisions is the number of the source's revisions that are not replayed yet.
	//
	// +optional
	LagRevisions int64 `json:"lagRevisions,omitempty"`
	// Notice is why the target no longer has the source's exact revisions, so that clients will list again.
	//
	// +optional
	Notice string `json:"notice,omitempty"`
}

// EtcdMigrationFence is an attempt to pause the clients.
type EtcdMigrationFence struct {
	// ID is the fence's name in the gateway.
	ID string `json:"id"`
	// StartTime is when the attempt started.
	StartTime metav1.MicroTime `json:"startTime"`
	// Deadline is when the gateway lifts the fence by itself, unless it is committed.
	Deadline metav1.MicroTime `json:"deadline"`
	// Replicas are the gateway's pods. The attempt is given up if they change.
	//
	// +listType=atomic
	// +optional
	Replicas []string `json:"replicas,omitempty"`
}

// EtcdMigrationAbandonedFence is an attempt that has not moved any client.
type EtcdMigrationAbandonedFence struct {
	// Time is when it was given up.
	Time metav1.Time `json:"time"`
	// Message explains why it was given up.
	Message string `json:"message"`
}

// EtcdMigrationCutover records the move of the clients from one cluster to the other.
type EtcdMigrationCutover struct {
	// Time is when the move was committed.
	Time metav1.Time `json:"time"`
	// FromRevision is the last revision of the cluster that the clients have left.
	FromRevision int64 `json:"fromRevision"`
	// ToRevision is the revision at which the other cluster has the same content.
	ToRevision int64 `json:"toRevision"`
	// MinRevision is the lowest revision from which a watch may start. It is 0 if all watches resume.
	//
	// +optional
	MinRevision int64 `json:"minRevision,omitempty"`
	// Hash is the SHA-256 of the keys and values that both clusters had when they were compared in full.
	//
	// +optional
	Hash string `json:"hash,omitempty"`
	// Pause is the time from the start of the fence until all of the gateway's replicas had removed it.
	//
	// +optional
	Pause *metav1.Duration `json:"pause,omitempty"`
	// Objects is the result of the comparison of a tenant's objects.
	//
	// +optional
	Objects string `json:"objects,omitempty"`
}

// Package plan decides the next step of an EtcdMigration. It does no I/O.
//
// The caller runs Plan.Actions in order, and then stores Plan.Status with an optimistic lock. Every action may be
// repeated, and the caller may crash at any time. A fence, the gateway rule that pauses clients for the cutover, is
// stored in the status before it is raised, and so is its abandonment. Once the gateway has been told to switch, its
// replicas decide the outcome, and the status only records it.
package plan

import (
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/operators/internal/agentpod"
)

const (
	// Kind is the kind of the claims and owner references of a migration.
	Kind = "EtcdMigration"
	// Finalizer keeps an EtcdMigration until its fence is gone.
	Finalizer = "metapilot.io/etcdmigration"
)

// Reasons of the conditions. While a migration makes progress, the reason is its phase. Refusals of the agent keep the
// agent's reason.
const (
	BackupPendingReason       = "BackupPending"
	CanceledReason            = "Canceled"
	ClusterMovedReason        = "ClusterMoved"
	ClusterReadOnlyReason     = "ClusterReadOnly"
	ClusterUnavailableReason  = "ClusterUnavailable"
	DoesNotFitReason          = "DoesNotFit"
	DryRunSucceededReason     = "DryRunSucceeded"
	FenceAbandonedReason      = "FenceAbandoned"
	FenceLostReason           = "FenceLost"
	GatewayRequiredReason     = "GatewayRequired"
	GatewayUnavailableReason  = "GatewayUnavailable"
	InvalidRequestReason      = "InvalidRequest"
	MigratedReason            = "Migrated"
	ObjectsDifferReason       = "ObjectsDiffer"
	OperationInProgressReason = "OperationInProgress"
	RolledBackReason          = "RolledBack"
	SeedFailedReason          = "SeedFailed"
	SourceInUseReason         = "SourceInUse"
	UnsupportedResourceReason = "UnsupportedResource"
)

// Observed is the input of Decide. It must not come from a cache, and Now must be read after Gateway.
type Observed struct {
	Now            time.Time
	Migration      *v1alpha1.EtcdMigration
	Source, Target Cluster
	// Gateway is the gateway of the EtcdCluster that status.gateway names.
	Gateway Gateway
	// Tenant is the owner of that gateway, or nil.
	Tenant *v1alpha1.TenantCluster

	// SetupProblem is why no agent pod can be created.
	SetupProblem agentpod.Problem
	Pods         map[Role]Task
	// Agent is nil unless the pod of AgentRole has responded.
	Agent *Report
	// SealProblem is why the last SealAgent action has failed.
	SealProblem string
	// Restore is the EtcdRestore that seeds the target, or nil.
	Restore *v1alpha1.EtcdRestore
	Backups Backups
	// Objects is set if NeedsObjects is true.
	Objects Comparison
}

// Cluster is the source or the target.
type Cluster struct {
	// Object is nil if the EtcdCluster does not exist.
	Object *v1alpha1.EtcdCluster
	// Problem is why its members or its credentials cannot be found.
	Problem string
	// Claimed is true if the migration holds its claim. Otherwise Conflict may name an operation that excludes it.
	Claimed  bool
	Conflict string
	// RoutedFrom are the other EtcdClusters whose gateways route keys to this one. They are read only in preflight.
	RoutedFrom []v1alpha1.EtcdCluster
	// VolumeBytes is the size of the smallest volume, or 0 for an imported cluster.
	VolumeBytes int64
}

// Gateway is the stored routing, and what the replicas have responded to it.
type Gateway struct {
	// Cluster is nil if the gateway's EtcdCluster does not exist.
	Cluster *v1alpha1.EtcdCluster
	Exists  bool
	// Bypassed is true while an API server of the tenant may connect to etcd without the gateway.
	Bypassed bool
	// Home is the cluster to which the migration's keys are routed.
	Home string
	// HasBackend is true if the gateway connects to the cluster that the data moves to.
	HasBackend bool
	// HasOrigin is true if it connects to the cluster that the data has left only to let watches resume.
	HasOrigin bool
	// Fence is the migration's fence, of any attempt. Its ID is empty if there is none.
	Fence Fence
	// Replicas are sorted by name.
	Replicas []Replica
}

// Fence is the rule in the gateway's configuration that pauses the migration's clients until Deadline.
type Fence struct {
	ID                    string
	Deadline              time.Time
	PauseReads, Committed bool
	// Switch tells the replicas to replace the fence with its route, unless one of them has aborted it.
	Switch bool
	// FromRevision and MinRevision are those of the Seal. They are set with Committed.
	FromRevision, MinRevision int64
}

// Replica is a pod of the gateway that may serve.
type Replica struct {
	Name string
	// Problem is empty if the replica has applied the stored configuration.
	Problem string
	// Unreachable is why it cannot use the cluster that the data moves to.
	Unreachable                string
	Drained, Committed, Lifted bool
	// Switched and Aborted are the outcomes of a committed fence. All replicas come to the same one.
	Switched, Aborted bool
}

// Role is the job of an agent pod.
type Role string

// Values of Role.
const (
	PreflightRole Role = "preflight"
	MigrateRole   Role = "migrate"
	RollbackRole  Role = "rollback"
	CleanupRole   Role = "cleanup"
	DiscardRole   Role = "discard"
)

// Roles returns all values of Role.
func Roles() []Role {
	return []Role{PreflightRole, MigrateRole, RollbackRole, CleanupRole, DiscardRole}
}

// Task is an agent pod.
type Task struct {
	agentpod.State
	// Misplaced is true if it is unschedulable, and the placement has changed since it was created.
	Misplaced bool
	// Refusal is the verdict with which it has exited.
	Refusal agentpod.Problem
	// Result is nil until it has exited successfully.
	Result *Result
}

// Result is the outcome of a pod that runs once.
type Result struct{ Keys, SizeBytes, StoredBytes int64 }

// Steps of an agent that decisions depend on.
const (
	StepAwaitingSeed = "AwaitingSeed"
	StepReady        = "Ready"
	StepSealed       = "Sealed"
)

// Report is the state of a running agent.
type Report struct {
	Step string
	// Refusal is Transient if it may end without a user.
	Refusal                             agentpod.Problem
	Notice, Hash                        string
	SourceRevision, Lag, ProcessedBytes int64
	// Seal has an empty Fence unless the agent has stopped writing.
	Seal Seal
}

// Seal is the agent's report that it has stopped writing, and that both clusters are equal at these revisions.
type Seal struct {
	Fence                                 string
	FromRevision, ToRevision, MinRevision int64
}

// Backups is the state of the EtcdBackups and EtcdInspections that are copied from the source for the target.
type Backups struct {
	// Missing is true if one of the source's has no copy for the target, and the target has none of that kind.
	Missing bool
	// Pending is why a copied EtcdBackup is not ready.
	Pending agentpod.Problem
	// Copied is true if a copy exists.
	Copied bool
}

// Comparison is the result of comparing a tenant's objects. At most one field is set.
type Comparison struct{ Equal, Mismatch, Error string }

// Verb is the kind of an Action.
type Verb string

// Values of Verb.
const (
	AddFinalizer    Verb = "AddFinalizer"
	RemoveFinalizer Verb = "RemoveFinalizer"
	// Claim takes both clusters, unless another operation has one. Release gives them up.
	Claim   Verb = "Claim"
	Release Verb = "Release"

	CreatePod Verb = "CreatePod"
	DeletePod Verb = "DeletePod"
	// RenewSecret keeps the pods' credentials current.
	RenewSecret   Verb = "RenewSecret"
	DeleteSecrets Verb = "DeleteSecrets"
	CreateRestore Verb = "CreateRestore"
	DeleteRestore Verb = "DeleteRestore"
	CopyBackups   Verb = "CopyBackups"
	DeleteBackups Verb = "DeleteBackups"

	// EnableGateway sets spec.gateway of the gateway's EtcdCluster.
	EnableGateway Verb = "EnableGateway"
	AddBackend    Verb = "AddBackend"
	// RemoveBackend has no effect on a backend that has a route.
	RemoveBackend Verb = "RemoveBackend"
	// RemoveOrigin disconnects the gateway from the cluster that the data has left.
	RemoveOrigin Verb = "RemoveOrigin"
	// SetFence replaces the migration's fence with Action.Fence, or removes it if that has no ID.
	SetFence Verb = "SetFence"
	// SetRoute routes the keys to their new cluster and removes the fence, in one configuration.
	SetRoute Verb = "SetRoute"
	// SealAgent and UnsealAgent concern the fence with the ID of Action.Fence.
	SealAgent   Verb = "SealAgent"
	UnsealAgent Verb = "UnsealAgent"
)

// Action is one write.
type Action struct {
	Verb  Verb
	Role  Role
	Fence Fence
}

// Plan is the output of Decide.
type Plan struct {
	Actions []Action
	// Status is the new status, except for its conditions.
	Status v1alpha1.EtcdMigrationStatus
	// Conditions is empty if the stored ones stay.
	Conditions []metav1.Condition
	// Urgent is true while clients are paused. The caller then decides again at once, and needs to observe only the
	// gateway anew.
	Urgent bool
	// Recheck is zero if nothing is left to do.
	Recheck time.Duration
}

package v1alpha1

import (
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
)

// Phases of a NodeOperation. A dry run stays in Planned.
const (
	NodeOperationPlanning   = "Planning"
	NodeOperationPlanned    = "Planned"
	NodeOperationPreparing  = "Preparing"
	NodeOperationDraining   = "Draining"
	NodeOperationCancelling = "Cancelling"
	NodeOperationSucceeded  = "Succeeded"
	NodeOperationCancelled  = "Cancelled"
	NodeOperationFailed     = "Failed"
)

// NodeOperationStatus is the observed state of a NodeOperation.
type NodeOperationStatus struct {
	// ObservedGeneration is the metadata.generation that this status describes.
	//
	// +optional
	ObservedGeneration int64 `json:"observedGeneration,omitempty"`
	// LastHandledReconcileAt is the last value of the reconcile.fluxcd.io/requestedAt annotation that the controller
	// has handled.
	//
	// +optional
	LastHandledReconcileAt string `json:"lastHandledReconcileAt,omitempty"`
	// Phase is Planning, Planned, Preparing, Draining, Cancelling, Succeeded, Cancelled or Failed.
	//
	// +optional
	Phase string `json:"phase,omitempty"`
	// Nodes are the selected nodes, in the order of draining. They do not change after Planning.
	//
	// +listType=atomic
	// +optional
	Nodes []DrainedNode `json:"nodes,omitempty"`
	// DrainedNodes is the number of empty and of selected nodes, such as "1/3".
	//
	// +optional
	DrainedNodes string `json:"drainedNodes,omitempty"`
	// RemainingPods is the number of pods that have yet to leave.
	//
	// +optional
	RemainingPods int32 `json:"remainingPods"`
	// BlockedPods is the number of remaining pods that cannot be moved.
	//
	// +optional
	BlockedPods int32 `json:"blockedPods"`
	// Plan is the plan for the remaining pods.
	//
	// +optional
	Plan *DrainPlan `json:"plan,omitempty"`
	// Moves are the moves in progress. Each is stored here before it starts.
	//
	// +listType=atomic
	// +optional
	Moves []ActiveMove `json:"moves,omitempty"`
	// RecentMoves are the moves that started within the last minute, which count toward the limits.
	//
	// +listType=atomic
	// +optional
	RecentMoves []MoveStart `json:"recentMoves,omitempty"`
	// StartTime is when the operation left Planning.
	//
	// +optional
	StartTime *metav1.Time `json:"startTime,omitempty"`
	// CompletionTime is when the operation finished.
	//
	// +optional
	CompletionTime *metav1.Time `json:"completionTime,omitempty"`
	// Conditions report the progress. Ready is true once the nodes are empty, or a dry run has found nothing blocked.
	//
	// +listType=map
	// +listMapKey=type
	// +optional
	Conditions []metav1.Condition `json:"conditions,omitempty"`
}

// DrainedNode is a node of a NodeOperation.
type DrainedNode struct {
	// Name is the name of the node.
	Name string `json:"name"`
	// UID is its UID. A later node of the same name is left alone.
	UID types.UID `json:"uid"`
	// Zone is its zone.
	//
	// +optional
	Zone string `json:"zone,omitempty"`
	// RemainingPods is the number of pods that have yet to leave it.
	RemainingPods int32 `json:"remainingPods"`
}

// DrainPlan is what draining the selected nodes does.
type DrainPlan struct {
	// Freed is the allocatable capacity of the nodes, by resource.
	//
	// +optional
	Freed map[string]resource.Quantity `json:"freed,omitempty"`
	// Tenants is the number of tenants and standalone EtcdClusters with a pod to move.
	Tenants int32 `json:"tenants"`
	// Pods are the pods to move. A NodeOperation lists at most 200, blocked ones first.
	//
	// +listType=atomic
	// +optional
	Pods []PlannedMove `json:"pods,omitempty"`
	// OmittedPods is the number of further pods.
	//
	// +optional
	OmittedPods int32 `json:"omittedPods,omitempty"`
}

// MoveStrategy is how a pod leaves its node: Evict, Surge, MoveMember, ReplaceMember or GrowAndMove.
type MoveStrategy string

// Strategies of a move.
const (
	// EvictStrategy evicts the pod.
	EvictStrategy MoveStrategy = "Evict"
	// SurgeStrategy starts a second API server before it evicts the only one.
	SurgeStrategy MoveStrategy = "Surge"
	// MoveMemberStrategy moves etcd's leadership away, and evicts a member whose volume can follow it.
	MoveMemberStrategy MoveStrategy = "MoveMember"
	// ReplaceMemberStrategy does the same for a member on a local volume, and then replaces the member.
	ReplaceMemberStrategy MoveStrategy = "ReplaceMember"
	// GrowAndMoveStrategy grows a single member to three, replaces it, and shrinks the cluster again.
	GrowAndMoveStrategy MoveStrategy = "GrowAndMove"
)

// PlannedMove is the plan for one pod.
type PlannedMove struct {
	// Namespace is the namespace of the pod.
	Namespace string `json:"namespace"`
	// Name is its name.
	Name string `json:"name"`
	// Node is the node that it leaves.
	Node string `json:"node"`
	// Tenant is its TenantCluster or standalone EtcdCluster, as namespace/name.
	//
	// +optional
	Tenant string `json:"tenant,omitempty"`
	// Strategy is how it leaves.
	Strategy MoveStrategy `json:"strategy"`
	// Destination is a node on which its replacement fits. The scheduler may choose another.
	//
	// +optional
	Destination string `json:"destination,omitempty"`
	// Budget is the PodDisruptionBudget that covers the pod.
	//
	// +optional
	Budget string `json:"budget,omitempty"`
	// BudgetRepair is Create or Update if that budget is missing or wrong. It is repaired before any pod moves.
	//
	// +optional
	BudgetRepair string `json:"budgetRepair,omitempty"`
	// BlockedBy is the reason for which the pod cannot be moved.
	//
	// +optional
	BlockedBy string `json:"blockedBy,omitempty"`
	// Message explains what blocks the pod, or what it waits for.
	//
	// +optional
	Message string `json:"message,omitempty"`
}

// MoveStart is what the limits count of a move.
type MoveStart struct {
	// Time is when the move started.
	Time metav1.Time `json:"time"`
	// Zone is the zone that the pod leaves.
	//
	// +optional
	Zone string `json:"zone,omitempty"`
	// Tenant is the pod's TenantCluster or standalone EtcdCluster, as namespace/name.
	//
	// +optional
	Tenant string `json:"tenant,omitempty"`
}

// ActiveMove is a move in progress.
type ActiveMove struct {
	MoveStart `json:",inline"`

	// Namespace is the namespace of the pod.
	Namespace string `json:"namespace"`
	// Name is its name.
	Name string `json:"name"`
	// UID is its UID.
	UID types.UID `json:"uid"`
	// Node is the node that it leaves.
	Node string `json:"node"`
	// Strategy is how it leaves.
	Strategy MoveStrategy `json:"strategy"`
	// Component is the tenant's component that the pod belongs to.
	//
	// +optional
	Component string `json:"component,omitempty"`
	// ReadyPods is the number of the component's pods that have to be ready again for the move to end.
	//
	// +optional
	ReadyPods int32 `json:"readyPods,omitempty"`
	// EtcdCluster is the EtcdCluster of a member, as namespace/name.
	//
	// +optional
	EtcdCluster string `json:"etcdCluster,omitempty"`
	// MemberID is the ID of the member in hexadecimal.
	//
	// +optional
	MemberID string `json:"memberID,omitempty"`
	// Shrinking is true once a grown cluster returns to a single member.
	//
	// +optional
	Shrinking bool `json:"shrinking,omitempty"`
	// Message is what the move waits for.
	//
	// +optional
	Message string `json:"message,omitempty"`
}

// Reasons for which a NodeOperation is Stalled. Those from NoCapacityReason on also tell what blocks a pod.
const (
	// NoNodesSelectedReason means that no node meets the criteria, or that a named node does not exist.
	NoNodesSelectedReason = "NoNodesSelected"
	// AllNodesSelectedReason means that the selection leaves no node.
	AllNodesSelectedReason = "AllNodesSelected"
	// InvalidNodeSelectorReason means that the label selector cannot be parsed.
	InvalidNodeSelectorReason = "InvalidNodeSelector"
	// NodeInUseReason means that another NodeOperation is draining a selected node. The operation only waits.
	NodeInUseReason = "NodeInUse"
	// MoveTimedOutReason means that a move has taken longer than spec.moveTimeout.
	MoveTimedOutReason = "MoveTimedOut"
	// NoCapacityReason means that a pod fits on no remaining node.
	NoCapacityReason = "NoCapacity"
	// MultipleBudgetsReason means that two PodDisruptionBudgets cover a pod, which the API server then refuses to evict.
	MultipleBudgetsReason = "MultiplePodDisruptionBudgets"
	// BudgetForbidsEvictionReason means that a PodDisruptionBudget allows no eviction although all its pods are healthy.
	BudgetForbidsEvictionReason = "PodDisruptionBudgetForbidsEviction"
	// LocalDataReason means that data would be left behind or lost.
	LocalDataReason = "LocalData"
	// UnmanagedPodReason means that no controller would recreate a pod.
	UnmanagedPodReason = "UnmanagedPod"
	// DoNotDisruptReason means that an annotation of cluster-autoscaler or Karpenter forbids evicting a pod.
	DoNotDisruptReason = "DoNotDisrupt"
	// ToleratesCordonReason means that a tenant's pod could be scheduled to the cordoned node again.
	ToleratesCordonReason = "ToleratesCordon"
	// EtcdUnavailableReason means that an etcd cluster is in no state to give up a member.
	EtcdUnavailableReason = "EtcdUnavailable"
)

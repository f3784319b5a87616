package v1alpha1

import metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

// Condition types of a NodeGroup, besides Ready, Reconciling and Stalled.
const (
	// NodesSelectedCondition is true if the selector matches at least one node, and none of another group.
	NodesSelectedCondition = "NodesSelected"
	// NodesHealthyCondition is true if no node of the group has failed and the breaker is closed.
	NodesHealthyCondition = "NodesHealthy"
	// CapacityAvailableCondition is true if the group needs no further node.
	CapacityAvailableCondition = "CapacityAvailable"
)

// NodeGroupStatus is the observed state of a NodeGroup.
type NodeGroupStatus struct {
	// ObservedGeneration is the metadata.generation that this status describes.
	//
	// +optional
	ObservedGeneration int64 `json:"observedGeneration,omitempty"`
	// LastHandledReconcileAt is the last value of the reconcile.fluxcd.io/requestedAt annotation that the controller
	// has handled.
	//
	// +optional
	LastHandledReconcileAt string `json:"lastHandledReconcileAt,omitempty"`
	// Nodes is the number of selected nodes.
	//
	// +optional
	Nodes int32 `json:"nodes"`
	// Unhealthy is the number of nodes that are not Ready, without those that are still starting.
	//
	// +optional
	Unhealthy int32 `json:"unhealthy"`
	// Outdated is the number of nodes whose Machine differs from the MachineDeployment.
	//
	// +optional
	Outdated int32 `json:"outdated"`
	// Needed is the number of nodes that the group lacks, whether or not they have been requested.
	//
	// +optional
	Needed int32 `json:"needed"`
	// Removable is the number of nodes that could be removed together.
	//
	// +optional
	Removable int32 `json:"removable"`
	// RemovableNodes lists the first 50 of them, in the order of removal.
	//
	// +listType=atomic
	// +optional
	RemovableNodes []RemovableNode `json:"removableNodes,omitempty"`
	// NodeUsage is how full the nodes are, and what limits them.
	//
	// +optional
	NodeUsage *NodeUsage `json:"nodeUsage,omitempty"`
	// Packing is what has been measured for spec.packing.
	//
	// +optional
	Packing *NodeGroupPackingStatus `json:"packing,omitempty"`
	// Demand describes the first 10 pods that the needed nodes are for.
	//
	// +listType=atomic
	// +optional
	Demand []string `json:"demand,omitempty"`
	// WaitingSince is when the group began to wait for the provider's next node.
	//
	// +optional
	WaitingSince *metav1.Time `json:"waitingSince,omitempty"`
	// BreakerClosesAt is when drains resume, after enough nodes have recovered.
	//
	// +optional
	BreakerClosesAt *metav1.Time `json:"breakerClosesAt,omitempty"`
	// Backoffs lists the operations that are not repeated for a while.
	//
	// +listType=atomic
	// +optional
	Backoffs []NodeGroupBackoff `json:"backoffs,omitempty"`
	// Rollout is the state of the labels and taints.
	//
	// +optional
	Rollout NodeGroupRolloutStatus `json:"rollout,omitzero"`
	// Conditions are Ready, Reconciling, Stalled, NodesSelected, NodesHealthy and CapacityAvailable.
	//
	// +listType=map
	// +listMapKey=type
	// +optional
	Conditions []metav1.Condition `json:"conditions,omitempty"`
}

// RemovableNode is a node whose pods fit on the remaining nodes.
type RemovableNode struct {
	// Name is the name of the node.
	Name string `json:"name"`
	// Since is when it became removable.
	Since metav1.Time `json:"since"`
}

// NodeGroupBackoff delays the repetition of an operation on a node.
type NodeGroupBackoff struct {
	// Node is the name of the node.
	Node string `json:"node"`
	// Component is the tenant component that was moved off the node, as namespace/name. If unset, a drain has failed.
	//
	// +optional
	Component string `json:"component,omitempty"`
	// Message describes the failure.
	//
	// +optional
	Message string `json:"message,omitempty"`
	// Until is when the backoff ends.
	Until metav1.Time `json:"until"`
}

// NodeGroupRolloutStatus is the state of a group's labels and taints.
type NodeGroupRolloutStatus struct {
	// Revision identifies the selector, labels and taints of the spec.
	//
	// +optional
	Revision string `json:"revision,omitempty"`
	// Updated is the number of nodes that have the labels and taints of the spec.
	//
	// +optional
	Updated int32 `json:"updated,omitempty"`
	// Failure is why the revision was reverted. A change of the spec or a reconcile request starts another attempt.
	//
	// +optional
	Failure string `json:"failure,omitempty"`
	// Stable is the last revision that reached all nodes. A revert returns to it.
	//
	// +optional
	Stable *NodeGroupRevision `json:"stable,omitempty"`
}

// NodeGroupRevision is a version of a group's labels and taints.
type NodeGroupRevision struct {
	// Selector is the selector that the group had.
	Selector metav1.LabelSelector `json:"selector"`

	NodeGroupMetadata `json:",inline"`
}

// ReportNodeGroup is a NodeGroup in a FleetReport.
type ReportNodeGroup struct {
	// Name is the name of the NodeGroup.
	Name string `json:"name"`
	// NodeSize is the allocatable capacity of a node, according to the group's template.
	//
	// +optional
	NodeSize Quantities `json:"nodeSize,omitzero"`
	// Packed is true if packing is in mode Auto.
	//
	// +optional
	Packed bool `json:"packed,omitempty"`
	// Nodes is the number of its nodes.
	Nodes int32 `json:"nodes"`
	// Needed is the number of nodes that it lacks.
	Needed int32 `json:"needed"`
	// Removable is the number of nodes that could be removed.
	Removable int32 `json:"removable"`
	// Freed is the capacity of the removable nodes, according to the group's template.
	//
	// +optional
	Freed Quantities `json:"freed,omitzero"`
	// MonthlyCost is the price of all its nodes; 0 if the group has no price.
	//
	// +optional
	MonthlyCost int64 `json:"monthlyCost,omitempty"`
	// MonthlySaving is the price of the removable nodes.
	//
	// +optional
	MonthlySaving int64 `json:"monthlySaving,omitempty"`
	// PackingFrees is about how many of its nodes packing would free, or has yet to. It includes the removable ones.
	//
	// +optional
	PackingFrees int32 `json:"packingFrees,omitempty"`
	// PackingMonthlySaving is the price of those nodes.
	//
	// +optional
	PackingMonthlySaving int64 `json:"packingMonthlySaving,omitempty"`
	// NodeUsage is how full the nodes are, and what limits them.
	//
	// +optional
	NodeUsage *NodeUsage `json:"nodeUsage,omitempty"`
	// State is the reason and message of its Ready condition.
	State string `json:"state"`
}

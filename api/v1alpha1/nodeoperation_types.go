package v1alpha1

import (
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

// NodeOperation drains nodes of the meta cluster without interrupting tenants. It runs once, and only in the namespace
// of Metapilot's controllers, because nodes belong to no fleet. The nodes stay cordoned when it has succeeded.
//
// +kubebuilder:object:root=true
// +kubebuilder:subresource:status
// +kubebuilder:resource:shortName=nodeop,categories=metapilot
// +kubebuilder:metadata:annotations="helm.sh/resource-policy=keep"
// +kubebuilder:metadata:annotations="argocd.argoproj.io/sync-options=Prune=false,Delete=false"
// +kubebuilder:printcolumn:name="Phase",type=string,JSONPath=`.status.phase`
// +kubebuilder:printcolumn:name="Drained",type=string,JSONPath=`.status.drainedNodes`
// +kubebuilder:printcolumn:name="Remaining",type=integer,JSONPath=`.status.remainingPods`
// +kubebuilder:printcolumn:name="Blocked",type=integer,JSONPath=`.status.blockedPods`
// +kubebuilder:printcolumn:name="Reason",type=string,JSONPath=`.status.conditions[?(@.type=="Ready")].reason`
// +kubebuilder:printcolumn:name="Age",type=date,JSONPath=`.metadata.creationTimestamp`
// +kubebuilder:printcolumn:name="Message",type=string,JSONPath=`.status.conditions[?(@.type=="Ready")].message`,priority=1
type NodeOperation struct {
	metav1.TypeMeta   `json:",inline"`
	metav1.ObjectMeta `json:"metadata,omitempty"`

	// Spec is the desired state.
	//
	// +kubebuilder:validation:Required
	Spec NodeOperationSpec `json:"spec"`
	// Status is the observed state.
	Status NodeOperationStatus `json:"status,omitempty"`
}

// NodeOperationList is a list of NodeOperations.
//
// +kubebuilder:object:root=true
type NodeOperationList struct {
	metav1.TypeMeta `json:",inline"`
	metav1.ListMeta `json:"metadata,omitempty"`
	Items           []NodeOperation `json:"items"`
}

// GetConditions returns the status conditions.
func (o *NodeOperation) GetConditions() []metav1.Condition { return o.Status.Conditions }

// SetConditions replaces the status conditions.
func (o *NodeOperation) SetConditions(conditions []metav1.Condition) {
	o.Status.Conditions = conditions
}

// Finished reports whether the operation has succeeded, has failed or was cancelled.
func (o *NodeOperation) Finished() bool {
	phase := o.Status.Phase
	return phase == NodeOperationSucceeded || phase == NodeOperationFailed || phase == NodeOperationCancelled
}

// NodeOperationSpec is the desired state of a NodeOperation.
//
// +kubebuilder:validation:XValidation:rule="!has(self.dryRun) || !self.dryRun || (has(oldSelf.dryRun) && oldSelf.dryRun)",message="dryRun cannot be turned on later; set paused or cancel"
// +kubebuilder:validation:XValidation:rule="!has(oldSelf.cancel) || !oldSelf.cancel || (has(self.cancel) && self.cancel)",message="cancel cannot be undone; create a new NodeOperation"
// +kubebuilder:validation:XValidation:rule="has(self.pods) == has(oldSelf.pods) && (!has(self.pods) || self.pods == oldSelf.pods)",message="pods is immutable; create a new NodeOperation"
type NodeOperationSpec struct {
	// Nodes selects the nodes to drain. Immutable.
	//
	// +kubebuilder:validation:XValidation:rule="self == oldSelf",message="nodes is immutable; create a new NodeOperation"
	Nodes NodeSelection `json:"nodes"`
	// Pods limits the operation to these pods. The nodes are then uncordoned at the end. Immutable.
	//
	// +kubebuilder:validation:MaxItems=100
	// +listType=atomic
	// +optional
	Pods []PodReference `json:"pods,omitempty"`
	// Mode is Drain or Follow. Defaults to Drain. Immutable.
	//
	// +kubebuilder:default=Drain
	// +kubebuilder:validation:XValidation:rule="self == oldSelf",message="mode is immutable"
	// +optional
	Mode NodeOperationMode `json:"mode,omitempty"`
	// DryRun stops at the plan. Turning it off drains the nodes of that plan.
	//
	// +optional
	DryRun bool `json:"dryRun,omitempty"`
	// Paused starts no further move. Those in progress finish, and the nodes stay cordoned.
	//
	// +optional
	Paused bool `json:"paused,omitempty"`
	// Cancel ends an unfinished operation, and uncordons the nodes that it has cordoned. Deleting it does the same.
	//
	// +optional
	Cancel bool `json:"cancel,omitempty"`
	// Limits pace the moves.
	//
	// +optional
	Limits MoveLimits `json:"limits,omitzero"`
	// MoveTimeout is how long one move may take before the operation is Stalled. The move goes on. Defaults to 15m.
	//
	// +kubebuilder:validation:XValidation:rule="duration(self) >= duration('10s')",message="must be a duration of at least 10s, such as 15m"
	// +optional
	MoveTimeout *metav1.Duration `json:"moveTimeout,omitempty"`
	// EvictUnmanagedPods permits evicting pods that no controller recreates.
	//
	// +optional
	EvictUnmanagedPods bool `json:"evictUnmanagedPods,omitempty"`
	// DeleteEmptyDirData permits evicting pods with an emptyDir volume on disk. Metapilot's own pods need no permission.
	//
	// +optional
	DeleteEmptyDirData bool `json:"deleteEmptyDirData,omitempty"`
}

// PodReference names a pod.
type PodReference struct {
	// Namespace is the namespace of the pod.
	//
	// +kubebuilder:validation:MaxLength=63
	Namespace string `json:"namespace"`
	// Name is its name.
	//
	// +kubebuilder:validation:MaxLength=253
	Name string `json:"name"`
}

// NodeOperationMode is Drain or Follow. Drain cordons the nodes and moves all pods, and starts only if none is blocked.
// Follow is for nodes that another tool is emptying: it cordons nothing, and moves those pods of tenants and
// EtcdClusters that are not blocked.
//
// +kubebuilder:validation:Enum=Drain;Follow
type NodeOperationMode string

// Modes of a NodeOperation.
const (
	NodeOperationDrain  NodeOperationMode = "Drain"
	NodeOperationFollow NodeOperationMode = "Follow"
)

// NodeSelection selects the nodes that meet all of its criteria.
type NodeSelection struct {
	// Names are names of nodes.
	//
	// +kubebuilder:validation:MaxItems=1000
	// +kubebuilder:validation:items:MaxLength=253
	// +listType=set
	// +optional
	Names []string `json:"names,omitempty"`
	// Selector selects nodes by their labels.
	//
	// +optional
	Selector *metav1.LabelSelector `json:"selector,omitempty"`
	// Empty selects nodes without pods to move. DaemonSet pods, static pods and pods of negative priority do not count.
	//
	// +optional
	Empty bool `json:"empty,omitempty"`
	// UtilizationBelowPercent selects nodes whose CPU and memory requests are both below this share of the allocatable.
	//
	// +kubebuilder:validation:Minimum=1
	// +kubebuilder:validation:Maximum=100
	// +optional
	UtilizationBelowPercent int32 `json:"utilizationBelowPercent,omitempty"`
	// OlderThan selects nodes that were created at least this long ago.
	//
	// +kubebuilder:validation:XValidation:rule="duration(self) > duration('0s')",message="must be a positive duration, such as 720h"
	// +optional
	OlderThan *metav1.Duration `json:"olderThan,omitempty"`
	// Count takes at most this many of the nodes, in the order of orderBy, and skips those that cannot be drained.
	//
	// +kubebuilder:validation:Minimum=1
	// +kubebuilder:validation:Maximum=1000
	// +optional
	Count int32 `json:"count,omitempty"`
	// OrderBy is the order in which nodes are taken and drained. Defaults to LeastTenantImpact.
	//
	// +optional
	OrderBy NodeOrder `json:"orderBy,omitempty"`
}

// NodeOrder is LeastTenantImpact, LeastUtilized, Oldest or Name.
//
// +kubebuilder:validation:Enum=LeastTenantImpact;LeastUtilized;Oldest;Name
type NodeOrder string

// Orders of nodes.
const (
	LeastTenantImpactOrder NodeOrder = "LeastTenantImpact"
	LeastUtilizedOrder     NodeOrder = "LeastUtilized"
	OldestOrder            NodeOrder = "Oldest"
	NameOrder              NodeOrder = "Name"
)

// MoveLimits bound the moves that an operation starts. The moves of all NodeOperations count toward them.
type MoveLimits struct {
	// Fleet applies to the whole meta cluster. Defaults to 20 at a time and 300 per minute.
	//
	// +optional
	Fleet MoveLimit `json:"fleet,omitzero"`
	// Zone applies to the nodes of each zone. Defaults to 10 at a time and 150 per minute.
	//
	// +optional
	Zone MoveLimit `json:"zone,omitzero"`
	// Tenant applies to each tenant and each standalone EtcdCluster. Defaults to 1 at a time and 6 per minute.
	//
	// +optional
	Tenant MoveLimit `json:"tenant,omitzero"`
}

// MoveLimit bounds the moves of one scope.
type MoveLimit struct {
	// Concurrent is the number of moves that may be in progress.
	//
	// +kubebuilder:validation:Minimum=1
	// +kubebuilder:validation:Maximum=500
	// +optional
	Concurrent int32 `json:"concurrent,omitempty"`
	// PerMinute is the number of moves that may start within any minute.
	//
	// +kubebuilder:validation:Minimum=1
	// +kubebuilder:validation:Maximum=3000
	// +optional
	PerMinute int32 `json:"perMinute,omitempty"`
}

package v1alpha1

import (
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

const (
	// NodeGroupLabel is on the NodeOperations and placeholder pods of a NodeGroup. Its value is the group's name.
	NodeGroupLabel = "metapilot.io/node-group"
	// PlaceholderLabel marks the pods that stand for demand. They do no work, and any other pod may preempt them.
	PlaceholderLabel = "metapilot.io/placeholder"
)

// NodeGroup manages a set of similar nodes of the meta cluster: their labels and taints, their number, and their
// replacement. Machines come from Cluster API or a node autoscaler, and nodes are emptied by NodeOperations.
//
// +kubebuilder:object:root=true
// +kubebuilder:subresource:status
// +kubebuilder:resource:categories=metapilot
// +kubebuilder:metadata:annotations="helm.sh/resource-policy=keep"
// +kubebuilder:metadata:annotations="argocd.argoproj.io/sync-options=Prune=false,Delete=false"
// +kubebuilder:validation:XValidation:rule="self.metadata.name.size() <= 40",message="the name must have at most 40 characters"
// +kubebuilder:printcolumn:name="Nodes",type=integer,JSONPath=`.status.nodes`
// +kubebuilder:printcolumn:name="Unhealthy",type=integer,JSONPath=`.status.unhealthy`
// +kubebuilder:printcolumn:name="Needed",type=integer,JSONPath=`.status.needed`
// +kubebuilder:printcolumn:name="Removable",type=integer,JSONPath=`.status.removable`
// +kubebuilder:printcolumn:name="Ready",type=string,JSONPath=`.status.conditions[?(@.type=="Ready")].status`
// +kubebuilder:printcolumn:name="Reason",type=string,JSONPath=`.status.conditions[?(@.type=="Ready")].reason`
// +kubebuilder:printcolumn:name="Age",type=date,JSONPath=`.metadata.creationTimestamp`
// +kubebuilder:printcolumn:name="Message",type=string,JSONPath=`.status.conditions[?(@.type=="Ready")].message`,priority=1
type NodeGroup struct {
	metav1.TypeMeta   `json:",inline"`
	metav1.ObjectMeta `json:"metadata,omitempty"`

	// Spec is the desired state.
	//
	// +kubebuilder:validation:Required
	Spec NodeGroupSpec `json:"spec"`
	// Status is the observed state.
	Status NodeGroupStatus `json:"status,omitempty"`
}

// NodeGroupList is a list of NodeGroups.
//
// +kubebuilder:object:root=true
type NodeGroupList struct {
	metav1.TypeMeta `json:",inline"`
	metav1.ListMeta `json:"metadata,omitempty"`
	Items           []NodeGroup `json:"items"`
}

// GetConditions returns the status conditions.
func (g *NodeGroup) GetConditions() []metav1.Condition { return g.Status.Conditions }

// SetConditions replaces the status conditions.
func (g *NodeGroup) SetConditions(conditions []metav1.Condition) { g.Status.Conditions = conditions }

// NodeGroupSpec is the desired state of a NodeGroup.
//
// +kubebuilder:validation:XValidation:rule="self.?minNodes.orValue(0) <= self.?maxNodes.orValue(0)",message="minNodes must not exceed maxNodes"
// +kubebuilder:validation:XValidation:rule="self.?catchAll.orValue(false) || has(self.selector) && has(self.template) && has(self.maxNodes)",message="selector, template and maxNodes are required unless catchAll is set"
// +kubebuilder:validation:XValidation:rule="!self.?catchAll.orValue(false) || !(has(self.template) || has(self.maxNodes) || has(self.headroom) || self.?provider.machineDeployment.hasValue())",message="catchAll cannot be combined with template, maxNodes, headroom or provider.machineDeployment"
type NodeGroupSpec struct {
	// CatchAll selects the nodes that run control planes and are in no other group, whatever their size. Such a group
	// moves single pods, but labels and drains no node. Its packing is the default for groups that have none, and its
	// placeholders also serve packed groups without a provider.
	//
	// +optional
	CatchAll bool `json:"catchAll,omitempty"`
	// Selector selects the nodes, by labels that they have when they join. No node may be in two groups. It must not be
	// empty unless catchAll is set.
	//
	// +optional
	Selector metav1.LabelSelector `json:"selector"`
	// Template describes a node of the group. Required unless catchAll is set.
	//
	// +optional
	Template NodeGroupTemplate `json:"template,omitzero"`
	// MinNodes is the smallest number of nodes. Defaults to 0.
	//
	// +kubebuilder:validation:Minimum=0
	// +optional
	MinNodes int32 `json:"minNodes,omitempty"`
	// MaxNodes is the number of nodes beyond which none is requested. Required unless catchAll is set.
	//
	// +kubebuilder:validation:Minimum=1
	// +kubebuilder:validation:Maximum=5000
	// +optional
	MaxNodes int32 `json:"maxNodes,omitempty"`
	// MonthlyNodePrice is what one node costs in a month, in whole units of a currency that all groups share.
	// +kubebuilder:validation:Minimum=0
	// +optional
	MonthlyNodePrice int32 `json:"monthlyNodePrice,omitempty"`
	// Headroom is capacity that is kept free.
	//
	// +optional
	Headroom *NodeGroupHeadroom `json:"headroom,omitempty"`
	// Packing lowers the CPU requests on the group's nodes to each pod's mean usage plus headroom for its variation,
	// and moves pods off hot nodes. Defaults to that of the catch-all group, if there is one.
	//
	// +optional
	Packing *NodeGroupPacking `json:"packing,omitempty"`
	// Provider adds and removes machines. If unset, the group only reports the nodes that it needs or could free.
	//
	// +optional
	Provider *NodeGroupProvider `json:"provider,omitempty"`
	// Rollout paces changes of the template's labels and taints.
	//
	// +kubebuilder:default={}
	// +optional
	Rollout NodeGroupRollout `json:"rollout,omitzero"`
	// ScaleOut adds nodes for unschedulable control-plane pods, blocked scale-ups, headroom and minNodes.
	//
	// +kubebuilder:default={}
	// +optional
	ScaleOut NodeGroupScaleOut `json:"scaleOut,omitzero"`
	// ScaleIn removes nodes whose pods fit on the others.
	//
	// +kubebuilder:default={}
	// +optional
	ScaleIn NodeGroupScaleIn `json:"scaleIn,omitzero"`
	// Upgrade replaces the outdated Machines of a MachineDeployment with the rollout strategy OnDelete.
	//
	// +kubebuilder:default={}
	// +optional
	Upgrade NodeGroupUpgrade `json:"upgrade,omitzero"`
	// Repair replaces nodes that are not Ready.
	//
	// +kubebuilder:default={}
	// +optional
	Repair NodeGroupRepair `json:"repair,omitzero"`
	// Paused stops all changes, and cancels the group's NodeOperations. Its nodes are no longer packed.
	//
	// +optional
	Paused bool `json:"paused,omitempty"`
}

// NodeGroupTemplate describes a node. Its resources must match the machines that the provider creates.
//
// +kubebuilder:validation:XValidation:rule="quantity(string(self.cpu)).isGreaterThan(quantity('0')) && quantity(string(self.memory)).isGreaterThan(quantity('0'))",message="cpu and memory must be positive"
type NodeGroupTemplate struct {
	// CPU is the allocatable CPU of a node.
	CPU resource.Quantity `json:"cpu"`
	// Memory is the allocatable memory of a node.
	Memory resource.Quantity `json:"memory"`
	// GPU describes a node's GPUs.
	//
	// +optional
	GPU *NodeGroupGPU `json:"gpu,omitempty"`
	// Architecture is amd64 or arm64. Defaults to amd64.
	//
	// +kubebuilder:validation:Enum=amd64;arm64
	// +kubebuilder:default=amd64
	// +optional
	Architecture string `json:"architecture,omitempty"`

	NodeGroupMetadata `json:",inline"`
}

// NodeGroupGPU describes the GPUs of a node.
type NodeGroupGPU struct {
	// Resource is the name of the extended resource. Defaults to nvidia.com/gpu.
	//
	// +kubebuilder:default="nvidia.com/gpu"
	// +kubebuilder:validation:MaxLength=253
	// +kubebuilder:validation:Pattern=`^[a-z0-9.-]+/[A-Za-z0-9._-]+$`
	// +optional
	Resource string `json:"resource,omitempty"`
	// Count is the number of GPUs.
	//
	// +kubebuilder:validation:Minimum=1
	Count int32 `json:"count"`
}

// NodeGroupMetadata is what a NodeGroup sets on its nodes.
type NodeGroupMetadata struct {
	// Labels are set on every node. Other labels are left alone.
	//
	// +kubebuilder:validation:MaxProperties=32
	// +optional
	Labels map[string]string `json:"labels,omitempty"`
	// Taints are set on every node. Other taints are left alone.
	//
	// +kubebuilder:validation:MaxItems=16
	// +listType=map
	// +listMapKey=key
	// +listMapKey=effect
	// +optional
	Taints []NodeGroupTaint `json:"taints,omitempty"`
}

// NodeGroupTaint is a taint that evicts no pod.
type NodeGroupTaint struct {
	// Key is the key of the taint.
	//
	// +kubebuilder:validation:MaxLength=317
	Key string `json:"key"`
	// Value is the value of the taint.
	//
	// +kubebuilder:validation:MaxLength=63
	// +optional
	Value string `json:"value,omitempty"`
	// Effect is NoSchedule or PreferNoSchedule. NoExecute would evict pods regardless of disruption budgets and quorum.
	//
	// +kubebuilder:validation:Enum=NoSchedule;PreferNoSchedule
	Effect string `json:"effect"`
}

// NodeGroupHeadroom is free capacity, as a number of pods that must still fit on the group's nodes.
//
// +kubebuilder:validation:XValidation:rule="has(self.cpu) || has(self.memory) || has(self.gpus)",message="set cpu, memory or gpus"
type NodeGroupHeadroom struct {
	// Pods is the number of pods. Defaults to 1.
	//
	// +kubebuilder:default=1
	// +kubebuilder:validation:Minimum=1
	// +kubebuilder:validation:Maximum=100
	// +optional
	Pods int32 `json:"pods,omitempty"`
	// CPU is the request of each.
	//
	// +optional
	CPU *resource.Quantity `json:"cpu,omitempty"`
	// Memory is the request of each.
	//
	// +optional
	Memory *resource.Quantity `json:"memory,omitempty"`
	// GPUs is the number of the template's GPUs that each requests.
	//
	// +kubebuilder:validation:Minimum=1
	// +optional
	GPUs int32 `json:"gpus,omitempty"`
}

// NodeGroupProvider is the source of machines.
//
// +kubebuilder:validation:XValidation:rule="has(self.machineDeployment) != has(self.placeholders)",message="set exactly one of machineDeployment and placeholders"
type NodeGroupProvider struct {
	// MachineDeployment is a Cluster API MachineDeployment in the meta cluster, whose replicas the group controls.
	//
	// +optional
	MachineDeployment *MachineDeploymentReference `json:"machineDeployment,omitempty"`
	// Placeholders publishes demand as pods of low priority, for which cluster-autoscaler or Karpenter add nodes.
	//
	// +optional
	Placeholders *NodeGroupPlaceholders `json:"placeholders,omitempty"`
}

// MachineDeploymentReference names a MachineDeployment.
type MachineDeploymentReference struct {
	// Name is its name.
	//
	// +kubebuilder:validation:MaxLength=63
	// +kubebuilder:validation:Pattern=`^[a-z0-9]([a-z0-9.-]*[a-z0-9])?$`
	Name string `json:"name"`
	// Namespace is its namespace. Defaults to that of the NodeGroup.
	//
	// +kubebuilder:validation:MaxLength=63
	// +kubebuilder:validation:Pattern=`^[a-z0-9]([a-z0-9-]*[a-z0-9])?$`
	// +optional
	Namespace string `json:"namespace,omitempty"`
}

// NodeGroupPlaceholders configures placeholder pods.
type NodeGroupPlaceholders struct {
	// Image is their image, which must run until it is stopped. Defaults to registry.k8s.io/pause:3.10.
	//
	// +kubebuilder:default="registry.k8s.io/pause:3.10"
	// +kubebuilder:validation:MinLength=1
	// +kubebuilder:validation:MaxLength=512
	// +optional
	Image string `json:"image,omitempty"`
}

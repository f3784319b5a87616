package v1alpha1

import metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

// SystemNamespace is the namespace in which Metapilot runs. ScalingPolicies in it apply to all namespaces.
const SystemNamespace = "metapilot-system"

// ScalingPolicy provides scaling defaults for many ClusterScalers: the whole fleet, one namespace, or those matching a
// label selector. A ClusterScaler's own settings take precedence, except over pauses and freezes.
//
// +kubebuilder:object:root=true
// +kubebuilder:subresource:status
// +kubebuilder:resource:shortName=spol,categories=metapilot
// +kubebuilder:metadata:annotations="helm.sh/resource-policy=keep"
// +kubebuilder:metadata:annotations="argocd.argoproj.io/sync-options=Prune=false,Delete=false"
// +kubebuilder:printcolumn:name="Priority",type=integer,JSONPath=`.spec.priority`
// +kubebuilder:printcolumn:name="Up",type=string,JSONPath=`.spec.mode.up`
// +kubebuilder:printcolumn:name="Down",type=string,JSONPath=`.spec.mode.down`
// +kubebuilder:printcolumn:name="Scalers",type=integer,JSONPath=`.status.clusterScalers`
// +kubebuilder:printcolumn:name="Ready",type=string,JSONPath=`.status.conditions[?(@.type=="Ready")].status`
// +kubebuilder:printcolumn:name="Age",type=date,JSONPath=`.metadata.creationTimestamp`
// +kubebuilder:printcolumn:name="Reason",type=string,JSONPath=`.status.conditions[?(@.type=="Ready")].reason`
// +kubebuilder:printcolumn:name="Message",type=string,JSONPath=`.status.conditions[?(@.type=="Ready")].message`,priority=1
type ScalingPolicy struct {
	metav1.TypeMeta   `json:",inline"`
	metav1.ObjectMeta `json:"metadata,omitempty"`

	// Spec selects ClusterScalers and sets their defaults.
	Spec ScalingPolicySpec `json:"spec,omitempty"`
	// Status is the observed state.
	Status ScalingPolicyStatus `json:"status,omitempty"`
}

// ScalingPolicyList is a list of ScalingPolicies.
//
// +kubebuilder:object:root=true
type ScalingPolicyList struct {
	metav1.TypeMeta `json:",inline"`
	metav1.ListMeta `json:"metadata,omitempty"`
	Items           []ScalingPolicy `json:"items"`
}

// ScalingPolicySpec selects ClusterScalers and sets their defaults. Policies are merged field by field in layers, from
// lowest to highest precedence: fleet-wide, namespace, label selector.
//
// +kubebuilder:validation:XValidation:rule="!has(self.selector) || has(self.selector.matchLabels) && self.selector.matchLabels.size() > 0 || has(self.selector.matchExpressions) && self.selector.matchExpressions.size() > 0",message="spec.selector must not be empty; add labels, or omit it to select all ClusterScalers"
// +kubebuilder:validation:XValidation:rule="!has(self.discovery) || has(self.selector) && has(self.selector.matchLabels) && !has(self.selector.matchExpressions)",message="spec.discovery requires a spec.selector with only matchLabels, which become the labels of the ClusterScalers that it creates"
type ScalingPolicySpec struct {
	// Selector selects ClusterScalers by label. If unset, all in scope are selected. The scope is the policy's
	// namespace, or all namespaces for a policy in metapilot-system.
	//
	// +optional
	Selector *metav1.LabelSelector `json:"selector,omitempty"`
	// Discovery creates a ClusterScaler for each control plane of another operator in the policy's scope, and a
	// WorkloadProfile for each of its workloads. The ClusterScalers get the labels of selector, never write pod
	// templates, and are deleted with the policy.
	//
	// +optional
	Discovery *Discovery `json:"discovery,omitempty"`

	// Priority orders policies of the same layer, from -1000 to 1000. If two set the same field, the higher priority
	// wins. Defaults to 0.
	//
	// +optional
	// +kubebuilder:validation:XValidation:rule="self >= -1000 && self <= 1000",message="must be between -1000 and 1000"
	Priority int32 `json:"priority,omitempty"`
	// Mode is the mode of all components. An unset direction is inherited.
	//
	// +optional
	Mode *ComponentMode `json:"mode,omitempty"`
	// Pause blocks every automatic change, including emergency scale-ups. No other layer can lift it.
	//
	// +optional
	Pause *Pause `json:"pause,omitempty"`
	// Freezes are recurring periods without voluntary changes. The freezes of all layers apply.
	//
	// +optional
	// +kubebuilder:validation:MaxItems=16
	// +listType=atomic
	Freezes []Freeze `json:"freezes,omitempty"`
	// Maintenance lists the windows in which etcd's memory may be scaled down. Only the highest layer that sets any
	// applies.
	//
	// +optional
	// +kubebuilder:validation:MaxItems=8
	// +listType=atomic
	Maintenance []MaintenanceWindow `json:"maintenance,omitempty"`
	// Defaults is the policy for all components.
	//
	// +optional
	// +kubebuilder:validation:XValidation:rule="!has(self.replicas)",message="replicas is not allowed in defaults; set it in the components entry for kube-apiserver"
	Defaults ComponentPolicy `json:"defaults,omitempty"`
	// Components sets the policy of individual components. It takes precedence over the defaults of all
	// ScalingPolicies.
	//
	// +optional
	// +kubebuilder:validation:MaxItems=7
	// +listType=map
	// +listMapKey=name
	Components []NamedComponentPolicy `json:"components,omitempty"`
	// Fleet sets fleet-wide disruption budgets. Valid only in a policy in metapilot-system that has no selector.
	//
	// +optional
	Fleet *FleetPolicy `json:"fleet,omitempty"`
}

// Freeze is a recurring period without voluntary changes. It blocks scale-downs, restarts and scale-ups for
// utilization, except for in-place memory increases and CPU requests that follow the daily load.
type Freeze struct {
	// Schedule is the start of the freeze in cron format: minute, hour, day of month, month, day of week.
	//
	// +kubebuilder:validation:MinLength=9
	// +kubebuilder:validation:MaxLength=64
	Schedule string `json:"schedule"`
	// Duration is the length of the freeze, from 1m to 8760h.
	//
	// +kubebuilder:validation:XValidation:rule="duration(self) >= duration('1m') && duration(self) <= duration('8760h')",message="must be a duration between 1m and 8760h, such as 72h"
	Duration metav1.Duration `json:"duration"`
	// TimeZone is the IANA time zone of the schedule. Defaults to UTC.
	//
	// +optional
	// +kubebuilder:validation:MaxLength=64
	TimeZone string `json:"timeZone,omitempty"`
	// Reason is shown with each change that the freeze blocks.
	//
	// +kubebuilder:validation:MinLength=1
	// +kubebuilder:validation:MaxLength=256
	Reason string `json:"reason"`
	// Rescues allows emergency scale-ups, in-place memory increases, rollbacks and reverts during the freeze. Defaults
	// to true.
	//
	// +optional
	Rescues *bool `json:"rescues,omitempty"`
}

// ScalingPolicyStatus is the observed state of a ScalingPolicy.
type ScalingPolicyStatus struct {
	// ObservedGeneration is the metadata.generation that this status describes.
	//
	// +optional
	ObservedGeneration int64 `json:"observedGeneration,omitempty"`
	// LastHandledReconcileAt is the last value of the reconcile.fluxcd.io/requestedAt annotation that the controller
	// has handled. Change the annotation to request a reconcile.
	//
	// +optional
	LastHandledReconcileAt string `json:"lastHandledReconcileAt,omitempty"`
	// ClusterScalers is the number of ClusterScalers that the policy applies to.
	//
	// +optional
	ClusterScalers int32 `json:"clusterScalers"`
	// Conditions are Ready and, while the policy is invalid or conflicts with another, Stalled.
	//
	// +optional
	// +listType=map
	// +listMapKey=type
	Conditions []metav1.Condition `json:"conditions,omitempty"`
}

package v1alpha1

import (
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

// DiscoveredByAnnotation is on the ClusterScalers that a ScalingPolicy has created. Its value is the policy's
// "<namespace>/<name>".
const DiscoveredByAnnotation = "metapilot.io/discovered-by"

// Discovery finds the control planes that another operator runs.
type Discovery struct {
	// GroupByLabel is the label whose value names the control plane of a workload. Workloads without it are ignored.
	// If unset, each namespace is one control plane.
	//
	// +optional
	// +kubebuilder:validation:MaxLength=317
	GroupByLabel string `json:"groupByLabel,omitempty"`

	// Workloads selects the components of each control plane.
	//
	// +kubebuilder:validation:MinItems=1
	// +kubebuilder:validation:MaxItems=16
	// +listType=atomic
	Workloads []WorkloadSelector `json:"workloads"`
}

// WorkloadSelector selects one container in Deployments and StatefulSets.
//
// +kubebuilder:validation:XValidation:rule="has(self.selector.matchLabels) && self.selector.matchLabels.size() > 0 || has(self.selector.matchExpressions) && self.selector.matchExpressions.size() > 0",message="selector must not be empty"
type WorkloadSelector struct {
	// Selector is matched against the labels of a workload together with those of its pod template.
	Selector metav1.LabelSelector `json:"selector"`

	// Container is the container or native sidecar to scale. Workloads without it are ignored.
	//
	// +kubebuilder:validation:MinLength=1
	// +kubebuilder:validation:MaxLength=63
	Container string `json:"container"`

	// Role is APIServer, Etcd, EtcdEvents, ControllerManager or Scheduler, as in a ClusterScaler's workloads.
	//
	// +optional
	Role WorkloadRole `json:"role,omitempty"`
}

package v1alpha1

import (
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

// EtcdInspection periodically checks an EtcdCluster. It only reads.
//
// +kubebuilder:object:root=true
// +kubebuilder:subresource:status
// +kubebuilder:resource:shortName=ei,categories=metapilot
// +kubebuilder:metadata:annotations="helm.sh/resource-policy=keep"
// +kubebuilder:metadata:annotations="argocd.argoproj.io/sync-options=Prune=false,Delete=false"
// +kubebuilder:printcolumn:name="Cluster",type=string,JSONPath=`.spec.clusterRef.name`
// +kubebuilder:printcolumn:name="Severity",type=string,JSONPath=`.status.severity`
// +kubebuilder:printcolumn:name="Inspected",type=date,JSONPath=`.status.lastInspectionTime`
// +kubebuilder:printcolumn:name="Ready",type=string,JSONPath=`.status.conditions[?(@.type=="Ready")].status`
// +kubebuilder:printcolumn:name="Reason",type=string,JSONPath=`.status.conditions[?(@.type=="Ready")].reason`
// +kubebuilder:printcolumn:name="Age",type=date,JSONPath=`.metadata.creationTimestamp`
// +kubebuilder:printcolumn:name="Message",type=string,JSONPath=`.status.conditions[?(@.type=="Ready")].message`,priority=1
type EtcdInspection struct {
	metav1.TypeMeta   `json:",inline"`
	metav1.ObjectMeta `json:"metadata,omitempty"`

	// Spec is the desired state.
	//
	// +kubebuilder:validation:Required
	Spec EtcdInspectionSpec `json:"spec"`
	// Status is the observed state.
	Status EtcdInspectionStatus `json:"status,omitempty"`
}

// EtcdInspectionList is a list of EtcdInspections.
//
// +kubebuilder:object:root=true
type EtcdInspectionList struct {
	metav1.TypeMeta `json:",inline"`
	metav1.ListMeta `json:"metadata,omitempty"`
	Items           []EtcdInspection `json:"items"`
}

// GetConditions returns the status conditions.
func (i *EtcdInspection) GetConditions() []metav1.Condition { return i.Status.Conditions }

// SetConditions replaces the status conditions.
func (i *EtcdInspection) SetConditions(conditions []metav1.Condition) {
	i.Status.Conditions = conditions
}

// EtcdInspectionSpec is the desired state of an EtcdInspection.
type EtcdInspectionSpec struct {
	// ClusterRef names the EtcdCluster. A tenant's has the name of its TenantCluster. Immutable.
	//
	// +kubebuilder:validation:XValidation:rule="self == oldSelf",message="clusterRef is immutable"
	ClusterRef EtcdClusterRef `json:"clusterRef"`
	// Interval is the time between inspections. Defaults to 5m.
	//
	// +kubebuilder:default="5m"
	// +optional
	Interval *metav1.Duration `json:"interval,omitempty"`
	// Checks are the checks to run. Defaults to all.
	//
	// +listType=set
	// +kubebuilder:validation:MaxItems=32
	// +optional
	Checks []string `json:"checks,omitempty"`
	// Suspend stops the inspections.
	//
	// +optional
	Suspend bool `json:"suspend,omitempty"`
}

// EtcdInspectionStatus is the observed state of an EtcdInspection.
type EtcdInspectionStatus struct {
	// ObservedGeneration is the metadata.generation that this status describes.
	//
	// +optional
	ObservedGeneration int64 `json:"observedGeneration,omitempty"`
	// LastHandledReconcileAt is the last value of the reconcile.fluxcd.io/requestedAt annotation that the controller
	// has handled.
	//
	// +optional
	LastHandledReconcileAt string `json:"lastHandledReconcileAt,omitempty"`
	// LastInspectionTime is when the checks last ran.
	//
	// +optional
	LastInspectionTime *metav1.Time `json:"lastInspectionTime,omitempty"`
	// Severity is the highest severity among the findings: None, Info, Warning or Critical.
	//
	// +optional
	Severity string `json:"severity,omitempty"`
	// Findings are the problems that the last inspection found.
	//
	// +listType=atomic
	// +optional
	Findings []EtcdFinding `json:"findings,omitempty"`
	// Conditions report whether the checks run. Findings do not make the inspection unready.
	//
	// +listType=map
	// +listMapKey=type
	// +optional
	Conditions []metav1.Condition `json:"conditions,omitempty"`
}

// EtcdFinding is a problem that a check found.
type EtcdFinding struct {
	// Check is the name of the check.
	Check string `json:"check"`
	// Severity is Info, Warning or Critical.
	Severity string `json:"severity"`
	// Subject is the member, resource or key concerned.
	//
	// +optional
	Subject string `json:"subject,omitempty"`
	// Message describes the problem.
	Message string `json:"message"`
	// Remedy is what to do about it.
	Remedy string `json:"remedy"`
	// Since is when it was first found.
	Since metav1.Time `json:"since"`
}

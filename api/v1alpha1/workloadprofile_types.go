package v1alpha1

import metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

// WorkloadProfile reports the CPU and memory usage of each container of one workload, and recommends sizes. The
// workload-recommender creates one for each workload that matches its selector; users may create more.
//
// +kubebuilder:object:root=true
// +kubebuilder:subresource:status
// +kubebuilder:resource:shortName=wp,categories=metapilot
// +kubebuilder:metadata:annotations="helm.sh/resource-policy=keep"
// +kubebuilder:metadata:annotations="argocd.argoproj.io/sync-options=Prune=false,Delete=false"
// +kubebuilder:printcolumn:name="Kind",type=string,JSONPath=`.spec.targetRef.kind`,priority=1
// +kubebuilder:printcolumn:name="Workload",type=string,JSONPath=`.spec.targetRef.name`,priority=1
// +kubebuilder:printcolumn:name="CPU",type=string,JSONPath=`.status.containers[0].cpu.target`
// +kubebuilder:printcolumn:name="Memory",type=string,JSONPath=`.status.containers[0].memory.target`
// +kubebuilder:printcolumn:name="Gaps",type=string,JSONPath=`.status.containers[0].cpu.gapsPercent`,priority=1
// +kubebuilder:printcolumn:name="Ready",type=string,JSONPath=`.status.conditions[?(@.type=="Ready")].status`
// +kubebuilder:printcolumn:name="Age",type=date,JSONPath=`.metadata.creationTimestamp`
// +kubebuilder:printcolumn:name="Reason",type=string,JSONPath=`.status.conditions[?(@.type=="Ready")].reason`
// +kubebuilder:printcolumn:name="Message",type=string,JSONPath=`.status.conditions[?(@.type=="Ready")].message`,priority=1
type WorkloadProfile struct {
	metav1.TypeMeta   `json:",inline"`
	metav1.ObjectMeta `json:"metadata,omitempty"`

	// Spec selects the workload, the algorithm and the bounds.
	Spec WorkloadProfileSpec `json:"spec"`
	// Status is the observed usage and the recommendations.
	Status WorkloadProfileStatus `json:"status,omitempty"`
}

// WorkloadProfileList is a list of WorkloadProfiles.
//
// +kubebuilder:object:root=true
type WorkloadProfileList struct {
	metav1.TypeMeta `json:",inline"`
	metav1.ListMeta `json:"metadata,omitempty"`
	Items           []WorkloadProfile `json:"items"`
}

// WorkloadProfileSpec selects the workload, the algorithm and the bounds.
type WorkloadProfileSpec struct {
	// TargetRef refers to the workload, in the profile's namespace. Immutable.
	//
	// +kubebuilder:validation:XValidation:rule="self == oldSelf",message="targetRef is immutable, because the usage history belongs to it; create a new WorkloadProfile"
	TargetRef ProfileTarget `json:"targetRef"`
	// Algorithm is auto, peak-trend, window, seasonal, headroom or vpa. Defaults to the workload's
	// metapilot.io/algorithm annotation, then to the workload-recommender's --algorithm flag.
	//
	// +optional
	// +kubebuilder:validation:MaxLength=32
	// +kubebuilder:validation:XValidation:rule="self in ['auto', 'peak-trend', 'window', 'seasonal', 'headroom', 'vpa']",message="must be auto, peak-trend, window, seasonal, headroom or vpa"
	Algorithm string `json:"algorithm,omitempty"`
	// TargetExceedance is the share of time in which CPU usage may exceed the recommendation of the auto algorithm,
	// from 0.01% to 5%. A lower value requests more CPU. Defaults to the workload-recommender's --target-exceedance
	// flag, which defaults to 0.25%.
	//
	// +optional
	// +kubebuilder:validation:MaxLength=5
	// +kubebuilder:validation:XValidation:rule="self.matches('^(5([.]00?)?|[1-4]([.][0-9]{1,2})?|0[.](0[1-9]|[1-9][0-9]?))%$')",message="must be a percentage from 0.01% to 5% with at most two decimals, such as 0.25%"
	TargetExceedance string `json:"targetExceedance,omitempty"`
	// PolicyTargetExceedance applies if targetExceedance is unset. The cluster-scaler copies it from
	// estimators.profile.targetExceedance of the component's policy; do not set it.
	//
	// +optional
	// +kubebuilder:validation:MaxLength=5
	// +kubebuilder:validation:XValidation:rule="self.matches('^(5([.]00?)?|[1-4]([.][0-9]{1,2})?|0[.](0[1-9]|[1-9][0-9]?))%$')",message="must be a percentage from 0.01% to 5% with at most two decimals, such as 0.25%"
	PolicyTargetExceedance string `json:"policyTargetExceedance,omitempty"`
	// Containers sets bounds on the recommendations per container. The name "*" matches all containers without their
	// own entry.
	//
	// +optional
	// +kubebuilder:validation:MaxItems=6
	// +listType=map
	// +listMapKey=name
	Containers []ContainerBounds `json:"containers,omitempty"`
}

// ProfileTarget refers to a Deployment, StatefulSet, DaemonSet, Job, CronJob, or any resource with a scale
// subresource.
type ProfileTarget struct {
	// APIVersion is the API version of the workload. Defaults to apps/v1.
	//
	// +kubebuilder:default="apps/v1"
	// +kubebuilder:validation:MinLength=1
	// +kubebuilder:validation:MaxLength=253
	// +optional
	APIVersion string `json:"apiVersion,omitempty"`
	// Kind is the kind of the workload.
	//
	// +kubebuilder:validation:MinLength=1
	// +kubebuilder:validation:MaxLength=63
	Kind string `json:"kind"`
	// Name is the name of the workload.
	//
	// +kubebuilder:validation:MinLength=1
	// +kubebuilder:validation:MaxLength=253
	Name string `json:"name"`
}

// ContainerBounds bounds the recommendations for one container.
type ContainerBounds struct {
	// Name is the name of the container, or "*" for all without their own entry.
	//
	// +kubebuilder:validation:MinLength=1
	// +kubebuilder:validation:MaxLength=63
	Name string `json:"name"`
	// +optional
	Bounds `json:",inline"`
	// MemoryPerCore keeps the ratio of recommended memory to CPU within a range, by raising whichever is too low.
	//
	// +optional
	MemoryPerCore MemoryPerCore `json:"memoryPerCore,omitempty"`
}

// MemoryPerCore is a range of memory per CPU core, at least 1Mi. An unset end is unbounded.
//
// +kubebuilder:validation:XValidation:rule="!has(self.min) || !has(self.max) || quantity(string(self.min)).compareTo(quantity(string(self.max))) <= 0",message="memoryPerCore.min must not be above memoryPerCore.max"
// +kubebuilder:validation:XValidation:rule="!has(self.min) || quantity(string(self.min)).compareTo(quantity('1Mi')) >= 0",message="memoryPerCore.min must be at least 1Mi"
// +kubebuilder:validation:XValidation:rule="!has(self.max) || quantity(string(self.max)).compareTo(quantity('1Mi')) >= 0",message="memoryPerCore.max must be at least 1Mi"
type MemoryPerCore Range

// WorkloadProfileCheckpoint stores the usage history of the WorkloadProfile of the same name, so that it survives a
// restart of the workload-recommender. It is internal state; do not edit it.
//
// +kubebuilder:object:root=true
// +kubebuilder:resource:shortName=wpc
// +kubebuilder:metadata:annotations="helm.sh/resource-policy=keep"
// +kubebuilder:metadata:annotations="argocd.argoproj.io/sync-options=Prune=false,Delete=false"
// +kubebuilder:printcolumn:name="Saved",type=date,JSONPath=`.spec.saved`
// +kubebuilder:printcolumn:name="Samples",type=integer,JSONPath=`.spec.samples`
type WorkloadProfileCheckpoint struct {
	metav1.TypeMeta   `json:",inline"`
	metav1.ObjectMeta `json:"metadata,omitempty"`

	// Spec is the saved history.
	Spec WorkloadProfileCheckpointSpec `json:"spec"`
}

// WorkloadProfileCheckpointList is a list of WorkloadProfileCheckpoints.
//
// +kubebuilder:object:root=true
type WorkloadProfileCheckpointList struct {
	metav1.TypeMeta `json:",inline"`
	metav1.ListMeta `json:"metadata,omitempty"`
	Items           []WorkloadProfileCheckpoint `json:"items"`
}

// WorkloadProfileCheckpointSpec is a saved usage history.
type WorkloadProfileCheckpointSpec struct {
	// Saved is when the checkpoint was written.
	Saved metav1.Time `json:"saved"`
	// Samples is the number of samples over all containers. A checkpoint is never replaced by one with fewer.
	Samples int64 `json:"samples"`
	// Containers holds the history of each container.
	//
	// +optional
	// +kubebuilder:validation:MaxItems=128
	// +listType=map
	// +listMapKey=name
	Containers []ContainerCheckpoint `json:"containers,omitempty"`
}

// ContainerCheckpoint is the usage history of one container.
type ContainerCheckpoint struct {
	// Name is the name of the container.
	//
	// +kubebuilder:validation:MinLength=1
	// +kubebuilder:validation:MaxLength=63
	Name string `json:"name"`
	// State is the history in a binary encoding, with a version and a checksum.
	//
	// +kubebuilder:validation:MaxLength=524288
	State []byte `json:"state"`
}

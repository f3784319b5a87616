package v1alpha1

import metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

// ClusterScaler autoscales the control plane of one TenantCluster, or a set of plain workloads. It scales up components
// that run short of CPU or memory, scales down oversized ones gradually, and stores its decisions as ScalingRecords.
//
// +kubebuilder:object:root=true
// +kubebuilder:subresource:status
// +kubebuilder:resource:shortName=cls,categories=metapilot
// +kubebuilder:metadata:annotations="helm.sh/resource-policy=keep"
// +kubebuilder:metadata:annotations="argocd.argoproj.io/sync-options=Prune=false,Delete=false"
// +kubebuilder:printcolumn:name="Up",type=string,JSONPath=`.status.mode.up`
// +kubebuilder:printcolumn:name="Down",type=string,JSONPath=`.status.mode.down`
// +kubebuilder:printcolumn:name="Ready",type=string,JSONPath=`.status.conditions[?(@.type=="Ready")].status`
// +kubebuilder:printcolumn:name="Age",type=date,JSONPath=`.metadata.creationTimestamp`
// +kubebuilder:printcolumn:name="Reason",type=string,JSONPath=`.status.conditions[?(@.type=="Ready")].reason`
// +kubebuilder:printcolumn:name="Message",type=string,JSONPath=`.status.conditions[?(@.type=="Ready")].message`,priority=1
// +kubebuilder:validation:XValidation:rule="self.metadata.name.size() <= 50 && !self.metadata.name.contains('.')",message="metadata.name must have at most 50 characters and no dots, because it is part of ScalingRecord names"
type ClusterScaler struct {
	metav1.TypeMeta   `json:",inline"`
	metav1.ObjectMeta `json:"metadata,omitempty"`

	// Spec selects the target and configures scaling. It may be empty.
	//
	// +kubebuilder:default={}
	// +optional
	Spec ClusterScalerSpec `json:"spec,omitempty"`
	// Status is the observed state.
	Status ClusterScalerStatus `json:"status,omitempty"`
}

// ClusterScalerList is a list of ClusterScalers.
//
// +kubebuilder:object:root=true
type ClusterScalerList struct {
	metav1.TypeMeta `json:",inline"`
	metav1.ListMeta `json:"metadata,omitempty"`
	Items           []ClusterScaler `json:"items"`
}

// ClusterScalerSpec selects the target and configures scaling. An empty spec targets the TenantCluster of the same name
// and, unless a ScalingPolicy sets other modes, scales up automatically and scales down as a dry run.
//
// +kubebuilder:validation:XValidation:rule="!has(self.tenantCluster) || !has(self.workloads)",message="tenantCluster and workloads are mutually exclusive"
// +kubebuilder:validation:XValidation:rule="has(self.tenantCluster) == has(oldSelf.tenantCluster) && has(self.workloads) == has(oldSelf.workloads)",message="the target is immutable, because ScalingRecords refer to it; create a new ClusterScaler"
// +kubebuilder:validation:XValidation:rule="!has(self.workloads) || !has(self.components) || self.components.all(c, !has(c.replicas))",message="replicas of plain workloads are not autoscaled; remove replicas from components"
type ClusterScalerSpec struct {
	// TenantCluster is the target. If neither it nor workloads is set, the target is the TenantCluster with the
	// ClusterScaler's name. Immutable.
	//
	// +optional
	// +kubebuilder:validation:XValidation:rule="self == oldSelf",message="the target is immutable, because ScalingRecords refer to it; create a new ClusterScaler"
	TenantCluster *TenantClusterRef `json:"tenantCluster,omitempty"`
	// Workloads are Deployments or StatefulSets in the ClusterScaler's namespace to scale instead of a TenantCluster,
	// for a control plane that Metapilot does not run.
	//
	// +optional
	// +kubebuilder:validation:MinItems=1
	// +kubebuilder:validation:MaxItems=16
	// +listType=map
	// +listMapKey=name
	Workloads []WorkloadRef `json:"workloads,omitempty"`
	// Mode applies to components that have no mode of their own. An unset direction is inherited from ScalingPolicies,
	// and otherwise defaults to Auto for up and DryRun for down.
	//
	// +optional
	Mode ScalingMode `json:"mode,omitempty"`
	// Pause blocks every automatic change, including emergency scale-ups. Decisions are still made and shown as
	// blocked.
	//
	// +optional
	Pause *Pause `json:"pause,omitempty"`
	// Overrides are manual minimum sizes, set and cleared by "metapilot override". Omit this field from manifests in
	// Git, so that applying them does not remove an override.
	//
	// +optional
	// +kubebuilder:validation:MaxItems=7
	// +listType=map
	// +listMapKey=name
	Overrides []SizeOverride `json:"overrides,omitempty"`
	// Maintenance lists the windows in which etcd's memory may be scaled down. If unset, it is inherited from
	// ScalingPolicies; without any window etcd's memory is never scaled down. A StatefulSet in workloads counts as etcd
	// if it has that role, or if its name or its container's name contains "etcd".
	//
	// +optional
	// +kubebuilder:validation:MaxItems=8
	// +listType=atomic
	Maintenance []MaintenanceWindow `json:"maintenance,omitempty"`
	// Defaults is the policy for all components. It takes precedence over ScalingPolicies, field by field.
	//
	// +optional
	// +kubebuilder:validation:XValidation:rule="!has(self.replicas)",message="replicas is not allowed in defaults; set it in the components entry for kube-apiserver"
	Defaults ComponentPolicy `json:"defaults,omitempty"`
	// Components sets the policy of individual components. It takes precedence over defaults, field by field.
	//
	// +optional
	// +kubebuilder:validation:MaxItems=7
	// +listType=map
	// +listMapKey=name
	Components []NamedComponentPolicy `json:"components,omitempty"`
	// Records configures the retention of ScalingRecords.
	//
	// +kubebuilder:default={}
	// +optional
	Records RecordRetention `json:"records,omitempty"`
}

// TenantClusterRef refers to a TenantCluster in the same namespace.
type TenantClusterRef struct {
	// Name is the name of the TenantCluster.
	//
	// +kubebuilder:validation:MinLength=1
	// +kubebuilder:validation:MaxLength=50
	Name string `json:"name"`
}

// ModeType is how a decision is handled: Auto applies it, DryRun only records it, and Off shows it as blocked.
//
// +kubebuilder:validation:XValidation:rule="self in ['Off', 'DryRun', 'Auto']",message="must be Auto (apply changes), DryRun (only record them) or Off (show them as blocked)"
// +kubebuilder:validation:MaxLength=16
type ModeType string

// Values of ModeType.
const (
	ModeOff    ModeType = "Off"
	ModeDryRun ModeType = "DryRun"
	ModeAuto   ModeType = "Auto"
)

// ScalingMode sets the mode for each direction.
type ScalingMode struct {
	// Up is the mode for scale-ups, restarts, reverts and rollbacks: Auto (apply), DryRun (record only) or "Off" (show
	// as blocked). Quote "Off" in YAML.
	//
	// +optional
	Up ModeType `json:"up,omitempty"`
	// Down is the mode for scale-downs: Auto (apply), DryRun (record only) or "Off" (show as blocked). The stricter of
	// up and down applies, because a scale-down must be able to roll back. With DryRun, CPU that the cluster-scaler
	// added is still given back, down to the declared request.
	//
	// +optional
	Down ModeType `json:"down,omitempty"`
}

// Pause blocks every automatic change. Manual overrides still apply.
type Pause struct {
	// Reason is shown with each change that the pause blocks.
	//
	// +kubebuilder:validation:MinLength=1
	// +kubebuilder:validation:MaxLength=256
	Reason string `json:"reason"`
	// Until is when the pause expires. If unset, it never expires.
	//
	// +optional
	// +kubebuilder:validation:XValidation:rule="self > timestamp('1970-01-01T00:00:00Z')",message="must be an RFC 3339 timestamp, such as 2026-12-01T08:00:00Z"
	Until *metav1.Time `json:"until,omitempty"`
}

// MaintenanceWindow is a recurring period, in which etcd's memory may be scaled down or a tenant hibernates.
type MaintenanceWindow struct {
	// Schedule is the start of the window in cron format: minute, hour, day of month, month, day of week.
	//
	// +kubebuilder:validation:MinLength=9
	// +kubebuilder:validation:MaxLength=64
	Schedule string `json:"schedule"`
	// Duration is the length of the window, from 1m to 168h.
	//
	// +kubebuilder:validation:XValidation:rule="duration(self) >= duration('1m') && duration(self) <= duration('168h')",message="must be a duration between 1m and 168h, such as 2h"
	Duration metav1.Duration `json:"duration"`
	// TimeZone is the IANA time zone of the schedule. Defaults to UTC.
	//
	// +optional
	// +kubebuilder:validation:MaxLength=64
	TimeZone string `json:"timeZone,omitempty"`
}

// NamedComponentPolicy is the policy of one component.
//
// +kubebuilder:validation:XValidation:rule="!has(self.replicas) || self.name == 'kube-apiserver'",message="replicas is only supported for the kube-apiserver component"
type NamedComponentPolicy struct {
	// Name is etcd, kube-apiserver, kube-controller-manager or kube-scheduler for a TenantCluster, or the name of a
	// component in workloads. A tenant's dedicated etcds, such as etcd-events, use the entry for etcd unless they have
	// their own.
	//
	// +kubebuilder:validation:MinLength=1
	// +kubebuilder:validation:MaxLength=253
	Name string `json:"name"`
	// Mode is the mode of this component. An unset direction is inherited.
	//
	// +optional
	Mode *ComponentMode `json:"mode,omitempty"`
	// +optional
	ComponentPolicy `json:",inline"`
}

// ComponentMode sets the mode for each direction. An unset direction is inherited from the next lower layer.
type ComponentMode struct {
	// Up is the mode for scale-ups, restarts, reverts and rollbacks: Auto (apply), DryRun (record only) or "Off" (show
	// as blocked). Quote "Off" in YAML.
	//
	// +optional
	Up ModeType `json:"up,omitempty"`
	// Down is the mode for scale-downs: Auto (apply), DryRun (record only) or "Off" (show as blocked). The stricter of
	// up and down applies, because a scale-down must be able to roll back. With DryRun, CPU that the cluster-scaler
	// added is still given back, down to the declared request.
	//
	// +optional
	Down ModeType `json:"down,omitempty"`
}

// RecordRetention configures the retention of ScalingRecords. The newest record of each component, and recent records
// that guards and budgets depend on, are always kept.
type RecordRetention struct {
	// Keep is the number of records to keep per component, from 1 to 1000. In a large fleet the cluster-scaler's
	// --fleet-records flag lowers it. Defaults to 50.
	//
	// +kubebuilder:default=50
	// +kubebuilder:validation:XValidation:rule="self >= 1 && self <= 1000",message="the number of records per component must be between 1 and 1000"
	// +optional
	Keep int32 `json:"keep,omitempty"`
	// MaxAge is the age at which a record is deleted. Defaults to 720h.
	//
	// +kubebuilder:default="720h"
	// +optional
	// +kubebuilder:validation:XValidation:rule="duration(self) >= duration('0s') && duration(self) <= duration('8760h')",message="must be a duration between 0s and 8760h, such as 90s, 15m or 6h"
	MaxAge *metav1.Duration `json:"maxAge,omitempty"`
}

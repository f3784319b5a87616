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
	// +kubebuilder:validation:XValidation:rule="duration(self) >= duration('10s') && duration(self) <= duration('168h')",message="must be a duration between 10s and 168h, such as 5m"
	// +optional
	Interval *metav1.Duration `json:"interval,omitempty"`
	// Checks are the checks to run. Defaults to all.
	//
	// +listType=set
	// +kubebuilder:validation:MaxItems=32
	// +kubebuilder:validation:items:Enum=health;alarms;consistency;quota;latency;leader-changes;resources;split;large-objects;event-flood;slow-watchers;backup-age;certificate-expiry;version-skew
	// +optional
	Checks []string `json:"checks,omitempty"`
	// KeyPrefix is the --etcd-prefix of the Kubernetes API servers that use the cluster. Defaults to /registry.
	//
	// +kubebuilder:validation:MaxLength=256
	// +optional
	KeyPrefix string `json:"keyPrefix,omitempty"`
	// Thresholds are the levels at which checks report a warning.
	//
	// +optional
	Thresholds *EtcdThresholds `json:"thresholds,omitempty"`
	// Suspend stops the inspections.
	//
	// +optional
	Suspend bool `json:"suspend,omitempty"`
}

// EtcdThresholds are the levels at which checks report a warning.
type EtcdThresholds struct {
	// QuotaPercent is the size of a member's database file relative to its quota. Defaults to 80.
	//
	// +kubebuilder:validation:Minimum=1
	// +kubebuilder:validation:Maximum=100
	// +optional
	QuotaPercent int32 `json:"quotaPercent,omitempty"`
	// ObjectBytes is the size of one value. Defaults to 524288 (512 KiB).
	//
	// +kubebuilder:validation:Minimum=1
	// +optional
	ObjectBytes int64 `json:"objectBytes,omitempty"`
	// KeysPerResource is the number of keys of one resource, other than Events. Defaults to 150000.
	//
	// +kubebuilder:validation:Minimum=1
	// +optional
	KeysPerResource int64 `json:"keysPerResource,omitempty"`
	// WritesPerSecond is the write rate of one resource, other than Events. Defaults to 500.
	//
	// +kubebuilder:validation:Minimum=1
	// +optional
	WritesPerSecond int64 `json:"writesPerSecond,omitempty"`
	// Events is the number of stored Events. Defaults to 50000.
	//
	// +kubebuilder:validation:Minimum=1
	// +optional
	Events int64 `json:"events,omitempty"`
	// EventsPerSecond is the write rate of Events. Defaults to 50.
	//
	// +kubebuilder:validation:Minimum=1
	// +optional
	EventsPerSecond int64 `json:"eventsPerSecond,omitempty"`
	// BackupDelay is how long a delta or a scheduled snapshot may be overdue. Defaults to 15m.
	//
	// +kubebuilder:validation:XValidation:rule="duration(self) >= duration('1s') && duration(self) <= duration('8760h')",message="must be a duration between 1s and 8760h, such as 15m"
	// +optional
	BackupDelay *metav1.Duration `json:"backupDelay,omitempty"`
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
	// LastScanTime is when the data was last hashed or scanned. On a large database this is not repeated in every
	// inspection, so that it takes at most 1% of the time. Changing the reconcile.fluxcd.io/requestedAt annotation
	// repeats it now.
	//
	// +optional
	LastScanTime *metav1.Time `json:"lastScanTime,omitempty"`
	// Severity is the highest severity among the findings: None, Info, Warning or Critical. It is Unknown instead of
	// None or Info if a check could not run.
	//
	// +optional
	Severity string `json:"severity,omitempty"`
	// Checks has the result of each check.
	//
	// +listType=map
	// +listMapKey=name
	// +optional
	Checks []EtcdCheck `json:"checks,omitempty"`
	// Resources are the resources with the most keys, bytes and writes: up to ten of each.
	//
	// +listType=atomic
	// +optional
	Resources []EtcdResourceUsage `json:"resources,omitempty"`
	// Findings are the problems that the last inspection found, most severe first: up to ten for each check.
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

// EtcdCheck is the result of a check.
type EtcdCheck struct {
	// Name is the name of the check.
	Name string `json:"name"`
	// Result is Passed, Failed (it has a Warning or Critical finding), Unknown (it could not run, or not on all
	// members) or NotApplicable.
	Result string `json:"result"`
	// Message is what the check measured, or why it could not run.
	//
	// +optional
	Message string `json:"message,omitempty"`
}

// EtcdResourceUsage is the share of one Kubernetes resource, or of one key prefix, in an etcd cluster.
type EtcdResourceUsage struct {
	// Name is the resource, such as pods or widgets.example.com, or the prefix of other keys.
	Name string `json:"name"`
	// Keys is the number of keys.
	Keys int64 `json:"keys"`
	// SizeBytes is the size of the keys and their current values.
	SizeBytes int64 `json:"sizeBytes"`
	// WritesPerMinute is the rate of puts and deletes, sampled for a few seconds.
	WritesPerMinute int64 `json:"writesPerMinute"`
}

// Severities of findings and inspections, in ascending order.
const (
	// SeverityNone means that all checks ran and found nothing.
	SeverityNone = "None"
	// SeverityInfo means that no action is required.
	SeverityInfo = "Info"
	// SeverityUnknown means that a check could not run, and that the others found no more than Info.
	SeverityUnknown = "Unknown"
	// SeverityWarning means that action is required, but not at once.
	SeverityWarning = "Warning"
	// SeverityCritical means that data or availability is at risk now.
	SeverityCritical = "Critical"
)

// Results of a check.
const (
	// CheckPassed means that the check ran and found no more than Info.
	CheckPassed = "Passed"
	// CheckFailed means that the check has a Warning or Critical finding.
	CheckFailed = "Failed"
	// CheckUnknown means that the check could not run, or not on all members.
	CheckUnknown = "Unknown"
	// CheckNotApplicable means that there is nothing to check, such as consistency with a single member.
	CheckNotApplicable = "NotApplicable"
)

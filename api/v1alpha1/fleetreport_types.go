package v1alpha1

import metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

// FleetReport summarizes the scaling changes applied to a fleet during a period, and previews the changes that are
// pending at its end as if every mode were DryRun.
//
// +kubebuilder:object:root=true
// +kubebuilder:subresource:status
// +kubebuilder:resource:shortName=frep,categories=metapilot
// +kubebuilder:metadata:annotations="helm.sh/resource-policy=keep"
// +kubebuilder:metadata:annotations="argocd.argoproj.io/sync-options=Prune=false,Delete=false"
// +kubebuilder:printcolumn:name="Tenants",type=integer,JSONPath=`.status.total.tenants`
// +kubebuilder:printcolumn:name="Done",type=integer,JSONPath=`.status.total.done.changes`
// +kubebuilder:printcolumn:name="Dry run",type=integer,JSONPath=`.status.total.would.changes`
// +kubebuilder:printcolumn:name="Saves CPU",type=string,JSONPath=`.status.total.would.saved.requests.cpu`,priority=1
// +kubebuilder:printcolumn:name="Saves memory",type=string,JSONPath=`.status.total.would.saved.requests.memory`,priority=1
// +kubebuilder:printcolumn:name="Blocked",type=integer,JSONPath=`.status.total.held.changes`
// +kubebuilder:printcolumn:name="Rollbacks",type=integer,JSONPath=`.status.total.regrets`
// +kubebuilder:printcolumn:name="Age",type=date,JSONPath=`.metadata.creationTimestamp`
type FleetReport struct {
	metav1.TypeMeta   `json:",inline"`
	metav1.ObjectMeta `json:"metadata,omitempty"`

	// Spec is the scope of the report. Immutable.
	//
	// +kubebuilder:validation:XValidation:rule="self == oldSelf",message="the spec of a FleetReport is immutable"
	Spec FleetReportSpec `json:"spec"`
	// Status is the content of the report.
	Status FleetReportStatus `json:"status,omitempty"`
}

// FleetReportList is a list of FleetReports.
//
// +kubebuilder:object:root=true
type FleetReportList struct {
	metav1.TypeMeta `json:",inline"`
	metav1.ListMeta `json:"metadata,omitempty"`
	Items           []FleetReport `json:"items"`
}

// FleetReportSpec is the scope of a report. It is immutable.
type FleetReportSpec struct {
	// Namespace restricts the report to the ClusterScalers of one namespace. If unset, all namespaces are covered.
	//
	// +optional
	Namespace string `json:"namespace,omitempty"`
	// From is the start of the period.
	From metav1.Time `json:"from"`
	// To is the end of the period, and the time of the preview.
	To metav1.Time `json:"to"`
	// By lists the groupings of the summaries: "owner" (the namespace), "component" or "label=<key>".
	//
	// +optional
	// +listType=atomic
	By []string `json:"by,omitempty"`
	// Top is the maximum number of entries in each list.
	//
	// +optional
	Top int32 `json:"top,omitempty"`
}

// FleetReportStatus is the content of a report.
type FleetReportStatus struct {
	// Total is the sum over all components.
	//
	// +optional
	Total ReportLine `json:"total,omitempty"`
	// Summaries has one summary for each entry of spec.by.
	//
	// +optional
	// +listType=atomic
	Summaries []ReportSummary `json:"summaries,omitempty"`
	// Holds counts blocked changes by guard, most frequent first.
	//
	// +optional
	// +listType=atomic
	Holds []ReportHold `json:"holds,omitempty"`
	// Reactions gives the scale-up latency by triggering source.
	//
	// +optional
	// +listType=atomic
	Reactions []ReportReaction `json:"reactions,omitempty"`
	// Causes counts the currently diagnosed root causes, most frequent first.
	//
	// +optional
	// +listType=atomic
	Causes []ReportCause `json:"causes,omitempty"`
	// NodeGroups lists the nodes that each NodeGroup needs or could free now.
	//
	// +optional
	// +listType=atomic
	NodeGroups []ReportNodeGroup `json:"nodeGroups,omitempty"`
	// Hibernation lists the tenants that could hibernate, and what that would free.
	//
	// +optional
	Hibernation *ReportHibernation `json:"hibernation,omitempty"`
	// UnusedSavings is what scale-down and packing would free. Unset if they are on for all tenants.
	//
	// +optional
	UnusedSavings *ReportUnusedSavings `json:"unusedSavings,omitempty"`
	// Riskiest lists the tenants with the highest risk score, highest first.
	//
	// +optional
	Riskiest ReportTenants `json:"riskiest,omitempty"`
	// Saving lists the tenants with the largest potential saving, largest first.
	//
	// +optional
	Saving ReportTenants `json:"saving,omitempty"`
	// Unknown describes data that was unavailable and is missing from the report.
	//
	// +optional
	// +listType=atomic
	Unknown []string `json:"unknown,omitempty"`
}

// ReportUnusedSavings sums the running components of tenants that lack mode.down Auto or packed nodes.
type ReportUnusedSavings struct {
	// Components is their number.
	Components int32 `json:"components"`
	// Measured is how many of them have enough usage history. Only those are in the sums.
	Measured int32 `json:"measured"`
	// Requests is by how much their requests would fall. Unset if none is measured.
	//
	// +optional
	Requests Quantities `json:"requests,omitzero"`
	// Nodes is about how many nodes that would free. Unset if unknown.
	//
	// +optional
	Nodes *int32 `json:"nodes,omitempty"`
	// Message describes the cost.
	Message string `json:"message"`
	// Remedy names the settings that avoid it.
	Remedy string `json:"remedy"`
}

// ReportHibernation sums the tenants that are awake, older than a day and without nodes, and have no idleAfter.
type ReportHibernation struct {
	// Tenants is their number.
	Tenants int32 `json:"tenants"`
	// Pods is the number of their pods.
	Pods int32 `json:"pods"`
	// Requests is the sum over those pods.
	Requests Quantities `json:"requests"`
	// Candidates lists the largest of the tenants.
	//
	// +listType=atomic
	// +optional
	Candidates []ReportHibernationCandidate `json:"candidates,omitempty"`
}

// ReportHibernationCandidate is a tenant that could hibernate.
type ReportHibernationCandidate struct {
	// Namespace is the namespace of the TenantCluster.
	Namespace string `json:"namespace"`
	// Name is its name.
	Name string `json:"name"`
	// Pods is the number of its pods.
	Pods int32 `json:"pods"`
	// Requests is the sum over those pods.
	Requests Quantities `json:"requests"`
}

// ReportSummary has one line per owner, component or label value.
type ReportSummary struct {
	// By is the grouping.
	By string `json:"by"`
	// Lines are ordered by size of change, largest first.
	//
	// +listType=atomic
	Lines []ReportLine `json:"lines"`
	// More is the number of omitted lines. The total includes them.
	//
	// +optional
	More int32 `json:"more,omitempty"`
}

// ReportLine is the sum over a group of components.
type ReportLine struct {
	// Name is the owner, component or label value.
	//
	// +optional
	Name string `json:"name,omitempty"`
	// Tenants is the number of tenants. The plain workloads of one ClusterScaler count as one tenant.
	Tenants int32 `json:"tenants"`
	// Components is the number of components.
	Components int32 `json:"components"`
	// Requested is the sum of the current requests and limits over all pods.
	//
	// +optional
	Requested Size `json:"requested,omitempty"`
	// Done sums the changes applied during the period.
	Done ReportChange `json:"done"`
	// Would sums the changes that a dry run would make at the end of the period.
	Would ReportChange `json:"would"`
	// Held sums the changes that guards block at the end of the period.
	Held ReportChange `json:"held"`
	// Regrets is the number of scale-downs that were rolled back.
	Regrets int32 `json:"regrets"`
	// Escalated is the number of scale-ups that proved insufficient.
	Escalated int32 `json:"escalated"`
	// Degraded is the number of changes that failed an outcome check.
	Degraded int32 `json:"degraded"`
	// Failed is the number of changes that could not be applied.
	Failed int32 `json:"failed"`
	// OOMKills is the number of known OOM kills during the period.
	OOMKills int32 `json:"oomKills"`
	// DryRunRescues is the number of emergency scale-ups during the period that were only recorded.
	//
	// +optional
	DryRunRescues int32 `json:"dryRunRescues,omitempty"`
}

// ReportChange sums changes over all pods of the components.
type ReportChange struct {
	// Changes is the number of changes.
	Changes int32 `json:"changes"`
	// Up is the number of scale-ups.
	Up int32 `json:"up"`
	// Down is the number of scale-downs.
	Down int32 `json:"down"`
	// Restarts is the number of rolling restarts to make use of a new size.
	//
	// +optional
	Restarts int32 `json:"restarts,omitempty"`
	// Added is the sum of the increases.
	//
	// +optional
	Added Size `json:"added,omitempty"`
	// Saved is the sum of the reductions.
	//
	// +optional
	Saved Size `json:"saved,omitempty"`
}

// ReportHold counts the changes that one guard blocks.
type ReportHold struct {
	// Guard is the name of the guard.
	Guard string `json:"guard"`
	// Now is the number of changes blocked at the time of the report.
	Now int32 `json:"now"`
	// Growth is how many of those are scale-ups.
	Growth int32 `json:"growth"`
	// WrittenDown is the number of Hold records during the period. Only blocked scale-ups are recorded, and an
	// unchanged one at most hourly.
	WrittenDown int32 `json:"writtenDown"`
	// Example is one of the guard's messages.
	//
	// +optional
	Example string `json:"example,omitempty"`
}

// ReportReaction is the scale-up latency for one source.
type ReportReaction struct {
	// Source is the source that triggered the scale-ups.
	Source string `json:"source"`
	// ToDecision is the time from the signal to the decision.
	ToDecision ReportTimes `json:"toDecision"`
	// ToEffect is the time from the signal until all running containers had the new size.
	ToEffect ReportTimes `json:"toEffect"`
}

// ReportTimes is a latency distribution.
type ReportTimes struct {
	// Count is the number of samples.
	Count int32 `json:"count"`
	// P50 is the median in milliseconds.
	P50 int64 `json:"p50"`
	// P99 is the 99th percentile in milliseconds.
	P99 int64 `json:"p99"`
}

// ReportCause counts the components with one root cause.
type ReportCause struct {
	// Type is the type of the cause.
	Type string `json:"type"`
	// Components is the number of affected components.
	Components int32 `json:"components"`
	// Helps describes the recommended remedy.
	//
	// +optional
	Helps string `json:"helps,omitempty"`
}

// ReportTenants is the top of a ranking of tenants.
type ReportTenants struct {
	// Tenants are the entries, in rank order.
	//
	// +optional
	// +listType=atomic
	Tenants []ReportTenant `json:"tenants,omitempty"`
	// More is the number of omitted tenants.
	//
	// +optional
	More int32 `json:"more,omitempty"`
}

// ReportTenant is one tenant, or the plain workloads of one ClusterScaler.
type ReportTenant struct {
	// Namespace is the namespace of the ClusterScaler.
	Namespace string `json:"namespace"`
	// Name is the name of the tenant.
	Name string `json:"name"`
	// Scaler is the name of the ClusterScaler.
	Scaler string `json:"scaler"`
	// Risk scores, from 0 to 100, the risk that the tenant is undersized or that this would go undetected.
	Risk int32 `json:"risk"`
	// Risks lists the factors of the risk score, most severe first.
	//
	// +optional
	// +listType=atomic
	Risks []string `json:"risks,omitempty"`
	// Added is the sum of the increases of pending and blocked changes.
	//
	// +optional
	Added Size `json:"added,omitempty"`
	// Saved is the sum of the reductions of pending and blocked changes.
	//
	// +optional
	Saved Size `json:"saved,omitempty"`
	// Steps describes the pending or blocked change of each component.
	//
	// +optional
	// +listType=atomic
	Steps []string `json:"steps,omitempty"`
}

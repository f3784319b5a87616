package v1alpha1

import (
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
)

// ScalingRecord is the audit record of one scaling decision for one component: its evidence, the proposals and guard
// results, and the outcome. The cluster-scaler creates it before it applies the change.
//
// +kubebuilder:object:root=true
// +kubebuilder:subresource:status
// +kubebuilder:resource:shortName=sr,categories=metapilot
// +kubebuilder:metadata:annotations="helm.sh/resource-policy=keep"
// +kubebuilder:metadata:annotations="argocd.argoproj.io/sync-options=Prune=false,Delete=false"
// +kubebuilder:printcolumn:name="Scaler",type=string,JSONPath=`.spec.scaler`,priority=1
// +kubebuilder:printcolumn:name="Component",type=string,JSONPath=`.spec.component`
// +kubebuilder:printcolumn:name="Decision",type=string,JSONPath=`.spec.decision`
// +kubebuilder:printcolumn:name="Phase",type=string,JSONPath=`.status.phase`
// +kubebuilder:printcolumn:name="Effect ms",type=integer,JSONPath=`.status.signalToEffectMilliseconds`,priority=1
// +kubebuilder:printcolumn:name="Age",type=date,JSONPath=`.metadata.creationTimestamp`
// +kubebuilder:printcolumn:name="Reason",type=string,JSONPath=`.spec.reason`,priority=1
type ScalingRecord struct {
	metav1.TypeMeta   `json:",inline"`
	metav1.ObjectMeta `json:"metadata,omitempty"`

	// Spec is the decision. Immutable.
	//
	// +kubebuilder:validation:XValidation:rule="self == oldSelf",message="the spec of a ScalingRecord is immutable"
	Spec ScalingRecordSpec `json:"spec"`
	// Status is the progress and outcome of the decision.
	Status ScalingRecordStatus `json:"status,omitempty"`
}

// ScalingRecordList is a list of ScalingRecords.
//
// +kubebuilder:object:root=true
type ScalingRecordList struct {
	metav1.TypeMeta `json:",inline"`
	metav1.ListMeta `json:"metadata,omitempty"`
	Items           []ScalingRecord `json:"items"`
}

// Decision is the type of a scaling decision.
type Decision string

// Values of Decision.
const (
	// DecisionUp is a scale-up, or the rollback of a scale-down.
	DecisionUp Decision = "Up"
	// DecisionDown is a scale-down.
	DecisionDown Decision = "Down"
	// DecisionFollow lowers requests in place with the daily load pattern.
	DecisionFollow Decision = "Follow"
	// DecisionRevert undoes a size that the pods cannot get, or removes an added API server that did not help.
	DecisionRevert Decision = "Revert"
	// DecisionRestart is a rolling restart, so that pods make full use of their size.
	DecisionRestart Decision = "Restart"
	// DecisionHold is a change that a guard blocked.
	DecisionHold Decision = "Hold"
	// DecisionProtect is an API gateway rule against a client that causes a list storm. It changes no size.
	DecisionProtect Decision = "Protect"
)

// ScalingRecordSpec is a scaling decision. It is immutable.
type ScalingRecordSpec struct {
	// Scaler is the name of the ClusterScaler, in the record's namespace.
	Scaler string `json:"scaler"`
	// TargetUID is the UID of the TenantCluster, or "<workload UID>/<container>" for a plain workload. A target that is
	// recreated under the same name does not inherit the record.
	//
	// +optional
	TargetUID types.UID `json:"targetUID,omitempty"`
	// Component is the name of the component.
	Component string `json:"component"`
	// Decision is Up (scale-up), Down (scale-down), Follow (requests lowered with the daily
	// load), Revert (an ineffective change undone), Restart (rolling restart), Hold (blocked by a guard) or Protect (an
	// API gateway rule).
	Decision Decision `json:"decision"`
	// DryRun is true if the decision was not applied because the mode is DryRun.
	//
	// +optional
	DryRun bool `json:"dryRun,omitempty"`
	// Disruptive is true if applying the decision replaces pods.
	//
	// +optional
	Disruptive bool `json:"disruptive,omitempty"`
	// Reason explains the decision.
	Reason string `json:"reason"`
	// Source is the signal that triggered the decision, such as oom, pressure, cpu, memory, throttling, seats, size,
	// profile, probe, override, packing, ready (an unready pod), peer (the tenant's etcd or API server ran out of
	// memory) or boost (the end of a CPU boost that release 0.2 stored). Empty for restarts and some reverts.
	//
	// +optional
	Source string `json:"source,omitempty"`
	// SignalAt is when the triggering event happened. Unset if unknown.
	//
	// +optional
	SignalAt *metav1.MicroTime `json:"signalAt,omitempty"`
	// SeenAt is when the cluster-scaler observed the event.
	SeenAt metav1.MicroTime `json:"seenAt"`
	// DecidedAt is when the decision was made.
	DecidedAt metav1.MicroTime `json:"decidedAt"`
	// From is the previous size.
	From Size `json:"from"`
	// To is the new size, or for a Hold the size that was blocked.
	To Size `json:"to"`
	// BoostedFrom is the CPU request without the boost that a size includes. Only release 0.2 set it.
	//
	// +optional
	BoostedFrom *resource.Quantity `json:"boostedFrom,omitempty"`
	// Pods is the number of pods at the time. Unset if zero or unknown.
	//
	// +optional
	Pods int32 `json:"pods,omitempty"`
	// Saving is what a scale-down frees, summed over all pods.
	//
	// +optional
	Saving *Saving `json:"saving,omitempty"`
	// Unserved is the number of requests queued by API Priority and Fairness plus those rejected per second. Set if
	// they caused an API server to be added; the early check compares against it.
	//
	// +optional
	Unserved *resource.Quantity `json:"unserved,omitempty"`
	// Rule is the API gateway rule of a Protect decision.
	//
	// +optional
	Rule *APIGatewayRule `json:"rule,omitempty"`
	// Kills lists the OOM kills known at the time, oldest first.
	//
	// +optional
	// +kubebuilder:validation:MaxItems=16
	// +listType=atomic
	Kills []OOMKill `json:"kills,omitempty"`
	// Evidence lists the observations on which the decision is based.
	//
	// +optional
	// +listType=atomic
	Evidence []Evidence `json:"evidence,omitempty"`
	// Causes lists the diagnosed root causes, highest confidence first.
	//
	// +optional
	// +listType=atomic
	Causes []Cause `json:"causes,omitempty"`
	// Proposals lists the result of every estimator, including those that abstained.
	//
	// +optional
	// +listType=atomic
	Proposals []Proposal `json:"proposals,omitempty"`
	// Guards lists the guard results in evaluation order, up to the guard that blocked the change.
	//
	// +optional
	// +listType=atomic
	Guards []GuardVerdict `json:"guards,omitempty"`
}

// Saving is what a scale-down frees, summed over all pods of the component.
type Saving struct {
	// Pods is the number of affected pods.
	Pods int32 `json:"pods"`
	// Requests is the total reduction of requests.
	//
	// +optional
	Requests Quantities `json:"requests,omitempty"`
	// Limits is the total reduction of limits.
	//
	// +optional
	Limits Quantities `json:"limits,omitempty"`
}

// Evidence is one observation by a source.
type Evidence struct {
	// Source is the name of the source.
	Source string `json:"source"`
	// Pod is the name of the pod, if the observation concerns a single one.
	//
	// +optional
	Pod string `json:"pod,omitempty"`
	// Says describes the observation.
	Says string `json:"says"`
	// At is the time of the observation.
	//
	// +optional
	At *metav1.Time `json:"at,omitempty"`
	// Uses is the pod's resource usage at that time.
	//
	// +optional
	Uses Quantities `json:"uses,omitempty"`
}

// Proposal is the result of one estimator for one resource.
type Proposal struct {
	// Estimator is the name of the estimator.
	Estimator string `json:"estimator"`
	// Resource is cpu, memory or replicas. Empty if the estimator abstained for all resources.
	//
	// +optional
	Resource string `json:"resource,omitempty"`
	// Value is the proposed amount, normally of the CPU request or the memory limit. Unset if the estimator abstained.
	//
	// +optional
	Value *resource.Quantity `json:"value,omitempty"`
	// Says explains the proposal or the abstention.
	Says string `json:"says"`
}

// GuardVerdict is the result of one guard.
type GuardVerdict struct {
	// Guard is the name of the guard.
	Guard string `json:"guard"`
	// Resource is the resource that the guard evaluated. Empty for all resources.
	//
	// +optional
	Resource string `json:"resource,omitempty"`
	// Held is true if the guard blocked the change.
	//
	// +optional
	Held bool `json:"held,omitempty"`
	// Says explains why the guard blocked or adjusted the change.
	//
	// +optional
	Says string `json:"says,omitempty"`
	// Until is the earliest time at which the guard may allow the change. Unset if unknown.
	//
	// +optional
	Until *metav1.Time `json:"until,omitempty"`
}

// RecordPhase is the progress of a decision.
type RecordPhase string

// Values of RecordPhase.
const (
	// PhaseDecided means recorded but not yet applied.
	PhaseDecided RecordPhase = "Decided"
	// PhaseApplied means that the desired size is stored.
	PhaseApplied RecordPhase = "Applied"
	// PhaseEffective means that all running containers have the size.
	PhaseEffective RecordPhase = "Effective"
	// PhaseVerified means that an outcome check passed.
	PhaseVerified RecordPhase = "Verified"
	// PhaseDegraded means that an outcome check failed.
	PhaseDegraded RecordPhase = "Degraded"
	// PhaseEscalated means that the size was insufficient and a further scale-up was needed.
	PhaseEscalated RecordPhase = "Escalated"
	// PhaseRegretted means that the scale-down was rolled back.
	PhaseRegretted RecordPhase = "Regretted"
	// PhaseSuperseded means that a newer decision replaced this one.
	PhaseSuperseded RecordPhase = "Superseded"
	// PhaseFailed means that the change could not be applied.
	PhaseFailed RecordPhase = "Failed"
	// PhaseDryRun means that the change was only recorded.
	PhaseDryRun RecordPhase = "DryRun"
	// PhaseHeld means that a guard blocked the change.
	PhaseHeld RecordPhase = "Held"
)

// ScalingRecordStatus is the progress and outcome of a decision.
type ScalingRecordStatus struct {
	// Phase is Decided (not yet applied), Applied (desired size stored), Effective (running containers have the size),
	// Verified (outcome check passed), Degraded (outcome check failed), Escalated (a further scale-up was needed),
	// Regretted (scale-down rolled back), Superseded (replaced by a newer decision), Failed (could not be applied),
	// DryRun or Held (blocked by a guard).
	//
	// +optional
	Phase RecordPhase `json:"phase,omitempty"`
	// Message gives details of the phase.
	//
	// +optional
	Message string `json:"message,omitempty"`
	// AppliedAt is when the desired size was stored.
	//
	// +optional
	AppliedAt *metav1.MicroTime `json:"appliedAt,omitempty"`
	// EffectiveAt is when the cluster-scaler observed the new size on all running containers.
	//
	// +optional
	EffectiveAt *metav1.MicroTime `json:"effectiveAt,omitempty"`
	// SignalToDecisionMilliseconds is the time from the triggering event to the decision.
	//
	// +optional
	SignalToDecisionMilliseconds *int64 `json:"signalToDecisionMilliseconds,omitempty"`
	// DecisionToEffectMilliseconds is the time from the decision to effectiveAt.
	//
	// +optional
	DecisionToEffectMilliseconds *int64 `json:"decisionToEffectMilliseconds,omitempty"`
	// SignalToEffectMilliseconds is the time from the triggering event to effectiveAt.
	//
	// +optional
	SignalToEffectMilliseconds *int64 `json:"signalToEffectMilliseconds,omitempty"`
	// Effect is the load before and after the rule of a Protect decision.
	//
	// +optional
	Effect *RuleEffect `json:"effect,omitempty"`
	// Outcomes lists the results of the early and late checks, and of the observation period if a scale-down was rolled
	// back.
	//
	// +optional
	// +listType=map
	// +listMapKey=check
	Outcomes []Outcome `json:"outcomes,omitempty"`
}

// Outcome is the result of one outcome check.
type Outcome struct {
	// Check is early, late or watch (the observation period after a scale-down).
	Check string `json:"check"`
	// At is the time of the check.
	At metav1.Time `json:"at"`
	// Good is true if the check passed: there was no OOM kill at this size, the component is ready, and the triggering
	// symptom has ended.
	Good bool `json:"good"`
	// OOMKills is the number of OOM kills since the change took effect.
	//
	// +optional
	OOMKills int32 `json:"oomKills,omitempty"`
	// Says describes the result.
	Says string `json:"says"`
}

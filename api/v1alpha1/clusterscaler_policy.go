package v1alpha1

import metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

// ComponentPolicy configures how a component is sized. Each unset field is inherited from the next lower layer: the
// ClusterScaler's spec.defaults, then ScalingPolicies, then the built-in defaults.
type ComponentPolicy struct {
	// Sources configures the signals that trigger a resize.
	//
	// +optional
	Sources SourcesPolicy `json:"sources,omitempty"`
	// Estimators configures how the new size is calculated.
	//
	// +optional
	Estimators EstimatorsPolicy `json:"estimators,omitempty"`
	// Bounds limits the CPU request and the memory limit that automatic scaling may choose. Unbounded by default. A
	// size already outside the bounds stays until something else triggers a resize.
	//
	// +optional
	Bounds Bounds `json:"bounds,omitempty"`
	// Replicas enables horizontal scaling of API servers within a range. Valid only for the kube-apiserver component of
	// a TenantCluster. If unset, the replica count is not autoscaled.
	//
	// +optional
	Replicas *ReplicasPolicy `json:"replicas,omitempty"`
	// Cooldown sets the minimum time between a scale-up and the next resize.
	//
	// +optional
	Cooldown Cooldown `json:"cooldown,omitempty"`
	// ScaleDown configures when and by how much an oversized component is scaled down.
	//
	// +optional
	ScaleDown ScaleDownPolicy `json:"scaleDown,omitempty"`
	// Follow configures in-place adjustment of requests to the daily load pattern. Disabled by default.
	//
	// +optional
	Follow FollowPolicy `json:"follow,omitempty"`
	// TolerancePercent is the smallest change worth making, as a percentage of the current size. Emergency scale-ups
	// and rollbacks ignore it. Defaults to 10.
	//
	// +optional
	TolerancePercent *Percent `json:"tolerancePercent,omitempty"`
	// Outcome configures when the result of a change is checked.
	//
	// +optional
	Outcome OutcomePolicy `json:"outcome,omitempty"`
	// Causes configures root cause analysis.
	//
	// +optional
	Causes CausesPolicy `json:"causes,omitempty"`
	// ListStorms configures the response to a client that overloads a tenant with list requests.
	//
	// +optional
	ListStorms ListStormsPolicy `json:"listStorms,omitempty"`
	// Restarts configures restarts of pods that need one to make full use of a new size.
	//
	// +optional
	Restarts RestartsPolicy `json:"restarts,omitempty"`
}

// Percent is a whole percentage from 1 to 1000.
//
// +kubebuilder:validation:XValidation:rule="self >= 1 && self <= 1000",message="must be a percentage between 1 and 1000"
type Percent int32

// EstimatorsPolicy enables and tunes the estimators. For each resource the largest proposal wins.
type EstimatorsPolicy struct {
	// OOM multiplies the memory limit after an OOM kill.
	//
	// +optional
	OOM OOMEstimator `json:"oom,omitempty"`
	// Utilization raises the size so that usage returns to a target percentage.
	//
	// +optional
	Utilization UtilizationEstimator `json:"utilization,omitempty"`
	// Profile applies the recommendation of the component's WorkloadProfile. Scale-down of CPU and memory requires it.
	//
	// +optional
	Profile ProfileEstimator `json:"profile,omitempty"`
	// Size proposes a minimum size from the scale of the tenant's cluster.
	//
	// +optional
	Size SizeEstimator `json:"size,omitempty"`
}

// SizeEstimator proposes a size from the scale of the tenant's cluster (nodes, pods, objects, database size, request
// rate). A size table sets a minimum until the WorkloadProfile has a week of history, and a model fitted to the
// other tenants sizes components that have no WorkloadProfile yet. It never lowers a size.
type SizeEstimator struct {
	// Enabled turns this estimator on. Defaults to true.
	//
	// +optional
	Enabled *bool `json:"enabled,omitempty"`
}

// OOMEstimator multiplies the memory limit after an OOM kill.
type OOMEstimator struct {
	// FactorsPercent gives the new limit, as a percentage of the limit at the kill, for the first, second and later
	// consecutive OOM kills. The last value repeats. Each must be above 100. Defaults to [150, 300, 400].
	//
	// +optional
	// +kubebuilder:validation:MinItems=1
	// +kubebuilder:validation:MaxItems=8
	// +kubebuilder:validation:XValidation:rule="self.all(f, f > 100)",message="each factor must be greater than 100, so that the limit increases"
	// +listType=atomic
	FactorsPercent []Percent `json:"factorsPercent,omitempty"`
	// RepeatWithin is the longest gap between OOM kills that count as consecutive. An older kill triggers no scale-up.
	// Defaults to 30m.
	//
	// +optional
	// +kubebuilder:validation:XValidation:rule="duration(self) >= duration('0s') && duration(self) <= duration('8760h')",message="must be a duration between 0s and 8760h, such as 90s, 15m or 6h"
	RepeatWithin *metav1.Duration `json:"repeatWithin,omitempty"`
}

// UtilizationEstimator raises the size so that usage returns to a target percentage.
type UtilizationEstimator struct {
	// Enabled turns this estimator on. Defaults to true.
	//
	// +optional
	Enabled *bool `json:"enabled,omitempty"`
	// CPUTargetPercent is the target usage as a percentage of the CPU request. Defaults to 60.
	//
	// +optional
	CPUTargetPercent *Percent `json:"cpuTargetPercent,omitempty"`
	// MemoryTargetPercent is the target usage as a percentage of the memory limit. Defaults to 70.
	//
	// +optional
	MemoryTargetPercent *Percent `json:"memoryTargetPercent,omitempty"`
	// MaxStepPercent is the largest size after one scale-up, as a percentage of the current size. Must be above 100;
	// defaults to 200.
	//
	// +optional
	// +kubebuilder:validation:XValidation:rule="self > 100",message="must be greater than 100, so that a scale-up increases the size"
	MaxStepPercent *Percent `json:"maxStepPercent,omitempty"`
}

// ProfileEstimator applies the recommendation of the component's WorkloadProfile. Scale-down of CPU and memory requires
// it.
type ProfileEstimator struct {
	// Enabled turns this estimator on. Defaults to true.
	//
	// +optional
	Enabled *bool `json:"enabled,omitempty"`
	// TargetExceedance is the share of time in which CPU usage may exceed the CPU request, from 0.01% to 5%. A lower
	// value requests more CPU. A WorkloadProfile's own spec.targetExceedance takes precedence. Defaults to the
	// workload-recommender's --target-exceedance flag, which defaults to 0.25%.
	//
	// +optional
	// +kubebuilder:validation:MaxLength=5
	// +kubebuilder:validation:XValidation:rule="self.matches('^(5([.]00?)?|[1-4]([.][0-9]{1,2})?|0[.](0[1-9]|[1-9][0-9]?))%$')",message="must be a percentage from 0.01% to 5% with at most two decimals, such as 0.25%"
	TargetExceedance string `json:"targetExceedance,omitempty"`
}

// ScaleDownPolicy configures when and by how much an oversized component is scaled down.
type ScaleDownPolicy struct {
	// BelowPercent is the percentage of the current size that both recommendation and usage must stay below for the
	// whole window. Must be below 100. If unset, a request is lowered as soon as the change exceeds tolerancePercent,
	// and a change that lowers a limit or replaces pods waits for 40.
	//
	// +optional
	// +kubebuilder:validation:XValidation:rule="self < 100",message="must be less than 100, because a fully used component is not oversized"
	BelowPercent *Percent `json:"belowPercent,omitempty"`
	// Window is the stabilization window: how long a resource must be oversized before a scale-down. The highest
	// recommendation in the window is used. Defaults to 12h, and to 2h for a CPU request that changes in place if
	// belowPercent is unset.
	//
	// +optional
	// +kubebuilder:validation:XValidation:rule="duration(self) >= duration('0s') && duration(self) <= duration('8760h')",message="must be a duration between 0s and 8760h, such as 90s, 15m or 6h"
	Window *metav1.Duration `json:"window,omitempty"`
	// MaxStepPercent is the largest reduction in one scale-down, as a percentage of the current size. Must be below
	// 100; defaults to 25.
	//
	// +optional
	// +kubebuilder:validation:XValidation:rule="self < 100",message="must be less than 100, because a scale-down cannot remove the whole size"
	MaxStepPercent *Percent `json:"maxStepPercent,omitempty"`
	// History is the minimum usage history that the WorkloadProfile needs before a scale-down. Defaults to 24h.
	//
	// +optional
	// +kubebuilder:validation:XValidation:rule="duration(self) >= duration('0s') && duration(self) <= duration('8760h')",message="must be a duration between 0s and 8760h, such as 90s, 15m or 6h"
	History *metav1.Duration `json:"history,omitempty"`
	// Watch is the observation period after a scale-down. During it, further scale-downs are blocked, and an OOM kill,
	// usage above the scale-up threshold, an unready pod or a newly failing probe causes a rollback. Defaults to 1h.
	//
	// +optional
	// +kubebuilder:validation:XValidation:rule="duration(self) >= duration('0s') && duration(self) <= duration('8760h')",message="must be a duration between 0s and 8760h, such as 90s, 15m or 6h"
	Watch *metav1.Duration `json:"watch,omitempty"`
}

// FollowPolicy adjusts the CPU request in place to the daily load pattern: it is lowered while load is low, and raised
// before or as it returns. The memory request still covers the week's peak.
type FollowPolicy struct {
	// Enabled turns the adjustment on. It changes sizes only where mode.down is Auto. Defaults to false.
	//
	// +optional
	Enabled *bool `json:"enabled,omitempty"`
	// BelowPercent lowers a request to the needed amount when that is below this percentage of the request. Must be
	// below 100; defaults to 85.
	//
	// +optional
	// +kubebuilder:validation:XValidation:rule="self < 100",message="must be less than 100, because a fully used component is not oversized"
	BelowPercent *Percent `json:"belowPercent,omitempty"`
	// Window is how long CPU usage must stay low, and how long ago the last scale-up must be, before a request is
	// lowered. Defaults to 5m.
	//
	// +optional
	// +kubebuilder:validation:XValidation:rule="duration(self) >= duration('0s') && duration(self) <= duration('8760h')",message="must be a duration between 0s and 8760h, such as 90s, 15m or 6h"
	Window *metav1.Duration `json:"window,omitempty"`
	// ListRoomPercent is the headroom for bursts of LIST requests, as a percentage of the memory recommendation. The
	// limit of etcd and kube-apiserver is never lowered below it, and is raised to it if follow is enabled. At least
	// 100; defaults to 400.
	//
	// +optional
	// +kubebuilder:validation:XValidation:rule="self >= 100",message="must be at least 100, because a limit below the recommendation causes OOM kills"
	ListRoomPercent *Percent `json:"listRoomPercent,omitempty"`
}

// Bounds limits a container's CPU and memory. In a scaling policy it applies to the CPU request and the memory limit.
//
// +kubebuilder:validation:XValidation:rule="!has(self.min) || !has(self.max) || !has(self.min.cpu) || !has(self.max.cpu) || quantity(string(self.min.cpu)).compareTo(quantity(string(self.max.cpu))) <= 0",message="bounds.min.cpu must not be above bounds.max.cpu"
// +kubebuilder:validation:XValidation:rule="!has(self.min) || !has(self.max) || !has(self.min.memory) || !has(self.max.memory) || quantity(string(self.min.memory)).compareTo(quantity(string(self.max.memory))) <= 0",message="bounds.min.memory must not be above bounds.max.memory"
type Bounds struct {
	// Min is the lower bound. An unset resource has none.
	//
	// +optional
	Min BoundAmounts `json:"min,omitempty"`
	// Max is the upper bound. An unset resource has none.
	//
	// +optional
	Max BoundAmounts `json:"max,omitempty"`
}

// BoundAmounts is a bound on CPU (10m to 10k cores) and memory (32Mi to 1Pi). An unset resource is unbounded.
//
// +kubebuilder:validation:XValidation:rule="!has(self.cpu) || quantity(string(self.cpu)).compareTo(quantity('10m')) >= 0 && quantity(string(self.cpu)).compareTo(quantity('10k')) <= 0",message="cpu must be between 10m and 10k cores"
// +kubebuilder:validation:XValidation:rule="!has(self.memory) || quantity(string(self.memory)).compareTo(quantity('32Mi')) >= 0 && quantity(string(self.memory)).compareTo(quantity('1Pi')) <= 0",message="memory must be between 32Mi and 1Pi"
type BoundAmounts Quantities

// ReplicasPolicy is the range within which API servers are scaled horizontally.
//
// +kubebuilder:validation:XValidation:rule="self.min <= self.max",message="replicas.min must not be above replicas.max"
type ReplicasPolicy struct {
	// Min is the minimum number of API servers, from 1 to 9. Missing ones are added one at a time.
	//
	// +kubebuilder:validation:XValidation:rule="self >= 1 && self <= 9",message="the number of API servers must be between 1 and 9"
	Min int32 `json:"min"`
	// Max is the maximum number of API servers, from 1 to 9. A higher spec.replicas of the TenantCluster takes
	// precedence.
	//
	// +kubebuilder:validation:XValidation:rule="self >= 1 && self <= 9",message="the number of API servers must be between 1 and 9"
	Max int32 `json:"max"`
}

// Cooldown is the minimum time between a scale-up and the next resize.
type Cooldown struct {
	// Up is the time until the next scale-up for utilization. Emergency scale-ups ignore it. Defaults to 60s.
	//
	// +optional
	// +kubebuilder:validation:XValidation:rule="duration(self) >= duration('0s') && duration(self) <= duration('8760h')",message="must be a duration between 0s and 8760h, such as 90s, 15m or 6h"
	Up *metav1.Duration `json:"up,omitempty"`
	// Down is the time until a scale-down is allowed. Defaults to 6h.
	//
	// +optional
	// +kubebuilder:validation:XValidation:rule="duration(self) >= duration('0s') && duration(self) <= duration('8760h')",message="must be a duration between 0s and 8760h, such as 90s, 15m or 6h"
	Down *metav1.Duration `json:"down,omitempty"`
	// Boost is how long a CPU boost outlasts its need. Defaults to 1m.
	//
	// +optional
	// +kubebuilder:validation:XValidation:rule="duration(self) >= duration('0s') && duration(self) <= duration('8760h')",message="must be a duration between 0s and 8760h, such as 90s, 15m or 6h"
	Boost *metav1.Duration `json:"boost,omitempty"`
}

// OutcomePolicy configures when the result of a change is checked. Results appear in the status of the ScalingRecord.
type OutcomePolicy struct {
	// Early is the delay of the first check. Defaults to 15m.
	//
	// +optional
	// +kubebuilder:validation:XValidation:rule="duration(self) >= duration('0s') && duration(self) <= duration('8760h')",message="must be a duration between 0s and 8760h, such as 90s, 15m or 6h"
	Early *metav1.Duration `json:"early,omitempty"`
	// Late is the delay of the final check. Defaults to 24h.
	//
	// +optional
	// +kubebuilder:validation:XValidation:rule="duration(self) >= duration('0s') && duration(self) <= duration('8760h')",message="must be a duration between 0s and 8760h, such as 90s, 15m or 6h"
	Late *metav1.Duration `json:"late,omitempty"`
}

// RestartsPolicy configures restarts of pods that need one to make full use of a new size, such as an API server whose
// GOMEMLIMIT is out of date.
type RestartsPolicy struct {
	// QuietFor is how long there must be no OOM kill and no resize before the rolling restart begins. Defaults to 15m.
	//
	// +optional
	// +kubebuilder:validation:XValidation:rule="duration(self) >= duration('0s') && duration(self) <= duration('8760h')",message="must be a duration between 0s and 8760h, such as 90s, 15m or 6h"
	QuietFor *metav1.Duration `json:"quietFor,omitempty"`
}

// CausesPolicy configures root cause analysis.
type CausesPolicy struct {
	// Enabled reports root causes, and blocks a CPU scale-up that would not fix the diagnosed cause. Defaults to true.
	//
	// +optional
	Enabled *bool `json:"enabled,omitempty"`
}

package v1alpha1

import (
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

// AlgorithmAnnotation on a workload selects the algorithm of its WorkloadProfile, unless spec.algorithm is set.
const AlgorithmAnnotation = "metapilot.io/algorithm"

// Condition types of a WorkloadProfile, in addition to Ready and Stalled.
const (
	// TargetFoundCondition is true if the workload exists. While it is false, the profile keeps its history and is not
	// updated.
	TargetFoundCondition = "TargetFound"
	// AlgorithmKnownCondition is true if the requested algorithm exists.
	AlgorithmKnownCondition = "AlgorithmKnown"
	// SourcesAnswerCondition is true if every usage source returns complete and valid data.
	SourcesAnswerCondition = "SourcesAnswer"
	// CheckpointSavedCondition is true if the usage history is saved in a WorkloadProfileCheckpoint.
	CheckpointSavedCondition = "CheckpointSaved"
)

// NothingSeenReason is the reason of Ready=False for a WorkloadProfile that still lacks the first samples of a container.
const NothingSeenReason = "NothingSeen"

// WorkloadProfileStatus is the observed usage of a workload and the resulting recommendations.
type WorkloadProfileStatus struct {
	// ObservedGeneration is the metadata.generation that this status describes.
	//
	// +optional
	ObservedGeneration int64 `json:"observedGeneration,omitempty"`
	// LastHandledReconcileAt is the last value of the reconcile.fluxcd.io/requestedAt annotation that the controller
	// has handled. Change the annotation to request a reconcile.
	//
	// +optional
	LastHandledReconcileAt string `json:"lastHandledReconcileAt,omitempty"`
	// Algorithm is the algorithm in use.
	//
	// +optional
	Algorithm string `json:"algorithm,omitempty"`
	// TargetExceedance is the target exceedance in use. Unset unless the algorithm is auto.
	//
	// +optional
	TargetExceedance string `json:"targetExceedance,omitempty"`
	// Replicas is the number of replicas observed within the last day. Peaks are those of the replica with the highest
	// usage.
	//
	// +optional
	Replicas int32 `json:"replicas,omitempty"`
	// LastSample is the time of the newest usage sample.
	//
	// +optional
	LastSample *metav1.Time `json:"lastSample,omitempty"`
	// Sources reports the health of each usage source.
	//
	// +optional
	// +listType=map
	// +listMapKey=name
	Sources []ProfileSource `json:"sources,omitempty"`
	// Containers reports the usage and recommendations of each container.
	//
	// +optional
	// +listType=map
	// +listMapKey=name
	Containers []ContainerProfile `json:"containers,omitempty"`
	// Conditions are Ready, Stalled, TargetFound, AlgorithmKnown, SourcesAnswer and CheckpointSaved.
	//
	// +optional
	// +listType=map
	// +listMapKey=type
	Conditions []metav1.Condition `json:"conditions,omitempty"`
}

// ProfileSource is the health of one usage source.
type ProfileSource struct {
	// Name is the name of the source, such as metrics-server or prometheus.
	Name string `json:"name"`
	// LastSample is the time of the source's newest sample for this workload.
	//
	// +optional
	LastSample *metav1.Time `json:"lastSample,omitempty"`
	// Fault describes the source's current error. Empty if it is healthy.
	//
	// +optional
	Fault string `json:"fault,omitempty"`
}

// ContainerProfile is the usage and recommendation of one container, over all replicas.
type ContainerProfile struct {
	// Name is the name of the container.
	Name string `json:"name"`
	// Recommended is the recommended size. Limits keep the workload's ratio to requests, which preserves the QoS class.
	//
	// +optional
	Recommended Size `json:"recommended,omitempty"`
	// CPU is the CPU usage and recommendation, in cores.
	//
	// +optional
	CPU ResourceProfile `json:"cpu,omitempty"`
	// Memory is the memory usage and recommendation, in bytes.
	//
	// +optional
	Memory ResourceProfile `json:"memory,omitempty"`
	// OOMFloor is the minimum memory recommendation derived from OOM kills. Unset if there is none.
	//
	// +optional
	OOMFloor *OOMFloor `json:"oomFloor,omitempty"`
	// BadSamples counts discarded samples by reason.
	//
	// +optional
	// +listType=map
	// +listMapKey=fault
	BadSamples []BadSamples `json:"badSamples,omitempty"`
}

// ResourceProfile is the usage and recommendation of one resource.
type ResourceProfile struct {
	// Target is the recommendation: the CPU request, or the memory that must be available to the container.
	//
	// +optional
	Target *resource.Quantity `json:"target,omitempty"`
	// Lower is the lower bound of the recommendation. A smaller size is insufficient.
	//
	// +optional
	Lower *resource.Quantity `json:"lower,omitempty"`
	// Upper is the upper bound of the recommendation. A larger size is wasteful.
	//
	// +optional
	Upper *resource.Quantity `json:"upper,omitempty"`
	// Uncapped is the target before the maximum in spec.containers is applied.
	//
	// +optional
	Uncapped *resource.Quantity `json:"uncapped,omitempty"`
	// Reason explains the target.
	//
	// +optional
	Reason string `json:"reason,omitempty"`
	// MarginPercent is the margin that the auto algorithm adds to its estimate of CPU usage. It grows while usage exceeds
	// the recommendation more often than the target exceedance allows. Unset for memory and other algorithms.
	//
	// +optional
	MarginPercent *int32 `json:"marginPercent,omitempty"`
	// Samples is the number of accepted samples.
	//
	// +optional
	Samples int64 `json:"samples,omitempty"`
	// Since is the start of the usage history.
	//
	// +optional
	Since *metav1.Time `json:"since,omitempty"`
	// AsleepSeconds is how long the workload has had no pods since the start of the history. That time counts neither
	// as history nor as a gap.
	//
	// +optional
	AsleepSeconds int64 `json:"asleepSeconds,omitempty"`
	// GapsPercent is the percentage of the last 24 hours awake, or of the history if that is shorter, without samples.
	//
	// +optional
	GapsPercent int32 `json:"gapsPercent"`
	// Usage gives percentiles for the replica with the highest usage, over several windows.
	//
	// +optional
	// +listType=map
	// +listMapKey=window
	Usage []UsageWindow `json:"usage,omitempty"`
	// Mean is the mean CPU usage of a replica over about a week. Unset for memory.
	//
	// +optional
	Mean *resource.Quantity `json:"mean,omitempty"`
	// StdDev is the standard deviation of a replica's CPU usage over about a week. Unset for memory.
	//
	// +optional
	StdDev *resource.Quantity `json:"stdDev,omitempty"`
	// Usual is the memory usage that recurs or lasts: the third-highest 3-hour peak of the week, or the lowest 5-minute
	// peak of the last hour if that is higher. Unset for CPU, and during the first hour.
	//
	// +optional
	Usual *resource.Quantity `json:"usual,omitempty"`
	// GrowthPerHour is the trend of peak usage over the last six hours.
	//
	// +optional
	GrowthPerHour *resource.Quantity `json:"growthPerHour,omitempty"`
	// Recent lists the half-hourly peaks of the last 24 hours, oldest first, in millicores or MiB. A value of -1 means
	// no data.
	//
	// +optional
	// +kubebuilder:validation:MaxItems=48
	// +listType=atomic
	Recent []int64 `json:"recent,omitempty"`
	// Algorithms lists each algorithm's recommendation, before adjustment for OOM kills, gaps and bounds.
	//
	// +optional
	// +listType=map
	// +listMapKey=name
	Algorithms []AlgorithmProfile `json:"algorithms,omitempty"`
}

// UsageWindow gives percentiles of peak usage: of 5-minute peaks over 1h and 24h, and of 3-hour peaks over 168h.
type UsageWindow struct {
	// Window is 1h, 24h or 168h.
	Window string `json:"window"`
	// P50 is the median.
	P50 resource.Quantity `json:"p50"`
	// P90 is the 90th percentile.
	P90 resource.Quantity `json:"p90"`
	// P95 is the 95th percentile.
	P95 resource.Quantity `json:"p95"`
	// P99 is the 99th percentile.
	P99 resource.Quantity `json:"p99"`
	// Max is the maximum.
	Max resource.Quantity `json:"max"`
}

// AlgorithmProfile is one algorithm's recommendation and its backtest against actual usage.
type AlgorithmProfile struct {
	// Name is the name of the algorithm.
	Name string `json:"name"`
	// Chosen is true if the auto algorithm currently selects this one. It selects one only for memory.
	//
	// +optional
	Chosen bool `json:"chosen,omitempty"`
	// Target is the recommendation.
	//
	// +optional
	Target *resource.Quantity `json:"target,omitempty"`
	// Lower is the lower bound of the recommendation.
	//
	// +optional
	Lower *resource.Quantity `json:"lower,omitempty"`
	// Upper is the upper bound of the recommendation.
	//
	// +optional
	Upper *resource.Quantity `json:"upper,omitempty"`
	// Score is the recent cost of the recommendations: a weighted sum of idle capacity, time exceeded and number of
	// changes. Lower is better. Unset during the first day.
	//
	// +optional
	Score *resource.Quantity `json:"score,omitempty"`
	// IdlePercent is the percentage of the recommended request that was unused.
	//
	// +optional
	IdlePercent *int32 `json:"idlePercent,omitempty"`
	// Exceeded is the fraction of time in which usage exceeded the recommendation.
	//
	// +optional
	Exceeded *resource.Quantity `json:"exceeded,omitempty"`
	// ChangesPerDay is how often the recommendation changed.
	//
	// +optional
	ChangesPerDay *resource.Quantity `json:"changesPerDay,omitempty"`
	// Reason explains the recommendation, or why there is none.
	//
	// +optional
	Reason string `json:"reason,omitempty"`
}

// OOMFloor is the minimum memory recommendation derived from OOM kills.
type OOMFloor struct {
	// Bytes is the minimum.
	Bytes resource.Quantity `json:"bytes"`
	// Limit is the memory limit at the last OOM kill, or the observed peak if that is higher.
	Limit resource.Quantity `json:"limit"`
	// LastKill is the time of the last OOM kill.
	LastKill metav1.Time `json:"lastKill"`
	// Kills is the number of OOM kills since the floor was first set.
	Kills int32 `json:"kills"`
	// ContraryHours is the number of hours since the last kill with usage well below the floor. At 168 the floor is
	// removed.
	ContraryHours int32 `json:"contraryHours"`
}

// BadSamples counts the samples discarded for one reason.
type BadSamples struct {
	// Fault is Invalid, OutOfOrder, Future or ClockJump.
	Fault string `json:"fault"`
	// Count is the number of samples, capped at 255.
	Count int32 `json:"count"`
}

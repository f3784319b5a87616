package v1alpha1

import (
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
)

// ClusterScalerStatus is the observed state of a ClusterScaler.
type ClusterScalerStatus struct {
	// ObservedGeneration is the metadata.generation that this status describes.
	//
	// +optional
	ObservedGeneration int64 `json:"observedGeneration,omitempty"`
	// LastHandledReconcileAt is the last value of the reconcile.fluxcd.io/requestedAt annotation that the controller
	// has handled. Change the annotation to request a reconcile.
	//
	// +optional
	LastHandledReconcileAt string `json:"lastHandledReconcileAt,omitempty"`
	// Mode is the effective mode of components that have no mode of their own.
	//
	// +optional
	Mode ScalingMode `json:"mode,omitempty"`
	// Policy lists each explicitly set field of the effective policy and the object that set it. Fields not listed use
	// the built-in defaults.
	//
	// +optional
	// +kubebuilder:validation:MaxItems=400
	// +listType=atomic
	Policy []PolicyValue `json:"policy,omitempty"`
	// Probe is the result of probing the tenant's API. Unset for plain workloads.
	//
	// +optional
	Probe *ProbeStatus `json:"probe,omitempty"`
	// Components reports the size, pending changes and recent history of each component.
	//
	// +optional
	// +listType=map
	// +listMapKey=name
	Components []ScaledComponent `json:"components,omitempty"`
	// Scale is the size of the tenant's cluster, as last scraped from its API servers and etcd.
	//
	// +optional
	Scale *ClusterScale `json:"scale,omitempty"`
	// Conditions are Ready, Reconciling, Stalled, UsageKnown and NodesFit. Reconciling and Stalled are present only
	// while true, and either makes Ready false.
	//
	// +optional
	// +listType=map
	// +listMapKey=type
	Conditions []metav1.Condition `json:"conditions,omitempty"`
}

// PolicyValue is one field of the effective policy.
type PolicyValue struct {
	// Component is the component that the value applies to. If unset, it applies to all components without a value of
	// their own.
	//
	// +optional
	Component string `json:"component,omitempty"`
	// Field is the path of the field, such as scaleDown.belowPercent.
	Field string `json:"field"`
	// Value is the effective value.
	Value string `json:"value"`
	// From is the object that set the value, such as "ScalingPolicy metapilot-system/fleet".
	From string `json:"from"`
}

// ProbeState is the result of probing a tenant's API.
type ProbeState string

// Values of ProbeState.
const (
	// ProbeAnswers means that the last probe succeeded.
	ProbeAnswers ProbeState = "Answers"
	// ProbeFailing means that the last probe failed. Scale-down is blocked.
	ProbeFailing ProbeState = "Failing"
	// ProbeUnknown means that there is no recent result. Scale-down is blocked.
	ProbeUnknown ProbeState = "Unknown"
	// ProbeOff means that probing is disabled and blocks nothing.
	ProbeOff ProbeState = "Off"
)

// ProbeStatus is the result of probing a tenant's API through its endpoint. It is updated only when the result changes.
type ProbeStatus struct {
	// State is Answers (healthy), Failing, Unknown (no recent result) or Off (probing is disabled). Failing and Unknown
	// block scale-down.
	State ProbeState `json:"state"`
	// Since is when this state began. Unset if unknown.
	//
	// +optional
	Since *metav1.Time `json:"since,omitempty"`
	// Says describes the failure, or why there is no result.
	//
	// +optional
	Says string `json:"says,omitempty"`
	// Outage is the most recent period in which the probe failed.
	//
	// +optional
	Outage *Outage `json:"outage,omitempty"`
}

// Outage is a period in which a tenant's probe failed. Only a successful probe ends it.
type Outage struct {
	// Since is when the probe began to fail.
	Since metav1.Time `json:"since"`
	// Until is when the probe succeeded again. Unset while the outage lasts.
	//
	// +optional
	Until *metav1.Time `json:"until,omitempty"`
}

// ScaledComponent is the scaling state of one component.
type ScaledComponent struct {
	// Name is the name of the component.
	Name string `json:"name"`
	// TargetUID is the UID of the TenantCluster, or "<workload UID>/<container>" for a plain workload.
	//
	// +optional
	TargetUID types.UID `json:"targetUID,omitempty"`
	// Size is the desired size of each container.
	//
	// +optional
	Size Size `json:"size,omitempty"`
	// Boosts lists the running pods that request more CPU than size for the moment.
	//
	// +optional
	// +listType=atomic
	Boosts []Boost `json:"boosts,omitempty"`
	// Declared is the size in the pod template. Set only for a workload whose template the cluster-scaler never writes.
	//
	// +optional
	Declared *Size `json:"declared,omitempty"`

	// DryRunReason explains why decisions are dry runs even in mode Auto, such as an active VerticalPodAutoscaler.
	//
	// +optional
	DryRunReason string `json:"dryRunReason,omitempty"`

	// DeclaredCPU is the CPU request that a plain workload had before the cluster-scaler changed it.
	//
	// +optional
	DeclaredCPU *resource.Quantity `json:"declaredCPU,omitempty"`
	// LeastRequests is what each container would request with mode.down Auto on packed nodes, to within 10%. Unset
	// until the WorkloadProfile has enough history. If declared is set, packing is not assumed.
	//
	// +optional
	LeastRequests Quantities `json:"leastRequests,omitzero"`
	// Hibernated is true while the tenant has no pods on purpose. That time does not count for any window.
	//
	// +optional
	Hibernated bool `json:"hibernated,omitempty"`
	// BoostedFrom is the CPU request that the pods in boosts return to. Unset if there is no boost.
	//
	// +optional
	BoostedFrom *resource.Quantity `json:"boostedFrom,omitempty"`
	// MeanCPU is the mean CPU usage of a pod over about a week, to within 10%. Unset if unknown.
	//
	// +optional
	MeanCPU *resource.Quantity `json:"meanCPU,omitempty"`
	// Packed is true while all pods run on nodes that a NodeGroup packs. A CPU request without a limit that can be
	// changed in place then follows the mean and the standard deviation of its usage.
	//
	// +optional
	Packed bool `json:"packed,omitempty"`
	// Replicas is the desired number of pods. Unset if unknown.
	//
	// +optional
	Replicas int32 `json:"replicas,omitempty"`
	// Would previews the next change as if every mode were DryRun, including a blocked one. Unset if no change is
	// needed.
	//
	// +optional
	Would *Rehearsal `json:"would,omitempty"`
	// Says explains the current size.
	//
	// +optional
	Says string `json:"says,omitempty"`
	// WhyNotSmaller explains what prevents a scale-down, or what one would save.
	//
	// +optional
	WhyNotSmaller string `json:"whyNotSmaller,omitempty"`
	// Held is a change that a guard is blocking.
	//
	// +optional
	Held *HeldChange `json:"held,omitempty"`
	// Causes lists the diagnosed root causes of degradation, highest confidence first.
	//
	// +optional
	// +kubebuilder:validation:MaxItems=4
	// +listType=map
	// +listMapKey=type
	Causes []Cause `json:"causes,omitempty"`
	// Turn is set while a scale-down waits only for its place in the fleet's scale-down queue, also in DryRun mode.
	//
	// +optional
	Turn *Turn `json:"turn,omitempty"`
	// Waits names a pod that does not have the desired size yet, and gives the reason.
	//
	// +optional
	Waits string `json:"waits,omitempty"`
	// UsageUnknown explains why usage metrics are unavailable. While it is set, there is no scale-up for utilization
	// and no scale-down; OOM kills still trigger a scale-up.
	//
	// +optional
	UsageUnknown string `json:"usageUnknown,omitempty"`
	// Autoscaler names the requests that are left unchanged because a HorizontalPodAutoscaler scales on their
	// utilization.
	//
	// +optional
	Autoscaler string `json:"autoscaler,omitempty"`
	// RestartDebt explains why the pods need a restart to make full use of their size. Unset if they do not.
	//
	// +optional
	RestartDebt string `json:"restartDebt,omitempty"`
	// Grown is the time of the last scale-up.
	//
	// +optional
	Grown *metav1.Time `json:"grown,omitempty"`
	// Shrunk is the time of the last scale-down.
	//
	// +optional
	Shrunk *metav1.Time `json:"shrunk,omitempty"`
	// Idle tracks how long each resource has been oversized.
	//
	// +optional
	Idle *Idle `json:"idle,omitempty"`
	// Crowded is when the API servers began to queue or reject requests because all API Priority and Fairness seats
	// were in use. Set only if replicas are autoscaled.
	//
	// +optional
	Crowded *metav1.Time `json:"crowded,omitempty"`
	// Needed is when the current number of API servers was last needed, accurate to a few hours. Set only if replicas
	// are autoscaled.
	//
	// +optional
	Needed *metav1.Time `json:"needed,omitempty"`
	// Yields is the end of the period in which the cluster-scaler keeps a size that another field manager set on a
	// plain workload. It may be in the past.
	//
	// +optional
	Yields *metav1.Time `json:"yields,omitempty"`
	// Kills lists the most recent OOM kills, oldest first.
	//
	// +optional
	// +kubebuilder:validation:MaxItems=16
	// +listType=atomic
	Kills []OOMKill `json:"kills,omitempty"`
	// LastRecord is the name of the ScalingRecord of the latest decision.
	//
	// +optional
	LastRecord string `json:"lastRecord,omitempty"`
}

// Rehearsal is a dry-run preview of the next change to a component.
type Rehearsal struct {
	// Decision is Up, Down, Follow, Revert or Restart, or Hold if a guard would block the change.
	Decision Decision `json:"decision"`
	// To is the size after the next step.
	//
	// +optional
	To Size `json:"to,omitempty"`
	// Guard is the guard that would block the change.
	//
	// +optional
	Guard string `json:"guard,omitempty"`
}

// Turn is a scale-down in the fleet's scale-down queue. The queue is ordered by lowest risk, then by largest saving.
type Turn struct {
	// To is the size after the scale-down.
	To Size `json:"to"`
	// Saving is the total over all pods.
	Saving Saving `json:"saving"`
	// Risk is the risk score in points. Lower scores go first.
	Risk int32 `json:"risk"`
	// Risks lists the factors of the risk score.
	//
	// +optional
	// +listType=atomic
	Risks []string `json:"risks,omitempty"`
	// Since is when the scale-down entered the queue.
	Since metav1.Time `json:"since"`
	// DryRun is true if the scale-down would only be recorded, not applied.
	//
	// +optional
	DryRun bool `json:"dryRun,omitempty"`
}

// Idle tracks how long each resource has been oversized. A period restarts when usage or the recommendation rises, or
// when data is missing for too long.
type Idle struct {
	// CPU tracks the CPU request.
	//
	// +optional
	CPU *IdleResource `json:"cpu,omitempty"`
	// Memory tracks the memory limit.
	//
	// +optional
	Memory *IdleResource `json:"memory,omitempty"`
	// MemoryRequest tracks the memory request.
	//
	// +optional
	MemoryRequest *IdleResource `json:"memoryRequest,omitempty"`
	// Replicas tracks surplus API servers. Its field highest is the number of API servers that would have been enough.
	//
	// +optional
	Replicas *IdleResource `json:"replicas,omitempty"`
}

// IdleResource is the period for which one resource has been oversized.
type IdleResource struct {
	// Since is the start of the period.
	Since metav1.Time `json:"since"`
	// Seen is the time of the last observation, as of the last status write.
	Seen metav1.Time `json:"seen"`
	// Unknown is when usage data became unavailable or the tenant's probe began to fail. Unset otherwise.
	//
	// +optional
	Unknown *metav1.Time `json:"unknown,omitempty"`
	// Highest is the highest need during the period. No scale-down goes below it.
	Highest resource.Quantity `json:"highest"`
}

// HeldChange is a change that a guard is blocking.
type HeldChange struct {
	// Guard is the name of the guard.
	Guard string `json:"guard"`
	// Reason explains why the change is blocked.
	Reason string `json:"reason"`
	// Wants is the size that the change would set.
	//
	// +optional
	Wants Size `json:"wants,omitempty"`
	// Since is when this guard began to block the change.
	Since metav1.Time `json:"since"`
	// Until is the earliest time at which the guard may allow the change. Unset if unknown.
	//
	// +optional
	Until *metav1.Time `json:"until,omitempty"`
}

// OOMKill is one termination of a container for lack of memory.
type OOMKill struct {
	// Pod is the name of the pod.
	Pod string `json:"pod"`
	// Container is the container ID, which identifies the kill.
	Container string `json:"container"`
	// Time is when the container terminated, in whole seconds, as reported by the kubelet.
	Time metav1.Time `json:"time"`
	// Limit is the memory limit at that time, in bytes.
	Limit int64 `json:"limit"`
	// RequestAtKill is the memory request at that time, in bytes. Set only if there was no limit.
	//
	// +optional
	RequestAtKill int64 `json:"requestAtKill,omitempty"`

	// Unlabeled is true if the container runtime reported only exit code 137, and no probe, eviction or deletion
	// explains it. With the systemd cgroup driver, containerd can report an OOM kill that way.
	//
	// +optional
	Unlabeled bool `json:"unlabeled,omitempty"`

	// Cause is empty for an OOM kill at the container's own limit, ExitAtLimit for any other exit near the limit (such
	// as after a failed liveness probe), Evicted for an eviction under node memory pressure, or NodeOOM for an OOM kill
	// far below the limit on a node that ran out of memory.
	//
	// +optional
	Cause string `json:"cause,omitempty"`
	// Used is the container's last observed working set in bytes. Set only if the cause was derived from it.
	//
	// +optional
	Used int64 `json:"used,omitempty"`
}

// Values of OOMKill.Cause.
const (
	KillCauseExitAtLimit = "ExitAtLimit"
	KillCauseEvicted     = "Evicted"
	KillCauseNodeOOM     = "NodeOOM"
)

// OOMKilled reports whether the termination counts as an OOM kill.
func (k *OOMKill) OOMKilled() bool { return k.Cause == "" || k.Cause == KillCauseNodeOOM }

// ClusterScale is the size of a tenant's cluster. It is updated on a change of more than 20%, and twice a day.
type ClusterScale struct {
	// At is the time of the measurement.
	At metav1.Time `json:"at"`
	// Nodes is the number of nodes.
	Nodes int64 `json:"nodes"`
	// Pods is the number of pods.
	Pods int64 `json:"pods"`
	// Objects is the number of stored API objects.
	Objects int64 `json:"objects"`
	// Bytes is the size of the etcd database in use.
	Bytes resource.Quantity `json:"bytes"`
	// Requests is the number of API requests served per second, excluding watches and rejected requests.
	Requests int64 `json:"requests"`
}

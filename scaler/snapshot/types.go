package snapshot

import (
	"time"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/render"
)

// Version of the format. It is raised when an older program would read a file wrongly.
const Version = 1

// kind is how a file says what it is.
const kind = "metapilot-snapshot"

// Header is the first line.
type Header struct {
	Kind    string `json:"kind"`
	Version int    `json:"version"`
	// From when to when usage is told, in steps of so many seconds.
	From        time.Time `json:"from"`
	To          time.Time `json:"to"`
	StepSeconds int       `json:"stepSeconds"`
	// AdviceSeconds are between two recommendations.
	AdviceSeconds int `json:"adviceSeconds"`
	// Usage is where it is from: a Prometheus, or what the workload-recommender keeps.
	Usage string `json:"usage"`
	// NodeGroups is nil if there were none. It is a pointer so that headers stay comparable.
	NodeGroups *[]v1alpha1.ReportNodeGroup `json:"nodeGroups,omitempty"`
}

// Step of the usage.
func (h *Header) Step() time.Duration { return time.Duration(h.StepSeconds) * time.Second }

// Steps are how many there are.
func (h *Header) Steps() int { return int(h.To.Sub(h.From) / h.Step()) }

// Policy is a ScalingPolicy without its free text.
type Policy struct {
	Namespace string                     `json:"namespace"`
	Name      string                     `json:"name"`
	Spec      v1alpha1.ScalingPolicySpec `json:"spec"`
}

// Scaler is a ClusterScaler without its free text, and what is known of its components.
type Scaler struct {
	Namespace  string                     `json:"namespace"`
	Name       string                     `json:"name"`
	Labels     map[string]string          `json:"labels,omitempty"`
	Tenant     string                     `json:"tenant,omitempty"` // empty for workloads
	Spec       v1alpha1.ClusterScalerSpec `json:"spec"`
	Components []Component                `json:"components,omitempty"`
	// Created is when the TenantCluster was created. It is zero for workloads.
	Created time.Time `json:"created,omitzero"`
	// Partial is set if Prometheus flagged the usage data as incomplete.
	Partial bool `json:"partial,omitempty"`
}

// PartialWarning is the warning for a snapshot in which this many ClusterScalers have Partial set.
func PartialWarning(scalers int) string {
	return "Prometheus returned partial responses for " + render.Count(scalers, "ClusterScaler") + ", so usage may be understated"
}

// Component of what a ClusterScaler looks after.
type Component struct {
	Name       string        `json:"name"`
	Quorum     bool          `json:"quorum,omitempty"`
	Replaced   bool          `json:"replaced,omitempty"`   // its pods are replaced when its size is written
	GoMemLimit bool          `json:"goMemLimit,omitempty"` // its program is told its memory limit when a pod starts
	Replicas   int32         `json:"replicas"`
	Size       v1alpha1.Size `json:"size"`             // now
	Began      v1alpha1.Size `json:"began"`            // at the beginning of the usage
	Initial    v1alpha1.Size `json:"initial,omitzero"` // without any decision of the scaler; Began stands in if it is missing
	Kills      []Kill        `json:"kills,omitempty"`
	Changes    []Change      `json:"changes,omitempty"`
	// Unknown says why there is no usage.
	Unknown string `json:"unknown,omitempty"`
	// CPU in thousandths of a core, and memory in MiB, that the hungriest replica has used in each step; -1 where nobody knows.
	CPU    []int32 `json:"cpu,omitempty"`
	Memory []int32 `json:"memory,omitempty"`
	Advice Advice  `json:"advice,omitzero"`
}

// Kill is a container killed for want of memory.
type Kill struct {
	At    time.Time `json:"at"`
	Limit int64     `json:"limit"` // bytes
}

// Change of the size that was carried out.
type Change struct {
	At       time.Time         `json:"at"`
	Decision v1alpha1.Decision `json:"decision"`
	From     v1alpha1.Size     `json:"from"`
	To       v1alpha1.Size     `json:"to"`
}

// Advice is what a WorkloadProfile would have said through all the time, by the usage alone: what kills teach is learnt in a replay, from its own.
type Advice struct {
	Algorithm string  `json:"algorithm"`
	CPU       Advised `json:"cpu"`
	Memory    Advised `json:"memory"`
}

// Advised of one resource, in thousandths of a core or MiB, at each time of advice.
type Advised struct {
	Target   []int32 `json:"target"`
	Upper    []int32 `json:"upper"`
	Uncapped []int32 `json:"uncapped,omitempty"` // left out if it is the target
	Peak     []int32 `json:"peak"`               // of a week
	Gaps     []int32 `json:"gaps,omitempty"`     // percent of the last day; left out if there are none
	// Older snapshots lack these three.
	Mean   []int32 `json:"mean,omitempty"`   // of CPU
	StdDev []int32 `json:"stdDev,omitempty"` // of CPU
	Usual  []int32 `json:"usual,omitempty"`  // of memory
}

// line of the file after the first one has one of these.
type line struct {
	Policy *Policy `json:"policy,omitempty"`
	Scaler *Scaler `json:"scaler,omitempty"`
	End    *end    `json:"end,omitempty"`
}

// end tells that nothing was cut off.
type end struct {
	Policies int `json:"policies"`
	Scalers  int `json:"scalers"`
}

package snapshot

import (
	"time"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/format/render"
)

// Version is the format's version. It is raised when an older reader would misread a file.
const Version = 1

// kind identifies a snapshot file.
const kind = "metapilot-snapshot"

// Header is the first line of a snapshot file.
type Header struct {
	Kind    string `json:"kind"`
	Version int    `json:"version"`
	// From and To are the recorded period, and StepSeconds is the interval of its samples.
	From        time.Time `json:"from"`
	To          time.Time `json:"to"`
	StepSeconds int       `json:"stepSeconds"`
	// AdviceSeconds is the interval between recommendations.
	AdviceSeconds int `json:"adviceSeconds"`
	// Usage names the source of the usage data, such as prometheus or checkpoints.
	Usage string `json:"usage"`
	// NodeGroups is nil if there were none. It is a pointer so that headers stay comparable.
	NodeGroups *[]v1alpha1.ReportNodeGroup `json:"nodeGroups,omitempty"`
}

// Step returns the interval between samples.
func (h *Header) Step() time.Duration { return time.Duration(h.StepSeconds) * time.Second }

// Steps returns the number of samples in a series.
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

// Component is the history of one scaled component.
type Component struct {
	Name       string        `json:"name"`
	Quorum     bool          `json:"quorum,omitempty"`
	Replaced   bool          `json:"replaced,omitempty"`   // a resize replaces its pods
	GoMemLimit bool          `json:"goMemLimit,omitempty"` // GOMEMLIMIT is set when a pod starts
	Packed     bool          `json:"packed,omitempty"`     // its pods ran on packed nodes when the snapshot was taken
	Replicas   int32         `json:"replicas"`
	Size       v1alpha1.Size `json:"size"`             // when the snapshot was taken
	Began      v1alpha1.Size `json:"began"`            // the size at the start of the period
	Initial    v1alpha1.Size `json:"initial,omitzero"` // without autoscaling; defaults to Began
	Kills      []Kill        `json:"kills,omitempty"`
	Changes    []Change      `json:"changes,omitempty"`
	// Unknown says why there is no usage.
	Unknown string `json:"unknown,omitempty"`
	// CPU and Memory are the busiest replica's usage in each step, in millicores and MiB. Missing samples are -1.
	CPU    []int32 `json:"cpu,omitempty"`
	Memory []int32 `json:"memory,omitempty"`
	Advice Advice  `json:"advice,omitzero"`
}

// Kill is an OOM kill.
type Kill struct {
	At    time.Time `json:"at"`
	Limit int64     `json:"limit"` // bytes
}

// Change is an applied resize.
type Change struct {
	At       time.Time         `json:"at"`
	Decision v1alpha1.Decision `json:"decision"`
	From     v1alpha1.Size     `json:"from"`
	To       v1alpha1.Size     `json:"to"`
}

// Advice is what a WorkloadProfile would have recommended from usage alone. A replay adds the effect of its OOM kills.
type Advice struct {
	Algorithm string       `json:"algorithm"`
	CPU       AdviceSeries `json:"cpu"`
	Memory    AdviceSeries `json:"memory"`
}

// AdviceSeries has the recommendations for one resource at each advice interval, in millicores or MiB.
type AdviceSeries struct {
	Target   []int32 `json:"target"`
	Upper    []int32 `json:"upper"`
	Uncapped []int32 `json:"uncapped,omitempty"` // omitted if equal to Target
	Peak     []int32 `json:"peak"`               // weekly peak
	Gaps     []int32 `json:"gaps,omitempty"`     // percent of the last day without samples; omitted if zero
	// Older snapshots lack the next three. See model.Recommendation for their meaning.
	Mean   []int32 `json:"mean,omitempty"`   // CPU only
	StdDev []int32 `json:"stdDev,omitempty"` // CPU only
	Usual  []int32 `json:"usual,omitempty"`  // memory only
}

// line is any line after the header. Exactly one field is set.
type line struct {
	Policy *Policy `json:"policy,omitempty"`
	Scaler *Scaler `json:"scaler,omitempty"`
	End    *end    `json:"end,omitempty"`
}

// end is the last line. Its counts detect a truncated file.
type end struct {
	Policies int `json:"policies"`
	Scalers  int `json:"scalers"`
}

// Package vpa drives the packages of the Vertical Pod Autoscaler v1.8.1 without an API server or a clock. The caller
// feeds the recommender and consults the updater's rule as often as VPA's loops would.
package vpa

import (
	"fmt"
	"time"

	vpalogic "k8s.io/autoscaler/vertical-pod-autoscaler/pkg/recommender/logic"
	vpamodel "k8s.io/autoscaler/vertical-pod-autoscaler/pkg/recommender/model"
	vpautil "k8s.io/autoscaler/vertical-pod-autoscaler/pkg/recommender/util"

	"github.com/metapilot/metapilot/recommender/model"
)

const day = 24 * time.Hour

// Settings are flags of VPA's recommender.
type Settings struct {
	CPUPercentile      float64       // --target-cpu-percentile
	LowerCPUPercentile float64       // --recommendation-lower-bound-cpu-percentile
	Margin             float64       // --recommendation-margin-fraction
	CPUHalfLife        time.Duration // --cpu-histogram-decay-half-life
}

var (
	// Default are VPA's defaults.
	Default = Settings{CPUPercentile: 0.9, LowerCPUPercentile: 0.5, Margin: 0.15, CPUHalfLife: day}
	// Gardener are the settings for Gardener's hosted control planes. bench/README.md has the sources.
	Gardener = Settings{CPUPercentile: 0.9, LowerCPUPercentile: 0.7, Margin: 0.05, CPUHalfLife: 15 * time.Minute}
)

func (s Settings) String() string {
	return fmt.Sprintf("p%.4g + %.4g%%, half-life %gh", 100*s.CPUPercentile, 100*s.Margin, s.CPUHalfLife.Hours())
}

// cpuBuckets is read at startup, because VPA initializes its global configuration lazily and without a lock.
var cpuBuckets = vpamodel.GetAggregationsConfig().CPUHistogramOptions

// Recommender models one container of a workload, across its pods. VPA's minimum size for a pod is not applied.
type Recommender struct {
	total *vpamodel.AggregateContainerState
	all   vpamodel.ContainerNameToAggregateStateMap
	pods  map[string]*vpamodel.ContainerState
	logic vpalogic.PodResourceRecommender
}

// New returns a recommender without history.
func New(s Settings) *Recommender {
	total := vpamodel.NewAggregateContainerState()
	total.AggregateCPUUsage = vpautil.NewDecayingHistogram(cpuBuckets, s.CPUHalfLife)
	return &Recommender{
		total: total,
		all:   vpamodel.ContainerNameToAggregateStateMap{"c": total},
		pods:  map[string]*vpamodel.ContainerState{},
		logic: vpalogic.CreatePodResourceRecommender(vpalogic.RecommendationConfig{
			SafetyMarginFraction: s.Margin,
			TargetCPUPercentile:  s.CPUPercentile, LowerBoundCPUPercentile: s.LowerCPUPercentile, UpperBoundCPUPercentile: 0.95,
			TargetMemoryPercentile: 0.9, LowerBoundMemoryPercentile: 0.5, UpperBoundMemoryPercentile: 0.95,
			ConfidenceIntervalCPU: day, ConfidenceIntervalMemory: day,
		}),
	}
}

var names = [model.Resources]vpamodel.ResourceName{vpamodel.ResourceCPU, vpamodel.ResourceMemory}

func (v *Recommender) pod(name string) *vpamodel.ContainerState {
	if v.pods[name] == nil {
		v.pods[name] = vpamodel.NewContainerState(nil, v.total)
	}
	return v.pods[name]
}

// AddSample records a pod's usage, in millicores or bytes.
func (v *Recommender) AddSample(pod string, r model.Resource, at time.Time, amount float64) {
	v.pod(pod).AddSample(&vpamodel.ContainerUsageSample{MeasureStart: at, Usage: vpamodel.ResourceAmount(amount), Resource: names[r]})
}

// AddCPUInterval records CPU usage that lasted for an interval. VPA expects a sample every minute, and its bounds narrow
// with the number of samples, so this one counts once for each minute.
func (v *Recommender) AddCPUInterval(interval time.Duration, pod string, at time.Time, cpu float64) {
	v.AddSample(pod, model.CPU, at, cpu)
	v.total.TotalSamplesCount += max(0, int(interval/time.Minute)-1)
}

// RecordOOMKill records an OOM kill of a pod with the given memory request. VPA ignores kills that are too old.
func (v *Recommender) RecordOOMKill(pod string, at time.Time, requested float64) {
	_ = v.pod(pod).RecordOOM(at, vpamodel.ResourceAmount(requested))
}

// cpuPercentile returns VPA's estimate of CPU at a percentile, in millicores and without a margin.
func (v *Recommender) cpuPercentile(percentile float64) float64 {
	return float64(vpalogic.NewPercentileCPUEstimator(percentile).GetCPUEstimation(v.total))
}

// Amounts are a recommendation for one resource, in millicores or bytes.
type Amounts struct{ Target, Lower, Upper float64 }

// Recommended returns what VPA's recommender would write to its status now.
func (v *Recommender) Recommended() (all [model.Resources]Amounts) {
	got := v.logic.GetRecommendedPodResources(v.all)["c"]
	for r, name := range names {
		all[r] = Amounts{float64(got.Target[name]), float64(got.LowerBound[name]), float64(got.UpperBound[name])}
	}
	return all
}

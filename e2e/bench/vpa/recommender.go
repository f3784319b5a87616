// Package vpa drives the own packages of the Vertical Pod Autoscaler, v1.7.3, with its defaults: what its recommender recommends, and what its updater
// does about it. It has no API server, no clock and no loop; whoever uses it calls it as often as VPA's loops would.
package vpa

import (
	"time"

	vpalogic "k8s.io/autoscaler/vertical-pod-autoscaler/pkg/recommender/logic"
	vpamodel "k8s.io/autoscaler/vertical-pod-autoscaler/pkg/recommender/model"

	"github.com/metapilot/metapilot/recommender/model"
)

// Recommender knows one container of a workload, over all its pods. It has VPA's defaults, but for the floors of a pod.
type Recommender struct {
	total *vpamodel.AggregateContainerState
	all   vpamodel.ContainerNameToAggregateStateMap
	pods  map[string]*vpamodel.ContainerState
	logic vpalogic.PodResourceRecommender
}

// New knows nothing.
func New() *Recommender { return NewAt(0.9) }

// NewAt recommends another percentile of CPU than VPA's default of 0.9.
func NewAt(percentile float64) *Recommender {
	day, total := 24*time.Hour, vpamodel.NewAggregateContainerState()
	return &Recommender{
		total: total, all: vpamodel.ContainerNameToAggregateStateMap{"c": total}, pods: map[string]*vpamodel.ContainerState{},
		logic: vpalogic.CreatePodResourceRecommender(vpalogic.RecommendationConfig{
			SafetyMarginFraction: 0.15, TargetCPUPercentile: percentile, LowerBoundCPUPercentile: 0.5, UpperBoundCPUPercentile: 0.95, ConfidenceIntervalCPU: day,
			TargetMemoryPercentile: 0.9, LowerBoundMemoryPercentile: 0.5, UpperBoundMemoryPercentile: 0.95, ConfidenceIntervalMemory: day,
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

// See what a pod uses, in thousandths of a core or bytes.
func (v *Recommender) See(pod string, r model.Resource, at time.Time, amount float64) {
	v.pod(pod).AddSample(&vpamodel.ContainerUsageSample{MeasureStart: at, Usage: vpamodel.ResourceAmount(amount), Resource: names[r]})
}

// SeeFor is a sample of CPU that stands for so many, one a minute. VPA's bounds close in with their number; their weights are all the same, so that one
// says as much of the distribution as all.
func (v *Recommender) SeeFor(minutes int, pod string, at time.Time, cpu float64) {
	v.See(pod, model.CPU, at, cpu)
	v.total.TotalSamplesCount += minutes - 1
}

// Killed for want of memory, of which it requested so much. VPA takes no kill that it thinks old, and then its target stays.
func (v *Recommender) Killed(pod string, at time.Time, requested float64) {
	_ = v.pod(pod).RecordOOM(at, vpamodel.ResourceAmount(requested))
}

// Gone is a pod that another one has taken the place of. What it used goes on to count.
func (v *Recommender) Gone(pod string) { delete(v.pods, pod) }

// CPUPercentile returns VPA's estimate of CPU at a percentile, in millicores and without a margin.
func (v *Recommender) CPUPercentile(percentile float64) float64 {
	return float64(vpalogic.NewPercentileCPUEstimator(percentile).GetCPUEstimation(v.total))
}

// Amounts are a recommendation for one resource, in thousandths of a core or bytes.
type Amounts struct{ Target, Lower, Upper float64 }

// Recommended is what VPA's recommender would write into its status now.
func (v *Recommender) Recommended() (all [model.Resources]Amounts) {
	got := v.logic.GetRecommendedPodResources(v.all)["c"]
	for r, name := range names {
		all[r] = Amounts{float64(got.Target[name]), float64(got.LowerBound[name]), float64(got.UpperBound[name])}
	}
	return all
}

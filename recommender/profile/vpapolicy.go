package profile

import (
	"time"

	vpav1 "k8s.io/autoscaler/vertical-pod-autoscaler/pkg/apis/autoscaling.k8s.io/v1"
	"k8s.io/utils/ptr"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/recommender/estimator"
	"github.com/metapilot/metapilot/recommender/model"
)

// VPA's defaults, for a policy that sets only one field of a pair.
const (
	vpaOOMBumpUpRatio           = 1.2
	vpaOOMMinBumpUp             = 100 << 20
	vpaAggregationSeconds       = 24 * 60 * 60
	vpaAggregationIntervalCount = 8
)

// memoryPeakRetention is for how long the history keeps memory peaks, and so the longest aggregation window: one week.
const memoryPeakRetention = model.Week * model.LongSlot

// recommendForVPA returns the profile's recommendations. It recomputes those of containers for which the VPA's resource
// policy sets an OOM bump or a memory aggregation window.
func (h *history) recommendForVPA(
	now time.Time, profile *v1alpha1.WorkloadProfile, choice algorithmChoice, vpa *vpav1.VerticalPodAutoscaler,
) []containerRecommendation {
	recs := h.recommend(now, profile, choice)
	for i := range recs {
		name := recs[i].container
		policy := memoryPolicyOf(policyFor(vpa.Spec.ResourcePolicy, name))
		if policy == (estimator.MemoryPolicy{}) {
			continue
		}
		// A target does not decrease while Doubt has a reason, here that the requested algorithm does not exist.
		previous := [...]estimator.Published{
			model.CPU:    {Target: h.published[name][model.CPU], Doubt: choice.unknownAlgorithm},
			model.Memory: {Target: publishedMemory(vpa, name), Doubt: choice.unknownAlgorithm},
		}
		recs[i].byResource = policy.Advise(h.containers[name], choice.algorithm, &profile.Spec, name, now, previous)
	}
	return recs
}

func memoryPolicyOf(p vpav1.ContainerResourcePolicy) (policy estimator.MemoryPolicy) {
	if p.OOMBumpUpRatio != nil || p.OOMMinBumpUp != nil {
		policy.OOMBump = &estimator.OOMBump{Ratio: vpaOOMBumpUpRatio, Min: vpaOOMMinBumpUp}
	}
	if p.OOMBumpUpRatio != nil {
		policy.OOMBump.Ratio = p.OOMBumpUpRatio.AsApproximateFloat64()
	}
	if p.OOMMinBumpUp != nil {
		policy.OOMBump.Min = p.OOMMinBumpUp.AsApproximateFloat64()
	}
	if p.MemoryAggregationIntervalSeconds != nil || p.MemoryAggregationIntervalCount != nil {
		seconds := float64(ptr.Deref(p.MemoryAggregationIntervalSeconds, vpaAggregationSeconds)) *
			float64(ptr.Deref(p.MemoryAggregationIntervalCount, vpaAggregationIntervalCount))
		policy.Window = time.Duration(min(seconds, memoryPeakRetention.Seconds())) * time.Second
	}
	return policy
}

// publishedMemory returns the memory target in the autoscaler's status, or 0 if there is none.
func publishedMemory(v *vpav1.VerticalPodAutoscaler, container string) float64 {
	if v.Status.Recommendation == nil {
		return 0
	}
	for _, c := range v.Status.Recommendation.ContainerRecommendations {
		if c.ContainerName == container {
			return fromQuantity(model.Memory, c.Target.Memory())
		}
	}
	return 0
}

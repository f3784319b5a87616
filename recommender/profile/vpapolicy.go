package profile

import (
	"time"

	corev1 "k8s.io/api/core/v1"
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

// adviseAutoscaler returns the profile's recommendations, recomputed for containers whose policy has memory settings.
func (h *history) adviseAutoscaler(
	now time.Time, p *v1alpha1.WorkloadProfile, c algorithmChoice, v *vpav1.VerticalPodAutoscaler,
) []containerAdvice {
	advice := h.advise(now, p, c)
	for i := range advice {
		name := advice[i].container
		policy := memoryPolicyOf(policyFor(v.Spec.ResourcePolicy, name))
		if policy == (estimator.MemoryPolicy{}) {
			continue
		}
		previous := [model.Resources]estimator.Published{
			model.CPU:    {Target: h.published[name][model.CPU], Doubt: c.unknownMessage},
			model.Memory: {Target: publishedMemory(v, name), Doubt: c.unknownMessage},
		}
		advice[i].limited = policy.Advise(h.containers[name], c.algorithm, &p.Spec, name, now, previous)
	}
	return advice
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
		policy.Window = time.Duration(min(seconds, (model.Week*model.Long).Seconds())) * time.Second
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
			target := c.Target[corev1.ResourceMemory]
			return fromQuantity(model.Memory, &target)
		}
	}
	return 0
}

package profile

import (
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	vpav1 "k8s.io/autoscaler/vertical-pod-autoscaler/pkg/apis/autoscaling.k8s.io/v1"
	"k8s.io/utils/ptr"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/recommender/estimator"
	"github.com/metapilot/metapilot/recommender/model"
)

func TestMemorySettingsOfAnAutoscaler(t *testing.T) {
	type policy = vpav1.ContainerResourcePolicy
	q := func(text string) *resource.Quantity { return new(resource.MustParse(text)) }
	for name, tc := range map[string]struct {
		policy  policy
		killed  bool
		wantMiB float64
	}{
		"built-in bump":      {policy{}, true, 3000},
		"ratio":              {policy{OOMBumpUpRatio: q("2")}, true, 4000},
		"smaller ratio":      {policy{OOMBumpUpRatio: q("1.1")}, true, 2200},
		"minimum":            {policy{OOMMinBumpUp: q("3000Mi")}, true, 5000},
		"VPA's ratio":        {policy{OOMMinBumpUp: q("1Mi")}, true, 2400},
		"bump without kill":  {policy{OOMMinBumpUp: q("3000Mi")}, false, 480},
		"no window":          {policy{}, false, 480},
		"window of 2 hours":  {policy{MemoryAggregationIntervalSeconds: ptr.To[int32](900)}, false, 120},
		"window of 5 days":   {policy{MemoryAggregationIntervalCount: ptr.To[int64](5)}, false, 1200},
		"window beyond week": {policy{MemoryAggregationIntervalCount: ptr.To[int64](1 << 60)}, false, 1200},
	} {
		t.Run(name, func(t *testing.T) {
			// Usage was 1000 MiB four days ago and 400 MiB until 12 hours ago, and is 100 MiB now.
			h, now := newHistory(), start
			c := h.container("app")
			for _, period := range []struct{ hours, mib int }{{12, 1000}, {84, 400}, {12, 100}} {
				for range period.hours * slotsPerHour {
					now = now.Add(model.Slot)
					c.Add(now, model.Memory, model.Sample{Replica: "app-0", At: now, Amount: float64(period.mib) * mi})
				}
			}
			if tc.killed {
				c.OOM(now.Add(time.Second), model.Kill{Replica: "app-0", At: now, Limit: 2000 * mi})
			}
			tc.policy.ContainerName = "*"
			v := &vpav1.VerticalPodAutoscaler{}
			v.Spec.ResourcePolicy = &vpav1.PodResourcePolicy{ContainerPolicies: []policy{tc.policy}}
			window, _ := estimator.Named("window")
			got := vpaRecommendation(v, h.recommendForVPA(now, &v1alpha1.WorkloadProfile{}, algorithmChoice{algorithm: window}, v))
			target := got.ContainerRecommendations[0].Target[corev1.ResourceMemory]
			if mib := float64(target.Value()) / mi; mib < tc.wantMiB || mib > 1.03*tc.wantMiB {
				t.Errorf("got %v MiB, want %v", mib, tc.wantMiB)
			}
		})
	}
}

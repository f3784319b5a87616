package status

import (
	"slices"

	"k8s.io/apimachinery/pkg/api/equality"

	"github.com/metapilot/metapilot/api/v1alpha1"
)

// needNoisePercent is by how much an idle period's highest recommendation may rise without causing a status write. This
// is safe, because a scale-down also covers the current recommendation.
const needNoisePercent = 5

// skipIdleOnlyUpdate returns the old status if the only change is that its idle periods continue, which the uptime
// Lease already shows. Whenever the status is written for another reason, it gets the exact values.
func skipIdleOnlyUpdate(in *Input, next *v1alpha1.ClusterScalerStatus) v1alpha1.ClusterScalerStatus {
	old, kept := &in.Scaler.Status, *next
	kept.Components = slices.Clone(next.Components)
	for i := range min(len(old.Components), len(kept.Components)) {
		if before := old.Components[i].Idle; before != nil && idleContinues(in, before, kept.Components[i].Idle) {
			kept.Components[i].Idle = before
		}
	}
	if equality.Semantic.DeepEqual(old, &kept) {
		return *old
	}
	return *next
}

// idleContinues reports whether next has the same idle periods as old, with about the same recommendations.
func idleContinues(in *Input, old, next *v1alpha1.Idle) bool {
	same := func(a, b *v1alpha1.IdleResource, noisePercent int64) bool {
		if a == nil || b == nil {
			return a == b
		}
		return a.Since.Equal(&b.Since) && a.Unknown.Equal(b.Unknown) && in.Uptime.Covers(a.Seen.Time) &&
			b.Highest.AsApproximateFloat64()*100 <= a.Highest.AsApproximateFloat64()*float64(100+noisePercent)
	}
	return next != nil && same(old.CPU, next.CPU, needNoisePercent) && same(old.Memory, next.Memory, needNoisePercent) &&
		same(old.MemoryRequest, next.MemoryRequest, needNoisePercent) && same(old.Replicas, next.Replicas, 0)
}

// editIdle returns a copy of the idle periods with edit applied to each.
func editIdle(idle *v1alpha1.Idle, edit func(*v1alpha1.IdleResource)) *v1alpha1.Idle {
	if idle == nil {
		return nil
	}
	idle = idle.DeepCopy()
	for _, period := range [...]*v1alpha1.IdleResource{idle.CPU, idle.Memory, idle.MemoryRequest, idle.Replicas} {
		if period != nil {
			edit(period)
		}
	}
	return idle
}

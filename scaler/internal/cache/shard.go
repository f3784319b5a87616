package cache

import (
	"slices"

	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/controller/dedupe"
	"github.com/metapilot/metapilot/internal/controller/shard"
)

// ShardRules returns the rules that shrink the cached objects of other shards' tenants. No object is dropped: pods use
// node capacity, ClusterScalers and ScalingRecords count against budgets, and WorkloadProfiles train the size model.
func ShardRules() []shard.CacheRule {
	return []shard.CacheRule{
		{Kind: &corev1.Pod{}, Summarize: summarizePod},
		// The default shard exports the gauges and CloudEvents of all ClusterScalers.
		{Kind: &v1alpha1.ClusterScaler{}, Summarize: summarizeScaler, ExceptDefault: true},
	}
}

// summarizePod reduces a pod to the fields needed for node and quota accounting. It keeps the status only if that shows
// a termination, an eviction or a resize, which are evidence about the node.
func summarizePod(o client.Object) {
	pod := trimPod(o.(*corev1.Pod))
	terminated := func(s corev1.ContainerStatus) bool {
		return s.State.Terminated != nil || s.LastTerminationState.Terminated != nil
	}
	notable := func(c corev1.PodCondition) bool { return c.Type != corev1.PodReady }
	if s := &pod.Status; !slices.ContainsFunc(s.Conditions, notable) &&
		!slices.ContainsFunc(slices.Concat(s.ContainerStatuses, s.InitContainerStatuses), terminated) {
		pod.Status = corev1.PodStatus{Phase: s.Phase}
	}
	shared, _ := dedupe.Transform(pod) // Shares equal resource maps between pods. It never fails.
	*o.(*corev1.Pod) = *shared.(*corev1.Pod)
}

// summarizeScaler keeps what the scale-down queue and the size model read.
func summarizeScaler(o client.Object) {
	cs := o.(*v1alpha1.ClusterScaler)
	delete(cs.Annotations, corev1.LastAppliedConfigAnnotation)
	cs.Status = v1alpha1.ClusterScalerStatus{
		Scale:      cs.Status.Scale,
		Components: filter(cs.Status.Components, func(c v1alpha1.ScaledComponent) bool { return c.Turn != nil }),
	}
}

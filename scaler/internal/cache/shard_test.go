package cache_test

import (
	"testing"

	corev1 "k8s.io/api/core/v1"
	resourcehelper "k8s.io/component-helpers/resource"
	"sigs.k8s.io/yaml"

	"github.com/metapilot/metapilot/internal/sizing/podresize"
	"github.com/metapilot/metapilot/scaler/internal/cache"
)

func TestPodOfAnotherShardKeepsItsRequestsAndKills(t *testing.T) {
	killed := &corev1.Pod{}
	if err := yaml.Unmarshal([]byte(fullPod), killed); err != nil {
		t.Fatal(err)
	}
	killed.Status.Conditions = nil
	healthy := killed.DeepCopy()
	healthy.Status.ContainerStatuses[0].LastTerminationState.Terminated = nil
	for statuses, whole := range []*corev1.Pod{healthy, killed} {
		summary, options := whole.DeepCopy(), resourcehelper.PodResourcesOptions{}
		cache.ShardRules()[0].Summarize(summary)
		expectEqual(t, "node", summary.Spec.NodeName, "node-1")
		expectEqual(t, "requests", resourcehelper.PodRequests(summary, options), resourcehelper.PodRequests(whole, options))
		expectEqual(t, "kills", len(podresize.Kills(summary, "etcd")), len(podresize.Kills(whole, "etcd")))
		expectEqual(t, "container statuses", len(summary.Status.ContainerStatuses), statuses)
	}
}

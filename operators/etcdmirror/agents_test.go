package etcdmirror

import (
	"testing"

	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client/fake"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/operators/internal/etcdcache"
)

func TestEvictedPodDoesNotHideItsReplacement(t *testing.T) {
	s := &state{}
	s.Mirror = &v1alpha1.EtcdMirror{}
	r := &Reconciler{Cache: &etcdcache.Cache{Client: fake.NewClientBuilder().WithObjects(
		&corev1.Pod{ObjectMeta: meta(s.Mirror, "evicted"), Status: corev1.PodStatus{Phase: corev1.PodFailed, Reason: "Evicted"}},
		&corev1.Pod{ObjectMeta: meta(s.Mirror, "replacement")},
	).Build()}}
	if err := r.observeAgents(t.Context(), s); err != nil || len(s.Agents) != 1 || s.Agents[0].Name != "replacement" {
		t.Errorf("got %+v, %v", s.Agents, err)
	}
}

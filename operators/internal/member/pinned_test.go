package member

import (
	"testing"

	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client/fake"

	"github.com/metapilot/metapilot/internal/contract/drainapi"
	"github.com/metapilot/metapilot/internal/testing/nodetest"
)

func TestIsPinned(t *testing.T) {
	const local, zonal = corev1.LabelHostname, corev1.LabelTopologyZone
	cordoned, tainted := corev1.NodeSpec{Unschedulable: true}, corev1.NodeSpec{Taints: []corev1.Taint{{Key: "karpenter.sh/disrupted"}}}
	for name, c := range map[string]struct {
		members       int
		volume, guard string
		node          corev1.NodeSpec
		want          bool
	}{
		"schedulable":                {1, local, "", corev1.NodeSpec{}, false},
		"cordoned":                   {1, local, "", cordoned, true},
		"drained by a NodeOperation": {1, local, "op", cordoned, false},
		"about to be deleted":        {1, local, "op", tainted, true},
		"network volume":             {1, zonal, "", cordoned, false},
		"one of three":               {3, local, "", cordoned, false},
	} {
		nodes := []string{"a1", "b1", "c1"}
		w := nodetest.New(nodes...)
		ec, pods := w.AddEtcd("t", c.volume, nodes[:c.members]...)
		w.Node("a1").Spec, ec.Annotations[drainapi.GuardAnnotation] = c.node, c.guard
		reader := fake.NewClientBuilder().WithObjects(w.Node("a1"), w.Claims[0], w.Volumes[0]).Build()
		if got, err := IsPinned(t.Context(), reader, ec, pods[0]); got != c.want || err != nil {
			t.Errorf("%s: got %t, %v", name, got, err)
		}
	}
}

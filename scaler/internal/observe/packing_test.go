package observe

import (
	"context"
	"testing"
	"time"

	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/scaler/model"
)

type markedNodes struct{ client.Reader }

func (markedNodes) Get(_ context.Context, key client.ObjectKey, node client.Object, _ ...client.GetOption) error {
	node.SetAnnotations(map[string]map[string]string{
		"packed": {v1alpha1.PackedAnnotation: "true"}, "earlier": {v1alpha1.PackedUntilAnnotation: "2027-01-01T01:00:00Z"},
	}[key.Name])
	return nil
}

func TestPackedDoesNotFlap(t *testing.T) {
	now := time.Date(2027, 1, 1, 0, 0, 0, 0, time.UTC)
	on := func(node string, age time.Duration) model.Pod {
		return model.Pod{Node: node, Placed: true, Running: true, Started: now.Add(-age)}
	}
	for name, c := range map[string]struct {
		pods         []model.Pod
		before, want bool
	}{
		"switched on":         {[]model.Pod{on("packed", 0)}, false, true},
		"partly packed":       {[]model.Pod{on("plain", 0), on("packed", 0)}, false, false},
		"hibernated":          {nil, true, true},
		"moved to a new node": {[]model.Pod{on("plain", time.Minute)}, true, true},
		"left the group":      {[]model.Pod{on("plain", time.Hour), on("packed", time.Hour)}, true, false},
		"upgraded":            {[]model.Pod{on("earlier", time.Hour)}, true, true},
	} {
		obs := Observation{Observed: model.Observed{Now: now, Pods: c.pods}, Previous: v1alpha1.ScaledComponent{Packed: c.before}}
		(&Observer{cache: markedNodes{}}).addPacking(t.Context(), &obs)
		if obs.Observed.Packed != c.want {
			t.Errorf("%s: packed is %t", name, obs.Observed.Packed)
		}
	}
}

package observe

import (
	"context"
	"time"

	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/metapilot/metapilot/api/v1alpha1"
)

// addPacking sets whether the component's nodes are packed. While no pod has a node, as during a move, nothing changes.
func (r *Observer) addPacking(ctx context.Context, obs *Observation) {
	o := &obs.Observed
	placed, packed := 0, 0
	for i := range o.Pods {
		var node corev1.Node
		pod := &o.Pods[i]
		if !pod.Placed || pod.Terminating || r.cache.Get(ctx, client.ObjectKey{Name: pod.Node}, &node, client.UnsafeDisableDeepCopy) != nil {
			continue
		}
		placed++
		if until, err := time.Parse(time.RFC3339, node.Annotations[v1alpha1.PackedUntilAnnotation]); err == nil {
			if o.OnPackingGroup = true; o.Now.Before(until) {
				packed++
			}
		}
	}
	o.Packed = packed == placed && (placed > 0 || obs.Previous.Packed)
}

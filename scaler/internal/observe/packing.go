package observe

import (
	"context"
	"time"

	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/metapilot/metapilot/internal/node/nodepack"
)

// markDelay is how long after a pod's start its NodeGroup may take to mark a new node.
const markDelay = 5 * time.Minute

// addPacking sets whether the component's nodes are packed. Pods without a node, and new pods on unmarked nodes, leave
// the previous answer in place, so that it holds through a move and through hibernation.
func (r *Observer) addPacking(ctx context.Context, obs *Observation) {
	o := &obs.Observed
	o.Packed = obs.Previous.Packed
	for i := range o.Pods {
		var node corev1.Node
		switch pod := &o.Pods[i]; {
		case !pod.Placed || pod.Terminating || r.cache.Get(ctx, client.ObjectKey{Name: pod.Node}, &node, client.UnsafeDisableDeepCopy) != nil:
		case nodepack.MarksOf(&node, o.Now).Packed:
			o.Packed = true
		case !obs.Previous.Packed || pod.Running && o.Now.Sub(pod.Started) >= markDelay:
			o.Packed = false
			return
		}
	}
}

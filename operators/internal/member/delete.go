package member

import (
	"context"
	"fmt"

	appsv1 "k8s.io/api/apps/v1"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"
)

// DeleteCluster deletes the objects of a cluster, its claims among them, once its StatefulSet is stopped. Until then it
// returns false, and has to be called again. set may be nil, and must not come from a cache.
//
// It scales to zero first, because a sync of the StatefulSet controller that is in flight could recreate deleted claims,
// which a later cluster of that name would take for lost data. No such sync is left once that generation is observed.
func DeleteCluster(ctx context.Context, c client.Client, set *appsv1.StatefulSet, objects []client.Object) (stopped bool, _ error) {
	if set != nil && (*set.Spec.Replicas > 0 || set.Status.ObservedGeneration < set.Generation) {
		patch := fmt.Appendf(nil, `{"metadata":{"uid":%q},"spec":{"replicas":0}}`, set.UID)
		return false, client.IgnoreNotFound(c.Patch(ctx, set, client.RawPatch(types.MergePatchType, patch)))
	}
	for _, o := range objects {
		if err := c.Delete(ctx, o, client.Preconditions{UID: new(o.GetUID())}); client.IgnoreNotFound(err) != nil {
			return true, fmt.Errorf("deleting %s: %w", o.GetName(), err)
		}
	}
	return true, nil
}

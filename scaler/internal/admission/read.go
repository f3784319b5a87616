package admission

import (
	"context"
	"fmt"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/equality"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/event"
	"sigs.k8s.io/controller-runtime/pkg/predicate"
)

// Read loads a namespace's ResourceQuotas and LimitRanges from the cache, and its pods if there is a quota.
func Read(ctx context.Context, cache client.Reader, namespace string) (*Namespace, error) {
	var quotas corev1.ResourceQuotaList
	var ranges corev1.LimitRangeList
	var pods corev1.PodList
	for _, list := range []client.ObjectList{&quotas, &ranges, &pods} {
		if list == &pods && len(quotas.Items) == 0 {
			break
		}
		if err := cache.List(ctx, list, client.InNamespace(namespace), client.UnsafeDisableDeepCopy); err != nil {
			return nil, fmt.Errorf("reading quotas and LimitRanges of namespace %s: %w", namespace, err)
		}
	}
	return &Namespace{Quotas: quotas.Items, LimitRanges: ranges.Items, Pods: pods.Items}, nil
}

// Changed passes the events that can change a constraint. It ignores status.used, which changes with every pod.
var Changed = predicate.Funcs{
	CreateFunc: func(e event.CreateEvent) bool { return !e.IsInInitialList },
	UpdateFunc: func(e event.UpdateEvent) bool {
		before, isQuota := e.ObjectOld.(*corev1.ResourceQuota)
		after, _ := e.ObjectNew.(*corev1.ResourceQuota)
		return !isQuota || !equality.Semantic.DeepEqual(before.Spec, after.Spec) ||
			!equality.Semantic.DeepEqual(before.Status.Hard, after.Status.Hard)
	},
}

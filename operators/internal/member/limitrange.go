package member

import (
	"context"
	"fmt"
	"math"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	"sigs.k8s.io/controller-runtime/pkg/client"
)

// FitLimitRanges raises the sizes of preflight or check pods as far as the LimitRanges of their namespace require, which are
// written for much larger pods. All pods must be in one namespace.
func FitLimitRanges(ctx context.Context, reader client.Reader, pods ...*corev1.Pod) error {
	if len(pods) == 0 {
		return nil
	}
	var ranges corev1.LimitRangeList
	if err := reader.List(ctx, &ranges, client.InNamespace(pods[0].Namespace)); err != nil {
		return fmt.Errorf("listing LimitRanges: %w", err)
	}
	var items []corev1.LimitRangeItem
	for i := range ranges.Items {
		items = append(items, ranges.Items[i].Spec.Limits...)
	}
	for _, pod := range pods {
		for _, containers := range [][]corev1.Container{pod.Spec.InitContainers, pod.Spec.Containers} {
			for i := range containers {
				fit(&containers[i].Resources, corev1.ResourceCPU, items)
				fit(&containers[i].Resources, corev1.ResourceMemory, items)
			}
		}
	}
	return nil
}

// fit meets the minimum and the ratio of each item. Containers that meet those of a pod on their own also do so together.
func fit(r *corev1.ResourceRequirements, name corev1.ResourceName, items []corev1.LimitRangeItem) {
	request := r.Requests[name]
	limit, hasOwnLimit := r.Limits[name]
	raise := func(amount *resource.Quantity, least resource.Quantity) {
		if least.Cmp(*amount) > 0 {
			*amount = least
		}
	}
	for _, item := range items {
		raise(&request, item.Min[name])
		if !hasOwnLimit {
			raise(&limit, item.Default[name])
		}
	}
	raise(&limit, request)
	for _, item := range items {
		if ratio, isSet := item.MaxLimitRequestRatio[name]; isSet {
			least := math.Ceil(float64(limit.MilliValue()) / ratio.AsApproximateFloat64())
			rounded := resource.NewMilliQuantity(int64(least), request.Format)
			if name == corev1.ResourceMemory {
				rounded.RoundUp(0)
			}
			raise(&request, *rounded)
		}
	}
	r.Requests[name] = request
	if hasOwnLimit {
		r.Limits[name] = limit
	}
}

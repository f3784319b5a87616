package admission

import (
	"fmt"
	"slices"

	corev1 "k8s.io/api/core/v1"

	"github.com/metapilot/metapilot/scaler/internal/convert"
	"github.com/metapilot/metapilot/scaler/model"
)

// defaults returns the requests and limits that LimitRanges give a container without its own. The order in which
// several LimitRanges apply is undefined, so the largest value counts.
func (n *Namespace) defaults() (size model.Size) {
	for i := range n.LimitRanges {
		for _, item := range n.LimitRanges[i].Spec.Limits {
			if item.Type == corev1.LimitTypeContainer {
				size.Requests = size.Requests.Max(convert.AmountsFromResourceList(item.DefaultRequest))
				size.Limits = size.Limits.Max(convert.AmountsFromResourceList(item.Default))
			}
		}
	}
	return size
}

// limitRanges returns the constraints that the namespace's LimitRanges put on the component's container.
func (n *Namespace) limitRanges(c *Component, spec *corev1.PodSpec) (all []model.Constraint) {
	for i := range n.LimitRanges {
		lr := &n.LimitRanges[i]
		base := model.Constraint{Source: fmt.Sprintf("LimitRange %s/%s", lr.Namespace, lr.Name)}
		for j := range lr.Spec.Limits {
			switch item := &lr.Spec.Limits[j]; item.Type {
			case corev1.LimitTypeContainer:
				all = append(append(all, bounds(base, item)...), defaultLimits(base, item, c.Size)...)
			case corev1.LimitTypePod:
				pod := base
				pod.Others, pod.Init = otherContainers(spec, c.Container)
				all = append(all, slices.DeleteFunc(bounds(pod, item), func(rule model.Constraint) bool {
					return setAtPodLevel(spec, rule.Kind, rule.Resource)
				})...)
			case corev1.LimitTypePersistentVolumeClaim:
			}
		}
	}
	return all
}

// bounds returns the constraints of one item's max, min and maxLimitRequestRatio.
func bounds(rule model.Constraint, item *corev1.LimitRangeItem) (all []model.Constraint) {
	add := func(field string, kind model.ConstraintKind, amount int64) {
		rule.Field, rule.Kind, rule.Amount = fmt.Sprintf("%s %s.%s", item.Type, field, rule.Resource), kind, amount
		all = append(all, rule)
	}
	for _, rule.Resource = range resources {
		if most, set := amountIn(item.Max, rule.Resource); set {
			add("max", model.MaxLimit, most)
			add("max", model.MaxRequest, most)
		}
		if least, set := amountIn(item.Min, rule.Resource); set {
			add("min", model.MinRequest, least)
		}
		if ratio, set := item.MaxLimitRequestRatio[corev1.ResourceName(rule.Resource)]; set {
			add("maxLimitRequestRatio", model.MaxRatio, ratio.MilliValue())
		}
	}
	return all
}

// defaultLimits bounds the requests of a size that has no limit: the pod gets the default limit, and is invalid if its
// request is above that.
func defaultLimits(rule model.Constraint, item *corev1.LimitRangeItem, size model.Size) (all []model.Constraint) {
	for _, r := range resources {
		if limit, set := amountIn(item.Default, r); set && size.Limits.Of(r) == 0 {
			rule.Field, rule.Kind, rule.Resource, rule.Amount = "Container default."+string(r), model.MaxRequest, r, limit
			all = append(all, rule)
		}
	}
	return all
}

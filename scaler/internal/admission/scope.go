package admission

import (
	"slices"

	corev1 "k8s.io/api/core/v1"

	"github.com/metapilot/metapilot/internal/sizing/podresize"
)

// inScope reports whether a quota counts pods with this spec.
func inScope(quota *corev1.ResourceQuota, spec *corev1.PodSpec) bool {
	for _, scope := range quota.Spec.Scopes {
		if !matches(corev1.ScopedResourceSelectorRequirement{ScopeName: scope, Operator: corev1.ScopeSelectorOpExists}, spec) {
			return false
		}
	}
	selector := quota.Spec.ScopeSelector
	excludes := func(r corev1.ScopedResourceSelectorRequirement) bool { return !matches(r, spec) }
	return selector == nil || !slices.ContainsFunc(selector.MatchExpressions, excludes)
}

func matches(r corev1.ScopedResourceSelectorRequirement, spec *corev1.PodSpec) bool {
	switch r.ScopeName {
	case corev1.ResourceQuotaScopeTerminating:
		return spec.ActiveDeadlineSeconds != nil
	case corev1.ResourceQuotaScopeNotTerminating:
		return spec.ActiveDeadlineSeconds == nil
	case corev1.ResourceQuotaScopeBestEffort:
		return false // A pod with requests is not BestEffort, and such a quota limits no CPU or memory.
	case corev1.ResourceQuotaScopeNotBestEffort:
		return true // BestEffort pods request no CPU or memory, so counting them changes nothing.
	case corev1.ResourceQuotaScopePriorityClass:
		return podresize.MatchesClass(spec.PriorityClassName, r)
	case corev1.ResourceQuotaScopeCrossNamespacePodAffinity:
		return podresize.CrossesNamespaces(spec.Affinity)
	case corev1.ResourceQuotaScopeVolumeAttributesClass:
	}
	return false
}

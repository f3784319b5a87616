package policy

import (
	"cmp"
	"fmt"
	"slices"

	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/apimachinery/pkg/util/validation"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/metapilot/metapilot/api/v1alpha1"
)

// Selects reports whether a ScalingPolicy applies to a ClusterScaler.
func Selects(p *v1alpha1.ScalingPolicy, cs *v1alpha1.ClusterScaler) bool {
	return (p.Namespace == v1alpha1.SystemNamespace || p.Namespace == cs.Namespace) && selects(p.Spec.Selector, cs.Labels)
}

// Validate returns a condition's reason and message if a ScalingPolicy, or a part of it, is ignored.
func Validate(p *v1alpha1.ScalingPolicy) (reason, message string) {
	if _, err := metav1.LabelSelectorAsSelector(p.Spec.Selector); err != nil {
		return "BadSelector", fmt.Sprintf("spec.selector is invalid, so the policy matches nothing: %v", err)
	}
	discovery := cmp.Or(p.Spec.Discovery, &v1alpha1.Discovery{})
	if problems := validation.IsQualifiedName(discovery.GroupByLabel); discovery.GroupByLabel != "" && len(problems) > 0 {
		return "BadSelector", fmt.Sprintf("spec.discovery.groupByLabel %q is not a valid label key, so discovery is suspended: %s",
			discovery.GroupByLabel, problems[0])
	}
	for i, w := range discovery.Workloads {
		if _, err := metav1.LabelSelectorAsSelector(&w.Selector); err != nil {
			return "BadSelector", fmt.Sprintf("spec.discovery.workloads[%d].selector is invalid, so discovery is suspended: %v", i, err)
		}
	}
	if p.Spec.Fleet != nil && (p.Namespace != v1alpha1.SystemNamespace || p.Spec.Selector != nil) {
		return "FleetNotHeard", "spec.fleet is ignored here; move it to a ScalingPolicy without a selector in namespace " +
			v1alpha1.SystemNamespace
	}
	return "", ""
}

// selects matches labels against a selector. A nil selector matches everything, and an invalid one nothing.
//
// It runs for every policy in every reconcile, so it parses the selector only if that has expressions and may match.
func selects(s *metav1.LabelSelector, set labels.Set) bool {
	if s == nil {
		return true
	}
	if !labels.ValidatedSetSelector(s.MatchLabels).Matches(set) {
		return false
	}
	if len(s.MatchExpressions) == 0 {
		return true
	}
	excludes := func(r metav1.LabelSelectorRequirement) bool {
		return r.Operator == metav1.LabelSelectorOpIn && !slices.Contains(r.Values, set[r.Key])
	}
	if slices.ContainsFunc(s.MatchExpressions, excludes) {
		return false
	}
	selector, err := metav1.LabelSelectorAsSelector(s)
	return err == nil && selector.Matches(set)
}

package policy

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/metapilot/metapilot/api/v1alpha1"
)

// Reaches tells whether a ScalingPolicy is about a ClusterScaler.
func Reaches(p *v1alpha1.ScalingPolicy, cs *v1alpha1.ClusterScaler) bool {
	return (p.Namespace == v1alpha1.SystemNamespace || p.Namespace == cs.Namespace) && selects(p.Spec.Selector, cs.Labels)
}

// Validate says why nobody hears a ScalingPolicy or a part of it, as the reason of a condition and in words; nothing if all of it is heard.
func Validate(p *v1alpha1.ScalingPolicy) (reason, says string) {
	if _, err := metav1.LabelSelectorAsSelector(p.Spec.Selector); err != nil {
		return "BadSelector", fmt.Sprintf("spec.selector is invalid, so the policy matches nothing: %v", err)
	}
	for i, w := range cmp.Or(p.Spec.Discovery, &v1alpha1.Discovery{}).Workloads {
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

// selects is what metav1.LabelSelectorAsSelector comes to, mostly without making anything: it is asked for every ClusterScaler at every look. A selector that
// cannot be read selects nothing.
func selects(s *metav1.LabelSelector, labels map[string]string) bool {
	if s == nil {
		return true
	}
	for key, value := range s.MatchLabels {
		if has, known := labels[key]; !known || has != value {
			return false
		}
	}
	for i := range s.MatchExpressions {
		if r := &s.MatchExpressions[i]; !matches(r, labels) || !readable(r) {
			return false
		}
	}
	return true
}

func matches(r *metav1.LabelSelectorRequirement, labels map[string]string) bool {
	value, has := labels[r.Key]
	switch r.Operator {
	case metav1.LabelSelectorOpIn:
		return has && slices.Contains(r.Values, value)
	case metav1.LabelSelectorOpNotIn:
		return len(r.Values) > 0 && (!has || !slices.Contains(r.Values, value))
	case metav1.LabelSelectorOpExists:
		return has && len(r.Values) == 0
	case metav1.LabelSelectorOpDoesNotExist:
		return !has && len(r.Values) == 0
	}
	return false
}

// readable tells whether labels can have the words of a requirement: of a mistyped one NotIn is true for everybody. Kubernetes is asked where they are not plain.
func readable(r *metav1.LabelSelectorRequirement) bool {
	prefix, name, both := strings.Cut(r.Key, "/")
	if plain(prefix) && (!both || plain(name)) && !slices.ContainsFunc(r.Values, func(v string) bool { return !plain(v) }) {
		return true
	}
	_, err := metav1.LabelSelectorAsSelector(&metav1.LabelSelector{MatchExpressions: []metav1.LabelSelectorRequirement{*r}})
	return err == nil
}

// plain words have small letters and digits, and single dots and hyphens between them.
func plain(word string) bool {
	letter := false
	for _, c := range []byte(word) {
		before := letter
		letter = 'a' <= c && c <= 'z' || '0' <= c && c <= '9'
		if !letter && (!before || c != '-' && c != '.') {
			return false
		}
	}
	return letter && len(word) < 64
}

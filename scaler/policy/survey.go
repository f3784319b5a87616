package policy

import (
	"encoding/binary"
	"maps"
	"slices"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/scaler/model"
)

// Finding is the result of Survey for one ScalingPolicy.
type Finding struct {
	Reaches   int // number of ClusterScalers that it applies to
	Conflicts []string
	Unknown   []string // components that it names but that none of those ClusterScalers has
	Known     []string // the components that they do have, sorted; set only together with Unknown
}

// Survey checks ScalingPolicies against a fleet, with one Finding for each. components lists those of every tenant.
func Survey(
	defaults model.Policy, policies []v1alpha1.ScalingPolicy, scalers []v1alpha1.ClusterScaler, components []string,
) []Finding {
	s := survey{
		defaults: defaults, findings: make([]Finding, len(policies)), index: map[*v1alpha1.ScalingPolicy]int{},
		byNamespace: map[string][]*v1alpha1.ScalingPolicy{}, checked: map[string]bool{},
	}
	existing := make([]map[string]bool, len(policies)) // components of the ClusterScalers that each policy applies to
	for i := range policies {
		p := &policies[i]
		s.index[p], existing[i] = i, map[string]bool{}
		s.byNamespace[p.Namespace] = append(s.byNamespace[p.Namespace], p)
	}
	for i := range scalers {
		matching := s.matching(scalers[i].Namespace, scalers[i].Labels)
		s.addConflicts(matching)
		for _, p := range matching {
			s.findings[s.index[p]].Reaches++
			if len(p.Spec.Components) > 0 {
				addComponents(existing[s.index[p]], &scalers[i], components)
			}
		}
	}
	for i := range policies {
		s.findings[i].addUnknown(policies[i].Spec.Components, existing[i])
		s.addConflicts(s.matching(policies[i].Namespace, nil)) // even before the namespace has a ClusterScaler
	}
	return s.findings
}

// addComponents adds the components of a ClusterScaler to a set.
func addComponents(existing map[string]bool, cs *v1alpha1.ClusterScaler, components []string) {
	for _, c := range cs.Spec.WorkloadComponents() {
		existing[c.Name] = true
	}
	if len(cs.Spec.Workloads) == 0 {
		for _, name := range components {
			existing[name] = true
		}
		for i := range cs.Status.Components { // such as a gateway
			existing[cs.Status.Components[i].Name] = true
		}
	}
}

// addUnknown lists the named components that do not exist, unless the policy applies to nothing yet.
func (f *Finding) addUnknown(components []v1alpha1.NamedComponentPolicy, existing map[string]bool) {
	for i := range components {
		if name := components[i].Name; f.Reaches > 0 && !existing[name] {
			f.Unknown = append(f.Unknown, name)
		}
	}
	if len(f.Unknown) > 0 {
		f.Known = slices.Sorted(maps.Keys(existing))
	}
}

type survey struct {
	defaults    model.Policy
	findings    []Finding
	index       map[*v1alpha1.ScalingPolicy]int // into findings
	byNamespace map[string][]*v1alpha1.ScalingPolicy
	checked     map[string]bool // combinations of policies whose conflicts have been added
}

// matching returns the policies that apply to a ClusterScaler with this namespace and these labels.
func (s *survey) matching(namespace string, labels map[string]string) (policies []*v1alpha1.ScalingPolicy) {
	for _, namespace := range slices.Compact([]string{v1alpha1.SystemNamespace, namespace}) {
		for _, p := range s.byNamespace[namespace] {
			if selects(p.Spec.Selector, labels) {
				policies = append(policies, p)
			}
		}
	}
	return policies
}

// addConflicts checks each combination of policies once. It may reorder them.
func (s *survey) addConflicts(policies []*v1alpha1.ScalingPolicy) {
	var key []byte
	for _, p := range policies {
		key = binary.AppendUvarint(key, uint64(s.index[p]))
	}
	if s.checked[string(key)] {
		return
	}
	s.checked[string(key)] = true
	slices.SortFunc(policies, comparePrecedence)
	layers := Layers{defaults: s.defaults, cs: &v1alpha1.ClusterScaler{}, policies: policies}
	for _, c := range layers.Contradictions() {
		for _, p := range c.By {
			if f := &s.findings[s.index[p]]; !slices.Contains(f.Conflicts, c.Says) {
				f.Conflicts = append(f.Conflicts, c.Says)
			}
		}
	}
}

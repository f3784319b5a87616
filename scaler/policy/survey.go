package policy

import (
	"encoding/binary"
	"maps"
	"slices"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/scaler/model"
)

// Finding is what is found about a ScalingPolicy beside others.
type Finding struct {
	Reaches   int // ClusterScalers
	Conflicts []string
	Unknown   []string // components that it names, and none of those ClusterScalers has
	Known     []string // that they have, by name, where it names unknown ones
}

// Survey looks at all ScalingPolicies and whom they reach. What two of them say is compared once for all ClusterScalers that both reach, and for one
// without labels in each namespace that has policies, so that it is told before there is any. The findings are in the order of the policies. Components are
// those of every tenant.
func Survey(defaults model.Policy, policies []v1alpha1.ScalingPolicy, scalers []v1alpha1.ClusterScaler, components []string) []Finding {
	s := survey{defaults: defaults, found: make([]Finding, len(policies)), at: map[*v1alpha1.ScalingPolicy]int{}, by: map[string][]*v1alpha1.ScalingPolicy{}, seen: map[string]bool{}}
	for i := range policies {
		p := &policies[i]
		s.at[p], s.by[p.Namespace] = i, append(s.by[p.Namespace], p)
	}
	have := make([]map[string]bool, len(policies))
	for i := range scalers {
		for _, p := range s.meet(&scalers[i]) {
			at := s.at[p]
			if s.found[at].Reaches++; len(p.Spec.Components) > 0 {
				have[at] = with(have[at], &scalers[i], components)
			}
		}
	}
	for i := range have {
		s.found[i].name(policies[i].Spec.Components, have[i])
	}
	for i := range policies {
		bare := &v1alpha1.ClusterScaler{}
		bare.Namespace = policies[i].Namespace
		s.meet(bare)
	}
	return s.found
}

// with adds the components that a ClusterScaler looks after: its workloads, or those of its tenant.
func with(have map[string]bool, cs *v1alpha1.ClusterScaler, components []string) map[string]bool {
	if have == nil {
		have = map[string]bool{}
	}
	for _, c := range cs.Spec.WorkloadComponents() {
		have[c.Name] = true
	}
	if len(cs.Spec.Workloads) == 0 {
		for _, name := range components {
			have[name] = true
		}
		for i := range cs.Status.Components { // such as a gateway
			have[cs.Status.Components[i].Name] = true
		}
	}
	return have
}

// name the components that nobody has. Who reaches nobody yet may be right.
func (f *Finding) name(components []v1alpha1.NamedComponentPolicy, have map[string]bool) {
	for i := range components {
		if name := components[i].Name; f.Reaches > 0 && !have[name] {
			f.Unknown = append(f.Unknown, name)
		}
	}
	if len(f.Unknown) > 0 {
		f.Known = slices.Sorted(maps.Keys(have))
	}
}

type survey struct {
	defaults model.Policy
	found    []Finding
	at       map[*v1alpha1.ScalingPolicy]int
	by       map[string][]*v1alpha1.ScalingPolicy // namespace
	seen     map[string]bool                      // those that met already
}

// meet tells which policies reach a ClusterScaler, and notes what does not go together in them.
func (s *survey) meet(cs *v1alpha1.ClusterScaler) []*v1alpha1.ScalingPolicy {
	l := &Layers{defaults: s.defaults, cs: &v1alpha1.ClusterScaler{}}
	var key []byte
	for _, namespace := range slices.Compact([]string{v1alpha1.SystemNamespace, cs.Namespace}) {
		for _, p := range s.by[namespace] {
			if selects(p.Spec.Selector, cs.Labels) {
				l.policies, key = append(l.policies, p), binary.AppendUvarint(key, uint64(s.at[p]))
			}
		}
	}
	if !s.seen[string(key)] {
		s.seen[string(key)] = true
		met := slices.Clone(l.policies)
		slices.SortFunc(l.policies, strength)
		s.note(l)
		return met
	}
	return l.policies
}

func (s *survey) note(l *Layers) {
	for _, c := range l.Contradictions() {
		for _, p := range c.By {
			if f := &s.found[s.at[p]]; !slices.Contains(f.Conflicts, c.Says) {
				f.Conflicts = append(f.Conflicts, c.Says)
			}
		}
	}
}

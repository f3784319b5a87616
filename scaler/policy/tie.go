package policy

import (
	"cmp"
	"fmt"
	"reflect"
	"slices"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/scaler/model"
)

// maxCompared keeps the search for ties linear. A tie is two ScalingPolicies of the same rank (specificity and
// priority) that set a field to different values. Each policy is compared only with this many of its rank, those with
// the highest precedence. The winner is among them, so every overridden value is still reported.
const maxCompared = 4

// indexedValue is the value that the layer at an index gives to a field.
type indexedValue struct {
	index int
	value string
}

// indexedConflict is a conflict between the layers at two indexes.
type indexedConflict struct {
	weaker, stronger int
	Conflict
}

// compareEqualRanks calls compare for pairs of values of the same rank. The values must be sorted by precedence.
func compareEqualRanks(values []indexedValue, sameRank func(i, j int) bool, compare func(weaker, stronger indexedValue)) {
	for start, end := 0, 0; start < len(values); start = end {
		for end < len(values) && sameRank(values[start].index, values[end].index) {
			end++
		}
		for i := start; i < end; i++ {
			for j := max(i+1, end-maxCompared); j < end; j++ {
				compare(values[i], values[j])
			}
		}
	}
}

func sortedConflicts(found []indexedConflict) (all []Conflict) {
	slices.SortStableFunc(found, func(a, b indexedConflict) int {
		return cmp.Or(cmp.Compare(a.weaker, b.weaker), cmp.Compare(a.stronger, b.stronger))
	})
	for i := range found {
		all = append(all, found[i].Conflict)
	}
	return all
}

// ties returns the fields to which ScalingPolicies of the same layer and priority give different values.
func (e *Effective) ties() []Conflict {
	if !e.layers.hasEqualRanks() {
		return nil
	}
	values := make([][]indexedValue, len(allFields))
	for i := range e.settings {
		for j, f := range fieldsOf(&e.settings[i], &model.Policy{}) {
			if e.settings[i].policy != nil && f.isSet() {
				f.apply()
				values[j] = append(values[j], indexedValue{i, f.format()})
			}
		}
	}
	sameRank := func(i, j int) bool {
		a, b := &e.settings[i], &e.settings[j]
		return a.perComponent == b.perComponent && compareRank(a.policy, b.policy) == 0
	}
	var found []indexedConflict
	for j := range values {
		compareEqualRanks(values[j], sameRank, func(weaker, stronger indexedValue) {
			if stronger.value != weaker.value {
				what := fmt.Sprintf("%s (%s and %s)", allFields[j].name, stronger.value, weaker.value)
				conflict := tie(e.settings[stronger.index].policy, e.settings[weaker.index].policy, what)
				found = append(found, indexedConflict{weaker.index, stronger.index, conflict})
			}
		})
	}
	return sortedConflicts(found)
}

func (l *Layers) hasEqualRanks() bool {
	for i := 1; i < len(l.policies); i++ {
		if compareRank(l.policies[i-1], l.policies[i]) == 0 {
			return true
		}
	}
	return false
}

// sectionTies returns the ties in maintenance and fleet, which are not merged field by field.
func (l *Layers) sectionTies() []Conflict {
	var found []indexedConflict
	check := func(name string, isSet func(*v1alpha1.ScalingPolicy) bool, equal func(a, b *v1alpha1.ScalingPolicySpec) bool) {
		var values []indexedValue
		for i, p := range l.policies {
			if isSet(p) {
				values = append(values, indexedValue{index: i})
			}
		}
		sameRank := func(i, j int) bool { return compareRank(l.policies[i], l.policies[j]) == 0 }
		compareEqualRanks(values, sameRank, func(weaker, stronger indexedValue) {
			if a, b := l.policies[stronger.index], l.policies[weaker.index]; !equal(&a.Spec, &b.Spec) {
				found = append(found, indexedConflict{weaker.index, stronger.index, tie(a, b, name)})
			}
		})
	}
	check("maintenance", func(p *v1alpha1.ScalingPolicy) bool { return len(p.Spec.Maintenance) > 0 },
		func(a, b *v1alpha1.ScalingPolicySpec) bool { return slices.Equal(a.Maintenance, b.Maintenance) })
	check("fleet", func(p *v1alpha1.ScalingPolicy) bool { return specificity(p) == 0 && p.Spec.Fleet != nil },
		func(a, b *v1alpha1.ScalingPolicySpec) bool { return reflect.DeepEqual(a.Fleet, b.Fleet) })
	return sortedConflicts(found)
}

func tie(a, b *v1alpha1.ScalingPolicy, what string) Conflict {
	return Conflict{By: []*v1alpha1.ScalingPolicy{a, b}, Says: fmt.Sprintf("%s and %s set different values for %s at "+
		"the same priority %d, so the first by name wins; raise the priority of one, or remove the field from one",
		Name(a), Name(b), what, a.Spec.Priority)}
}

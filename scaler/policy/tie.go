package policy

import (
	"cmp"
	"fmt"
	"reflect"
	"slices"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/scaler/model"
)

// maxRivals is the number of strongest policies of a rank with which each other one is compared. The winner is among
// them, so every overridden value is reported, and the cost stays linear.
const maxRivals = 4

// setting is the value that the voice or policy at an index gives to a field.
type setting struct {
	index int
	value string
}

// indexedConflict is a conflict between the voices or policies at two indexes.
type indexedConflict struct {
	weaker, stronger int
	Conflict
}

// compareRivals calls compare for the pairs of settings that have the same rank. They must be sorted by strength.
func compareRivals(settings []setting, sameRank func(i, j int) bool, compare func(weaker, stronger setting)) {
	for start, end := 0, 0; start < len(settings); start = end {
		for end++; end < len(settings) && sameRank(settings[start].index, settings[end].index); {
			end++
		}
		for i := start; i < end; i++ {
			for j := max(i+1, end-maxRivals); j < end; j++ {
				compare(settings[i], settings[j])
			}
		}
	}
}

func inPairOrder(found []indexedConflict) (all []Conflict) {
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
	sameRank := func(i, j int) bool {
		return e.voices[i].own == e.voices[j].own && rank(e.voices[i].policy, e.voices[j].policy) == 0
	}
	var found []indexedConflict
	var scratch model.Policy
	for f := range fields {
		var settings []setting
		for i := range e.voices {
			if v := &e.voices[i]; v.policy != nil && fields[f].take(&scratch, &v.said) {
				settings = append(settings, setting{i, fields[f].show(&scratch)})
			}
		}
		compareRivals(settings, sameRank, func(b, a setting) {
			if a.value != b.value {
				what := fmt.Sprintf("%s (%s and %s)", fields[f].name, a.value, b.value)
				found = append(found, indexedConflict{b.index, a.index, tie(e.voices[a.index].policy, e.voices[b.index].policy, what)})
			}
		})
	}
	return inPairOrder(found)
}

func (l *Layers) hasEqualRanks() bool {
	for i := 1; i < len(l.policies); i++ {
		if rank(l.policies[i-1], l.policies[i]) == 0 {
			return true
		}
	}
	return false
}

// rivals returns the ties in maintenance and fleet, which are not merged field by field.
func (l *Layers) rivals() []Conflict {
	var found []indexedConflict
	check := func(name string, isSet func(*v1alpha1.ScalingPolicy) bool, equal func(a, b *v1alpha1.ScalingPolicySpec) bool) {
		var settings []setting
		for i, p := range l.policies {
			if isSet(p) {
				settings = append(settings, setting{index: i})
			}
		}
		sameRank := func(i, j int) bool { return rank(l.policies[i], l.policies[j]) == 0 }
		compareRivals(settings, sameRank, func(weaker, stronger setting) {
			if a, b := l.policies[stronger.index], l.policies[weaker.index]; !equal(&a.Spec, &b.Spec) {
				found = append(found, indexedConflict{weaker.index, stronger.index, tie(a, b, name)})
			}
		})
	}
	check("maintenance", func(p *v1alpha1.ScalingPolicy) bool { return len(p.Spec.Maintenance) > 0 },
		func(a, b *v1alpha1.ScalingPolicySpec) bool { return slices.Equal(a.Maintenance, b.Maintenance) })
	check("fleet", func(p *v1alpha1.ScalingPolicy) bool { return layer(p) == 0 && p.Spec.Fleet != nil },
		func(a, b *v1alpha1.ScalingPolicySpec) bool { return reflect.DeepEqual(a.Fleet, b.Fleet) })
	return inPairOrder(found)
}

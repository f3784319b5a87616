package proposal

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"go.yaml.in/yaml/v3"
)

// setting is the value of one bound in a proposal, which is a generated ScalingPolicy that widens bounds.
type setting struct{ component, minOrMax, resource, amount string }

// settingsOf returns the bounds of an earlier proposal. Any other fields are dropped.
func settingsOf(policy *yaml.Node) (all []setting) {
	var spec struct {
		Components []struct {
			Name   string
			Bounds map[string]map[string]string
		}
	}
	if policy.Decode(&spec) != nil {
		return nil
	}
	for _, c := range spec.Components {
		for _, minOrMax := range slices.Sorted(maps.Keys(c.Bounds)) {
			for _, resource := range slices.Sorted(maps.Keys(c.Bounds[minOrMax])) {
				all = append(all, setting{c.Name, minOrMax, resource, c.Bounds[minOrMax][resource]})
			}
		}
	}
	return all
}

// mergeSettings overrides earlier settings with new bounds.
func mergeSettings(old []setting, bounds []Bound) []setting {
	all := map[setting]string{}
	for _, s := range old {
		amount := s.amount
		s.amount = ""
		all[s] = amount
	}
	for i := range bounds {
		b := &bounds[i]
		all[setting{component: b.Component, minOrMax: b.Which, resource: b.Resource}] = b.amount()
	}
	var list []setting
	for s, amount := range all {
		s.amount = amount
		list = append(list, s)
	}
	slices.SortFunc(list, func(a, b setting) int { return strings.Compare(fmt.Sprint(a), fmt.Sprint(b)) })
	return list
}

// entry formats a proposal as chart values. Its selector and priority put it above the namespace's other policies.
func entry(spaces int, name string, all []setting) string {
	return indented(spaces, name+":") +
		indented(spaces+2, "priority: 1000") +
		indented(spaces+2, "selector: {matchLabels: {app.kubernetes.io/part-of: metapilot-region}}") +
		componentLines(spaces+2, all)
}

func componentLines(spaces int, all []setting) string {
	text := indented(spaces, "components:")
	for i := 0; i < len(all); {
		component := all[i].component
		var bounds []string
		for i < len(all) && all[i].component == component {
			minOrMax := all[i].minOrMax
			var amounts []string
			for ; i < len(all) && all[i].component == component && all[i].minOrMax == minOrMax; i++ {
				amounts = append(amounts, all[i].resource+": "+all[i].amount)
			}
			bounds = append(bounds, minOrMax+": {"+strings.Join(amounts, ", ")+"}")
		}
		text += indented(spaces, "- {name: "+component+", bounds: {"+strings.Join(bounds, ", ")+"}}")
	}
	return text
}

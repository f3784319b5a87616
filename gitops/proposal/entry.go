package proposal

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"go.yaml.in/yaml/v3"
)

// said is an amount that a proposal has.
type said struct{ component, which, resource, amount string }

// saidBy a proposal that was written before. What people have added to it is theirs to write into a policy of their own.
func saidBy(policy *yaml.Node) (all []said) {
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
		for _, which := range slices.Sorted(maps.Keys(c.Bounds)) {
			for _, resource := range slices.Sorted(maps.Keys(c.Bounds[which])) {
				all = append(all, said{c.Name, which, resource, c.Bounds[which][resource]})
			}
		}
	}
	return all
}

// merged is what was said before, with what is proposed now in its place.
func merged(old []said, bounds []Bound) []said {
	all := map[said]string{}
	for _, s := range old {
		amount := s.amount
		s.amount = ""
		all[s] = amount
	}
	for i := range bounds {
		b := &bounds[i]
		all[said{component: b.Component, which: b.Which, resource: b.Resource}] = b.amount()
	}
	var list []said
	for s, amount := range all {
		s.amount = amount
		list = append(list, s)
	}
	slices.SortFunc(list, func(a, b said) int { return strings.Compare(fmt.Sprint(a), fmt.Sprint(b)) })
	return list
}

// entry of a policy. Its selector and its priority bring it before all others of the cell but what a ClusterScaler says itself.
func entry(spaces int, name string, all []said) string {
	return indented(spaces, name+":") +
		indented(spaces+2, "priority: 1000") +
		indented(spaces+2, "selector: {matchLabels: {app.kubernetes.io/part-of: metapilot-region}}") +
		componentLines(spaces+2, all)
}

func componentLines(spaces int, all []said) string {
	text := indented(spaces, "components:")
	for i := 0; i < len(all); {
		component := all[i].component
		var bounds []string
		for i < len(all) && all[i].component == component {
			which := all[i].which
			var amounts []string
			for ; i < len(all) && all[i].component == component && all[i].which == which; i++ {
				amounts = append(amounts, all[i].resource+": "+all[i].amount)
			}
			bounds = append(bounds, which+": {"+strings.Join(amounts, ", ")+"}")
		}
		text += indented(spaces, "- {name: "+component+", bounds: {"+strings.Join(bounds, ", ")+"}}")
	}
	return text
}

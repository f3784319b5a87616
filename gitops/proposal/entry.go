package proposal

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"go.yaml.in/yaml/v3"

	"github.com/metapilot/metapilot/internal/etcd/etcdnames"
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
	all := slices.Clone(old)
	for _, b := range bounds {
		all = append(all, inherited(old, b.Component)...)
	}
	for _, b := range bounds {
		all = append(all, setting{b.Component, b.Which, b.Resource, b.amount()})
	}
	latest := map[[3]string]setting{}
	for _, s := range all {
		latest[[3]string{s.component, s.minOrMax, s.resource}] = s
	}
	byText := func(a, b setting) int { return strings.Compare(fmt.Sprint(a), fmt.Sprint(b)) }
	return slices.SortedFunc(maps.Values(latest), byText)
}

// inherited returns the settings that a dedicated etcd has from the entry for etcd, which it loses once it has its own.
func inherited(old []setting, component string) (all []setting) {
	if !etcdnames.IsEtcd(component) || slices.ContainsFunc(old, func(s setting) bool { return s.component == component }) {
		return nil
	}
	for _, s := range old {
		if s.component == etcdnames.TenantName {
			all = append(all, setting{component, s.minOrMax, s.resource, s.amount})
		}
	}
	return all
}

// entry formats a proposal as chart values. Its selector and priority put it above the namespace's other policies.
func entry(spaces int, name string, all []setting) string {
	return indented(spaces, name+":") +
		indented(spaces+2, "priority: 1000") +
		indented(spaces+2, "selector: {matchLabels: {app.kubernetes.io/part-of: metapilot-region}}") +
		componentLines(spaces+2, all)
}

// componentLines formats sorted settings with a line for each component: - {name: etcd, bounds: {max: {cpu: 500m}}}.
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

package policy

import (
	"cmp"
	"slices"
	"strings"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/scaler/model"
)

// Layers holds all configuration that applies to one ClusterScaler.
type Layers struct {
	defaults model.Policy
	cs       *v1alpha1.ClusterScaler
	policies []*v1alpha1.ScalingPolicy // lowest precedence first
	common   *Effective                // for components without settings of their own
}

// For selects the ScalingPolicies that apply to a ClusterScaler. It modifies none of its arguments.
func For(defaults model.Policy, cs *v1alpha1.ClusterScaler, all []v1alpha1.ScalingPolicy) *Layers {
	l := &Layers{defaults: defaults, cs: cs}
	for i := range all {
		if Selects(&all[i], cs) {
			l.policies = append(l.policies, &all[i])
		}
	}
	slices.SortFunc(l.policies, comparePrecedence)
	l.common = l.merge(l.settingsFor(""))
	return l
}

// specificity is 0 for a fleet-wide policy, 1 for that of a namespace, and 2 for one with a selector.
func specificity(p *v1alpha1.ScalingPolicy) int {
	switch {
	case p.Spec.Selector != nil:
		return 2
	case p.Namespace != v1alpha1.SystemNamespace:
		return 1
	}
	return 0
}

// comparePrecedence sorts the winning policy last. Between equal ranks, the first name wins.
func comparePrecedence(a, b *v1alpha1.ScalingPolicy) int {
	return cmp.Or(compareRank(a, b), strings.Compare(b.Name, a.Name), strings.Compare(b.Namespace, a.Namespace))
}

// compareRank compares by specificity, then by priority.
func compareRank(a, b *v1alpha1.ScalingPolicy) int {
	return cmp.Or(cmp.Compare(specificity(a), specificity(b)), cmp.Compare(a.Spec.Priority, b.Spec.Priority))
}

// settings are the values that one layer sets.
type settings struct {
	mode *v1alpha1.ComponentMode // may be nil
	*v1alpha1.ComponentPolicy
	policy       *v1alpha1.ScalingPolicy // nil for the ClusterScaler
	perComponent bool                    // from spec.components, not spec.defaults
}

// settingsFor returns the layers of a component, lowest precedence first. An empty name selects the common ones.
func (l *Layers) settingsFor(component string) []settings {
	all := make([]settings, 0, 2*len(l.policies)+2)
	for _, p := range l.policies {
		all = append(all, settings{p.Spec.Mode, &p.Spec.Defaults, p, false})
	}
	for _, p := range l.policies {
		all = appendNamed(all, p, p.Spec.Components, l.entryName(p.Spec.Components, component))
	}
	spec := &l.cs.Spec
	all = append(all, settings{(*v1alpha1.ComponentMode)(&spec.Mode), &spec.Defaults, nil, false})
	return appendNamed(all, nil, spec.Components, l.entryName(spec.Components, component))
}

// entryName returns which entry of spec.components applies. A dedicated etcd without its own uses the one for etcd.
func (l *Layers) entryName(named []v1alpha1.NamedComponentPolicy, component string) string {
	resource, _ := v1alpha1.EtcdComponent(component)
	withoutRole := func(w v1alpha1.WorkloadRef) bool { return w.Name == component && w.Containers == nil }
	if resource == "" || slices.ContainsFunc(l.cs.Spec.Workloads, withoutRole) ||
		slices.ContainsFunc(named, func(c v1alpha1.NamedComponentPolicy) bool { return c.Name == component }) {
		return component
	}
	return "etcd"
}

// appendNamed appends the entries of spec.components that belong to the given component.
func appendNamed(all []settings, p *v1alpha1.ScalingPolicy, named []v1alpha1.NamedComponentPolicy, component string) []settings {
	for i := range named {
		if c := &named[i]; c.Name == component {
			all = append(all, settings{c.Mode, &c.ComponentPolicy, p, true})
		}
	}
	return all
}

// Effective is the merged policy of a component, with the origin of each value.
type Effective struct {
	model.Policy
	layers   *Layers
	settings []settings
	setBy    []*settings // the layer that set each field, by index in fieldsOf; nil for a default
}

// Of returns the policy of a component. Callers must not modify it.
func (l *Layers) Of(component string) *Effective {
	if !l.hasOwnSettings(component) {
		return l.common
	}
	return l.merge(l.settingsFor(component))
}

// hasOwnSettings reports whether any layer has an entry for the component.
func (l *Layers) hasOwnSettings(component string) bool {
	fallback := l.entryName(nil, component)
	named := func(c v1alpha1.NamedComponentPolicy) bool { return c.Name == component || c.Name == fallback }
	return slices.ContainsFunc(l.cs.Spec.Components, named) ||
		slices.ContainsFunc(l.policies, func(p *v1alpha1.ScalingPolicy) bool { return slices.ContainsFunc(p.Spec.Components, named) })
}

// NamedComponents returns the sorted names in spec.components of all layers.
func (l *Layers) NamedComponents() (names []string) {
	for i := range l.cs.Spec.Components {
		names = append(names, l.cs.Spec.Components[i].Name)
	}
	for _, p := range l.policies {
		for i := range p.Spec.Components {
			names = append(names, p.Spec.Components[i].Name)
		}
	}
	slices.Sort(names)
	return slices.Compact(names)
}

// merge applies settings over the defaults, field by field.
func (l *Layers) merge(all []settings) *Effective {
	e := &Effective{Policy: l.defaults, layers: l, settings: all, setBy: make([]*settings, len(allFields))}
	for i := range all {
		for j, f := range fieldsOf(&all[i], &e.Policy) {
			if f.isSet() {
				f.apply()
				e.setBy[j] = &all[i]
			}
		}
	}
	if pause, by := l.pause(); pause != nil {
		e.Paused = pause.Reason
		if by != nil {
			e.Paused += " (" + Name(by) + ")"
		}
		if pause.Until != nil {
			e.PausedUntil = pause.Until.Time
		}
	}
	return e
}

// pause returns the pause that ends last and the policy that sets it. No layer may shorten another layer's pause.
func (l *Layers) pause() (longest *v1alpha1.Pause, by *v1alpha1.ScalingPolicy) {
	longest = l.cs.Spec.Pause
	for _, p := range slices.Backward(l.policies) {
		next := p.Spec.Pause
		if next == nil {
			continue
		}
		if longest == nil || longest.Until != nil && (next.Until == nil || next.Until.After(longest.Until.Time)) {
			longest, by = next, p
		}
	}
	return longest, by
}

// Name identifies a ScalingPolicy in messages.
func Name(p *v1alpha1.ScalingPolicy) string { return "ScalingPolicy " + p.Namespace + "/" + p.Name }

// Maintenance returns the windows of the highest layer that has any. by is nil if that is the ClusterScaler.
func (l *Layers) Maintenance() (windows []v1alpha1.MaintenanceWindow, by *v1alpha1.ScalingPolicy) {
	if own := l.cs.Spec.Maintenance; len(own) > 0 {
		return own, nil
	}
	for _, p := range slices.Backward(l.policies) {
		if len(p.Spec.Maintenance) > 0 {
			return p.Spec.Maintenance, p
		}
	}
	return nil, nil
}

// Policies returns the ScalingPolicies that apply, lowest precedence first.
func (l *Layers) Policies() []*v1alpha1.ScalingPolicy { return l.policies }

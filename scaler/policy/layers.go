package policy

import (
	"cmp"
	"slices"
	"strings"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/scaler/model"
)

// Layers are all that is said about one ClusterScaler.
type Layers struct {
	defaults model.Policy
	cs       *v1alpha1.ClusterScaler
	policies []*v1alpha1.ScalingPolicy // that reach it, the weakest first
	all      *Effective                // of every component of which nothing special is said, as mostly
}

// For finds the layers of a ClusterScaler over the defaults, among ScalingPolicies that may be of anybody. They are read, and not changed.
func For(defaults model.Policy, cs *v1alpha1.ClusterScaler, all []v1alpha1.ScalingPolicy) *Layers {
	l := &Layers{defaults: defaults, cs: cs}
	for i := range all {
		if Reaches(&all[i], cs) {
			l.policies = append(l.policies, &all[i])
		}
	}
	slices.SortFunc(l.policies, strength)
	l.all = l.merge(l.voices(""))
	return l
}

// layer that a ScalingPolicy is in: of the whole fleet, of a namespace, of some labels.
func layer(p *v1alpha1.ScalingPolicy) int {
	switch {
	case p.Spec.Selector != nil:
		return 2
	case p.Namespace != v1alpha1.SystemNamespace:
		return 1
	}
	return 0
}

// strength orders two policies: more of a layer, more priority, or the first name is stronger, and comes later.
func strength(a, b *v1alpha1.ScalingPolicy) int {
	return cmp.Or(rank(a, b), strings.Compare(b.Name, a.Name), strings.Compare(b.Namespace, a.Namespace))
}

// rank is what people have decided of the order; where it is 0 the name has to.
func rank(a, b *v1alpha1.ScalingPolicy) int {
	return cmp.Or(cmp.Compare(layer(a), layer(b)), cmp.Compare(a.Spec.Priority, b.Spec.Priority))
}

// voice is what somebody says of a component.
type voice struct {
	said
	policy *v1alpha1.ScalingPolicy // nil for the ClusterScaler
	own    bool                    // about the component alone
}

// voices about a component, the weakest first. An empty name has those that are about all.
func (l *Layers) voices(component string) []voice {
	all := make([]voice, 0, 2*len(l.policies)+2)
	for _, p := range l.policies {
		all = append(all, voice{said{p.Spec.Mode, &p.Spec.Defaults}, p, false})
	}
	for _, p := range l.policies {
		all = special(all, p, p.Spec.Components, l.entryName(p.Spec.Components, component))
	}
	spec := &l.cs.Spec
	all = append(all, voice{said{(*v1alpha1.ComponentMode)(&spec.Mode), &spec.Defaults}, nil, false})
	return special(all, nil, spec.Components, l.entryName(spec.Components, component))
}

// entryName lets a dedicated etcd use the entry for etcd, in a list that has none for it.
func (l *Layers) entryName(named []v1alpha1.NamedComponentPolicy, component string) string {
	resource, _ := v1alpha1.EtcdComponent(component)
	withoutRole := func(w v1alpha1.WorkloadRef) bool { return w.Name == component && w.Containers == nil }
	if resource == "" || slices.ContainsFunc(l.cs.Spec.Workloads, withoutRole) ||
		slices.ContainsFunc(named, func(c v1alpha1.NamedComponentPolicy) bool { return c.Name == component }) {
		return component
	}
	return "etcd"
}

// special adds what is said of the component alone.
func special(all []voice, p *v1alpha1.ScalingPolicy, named []v1alpha1.NamedComponentPolicy, component string) []voice {
	for i := range named {
		if c := &named[i]; c.Name == component {
			all = append(all, voice{said{c.Mode, &c.ComponentPolicy}, p, true})
		}
	}
	return all
}

// Effective is the policy of a component, and who said what of it.
type Effective struct {
	model.Policy
	layers *Layers
	voices []voice
	from   [mostFields]int16 // of each field the voice, counted from 1; 0 for the defaults
}

// mostFields is as many as there may be; a test counts them.
const mostFields = 64

// Of is the policy of a component. It is read, and not changed.
func (l *Layers) Of(component string) *Effective {
	if !l.singles(component) {
		return l.all
	}
	return l.merge(l.voices(component))
}

// singles tells whether anybody says something special of a component.
func (l *Layers) singles(component string) bool {
	fallback := l.entryName(nil, component)
	named := func(c v1alpha1.NamedComponentPolicy) bool { return c.Name == component || c.Name == fallback }
	return slices.ContainsFunc(l.cs.Spec.Components, named) ||
		slices.ContainsFunc(l.policies, func(p *v1alpha1.ScalingPolicy) bool { return slices.ContainsFunc(p.Spec.Components, named) })
}

// NamedComponents are the components of which somebody says something special, by name.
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

// merge what is said, field by field.
func (l *Layers) merge(voices []voice) *Effective {
	e := &Effective{Policy: l.defaults, layers: l, voices: voices}
	for v := range e.voices {
		for f := range fields {
			if fields[f].take(&e.Policy, &e.voices[v].said) {
				e.from[f] = int16(v + 1)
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

// pause is the one that lasts longest: no layer ends that of another.
func (l *Layers) pause() (longest *v1alpha1.Pause, by *v1alpha1.ScalingPolicy) {
	longest = l.cs.Spec.Pause
	for _, p := range slices.Backward(l.policies) {
		if next := p.Spec.Pause; next != nil && (longest == nil || longest.Until != nil && (next.Until == nil || next.Until.After(longest.Until.Time))) {
			longest, by = next, p
		}
	}
	return longest, by
}

// Name of a ScalingPolicy, as people are told of it.
func Name(p *v1alpha1.ScalingPolicy) string { return "ScalingPolicy " + p.Namespace + "/" + p.Name }

// Maintenance windows that count, and whose they are: those of the strongest layer that has any; by is nil for the ClusterScaler.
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

// Policies that reach the ClusterScaler, the weakest first. The freezes of all of them hold.
func (l *Layers) Policies() []*v1alpha1.ScalingPolicy { return l.policies }

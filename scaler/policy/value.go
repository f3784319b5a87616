package policy

import (
	"slices"
	"strings"
	"time"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/scaler/model"
)

// Defaults is the origin of values that no layer sets.
const Defaults = "Metapilot's defaults"

// Value is the formatted value of one field, with its origin.
type Value struct {
	Field, Value, From string
	Overruled          []Value // the values of lower layers, highest first and the default last
}

// Values returns all fields in the order of the API.
func (e *Effective) Values() (all []Value) {
	for i, s := range e.setBy {
		all = append(all, e.layers.value(&e.Policy, i, s))
		if s != nil {
			all[i].Overruled = e.overruled(i)
		}
	}
	return all
}

// Value returns one field by its name in the API.
func (e *Effective) Value(field string) Value {
	i := indexOf(field)
	return e.layers.value(&e.Policy, i, e.setBy[i])
}

// ExplicitValues returns the fields that some layer sets.
func (e *Effective) ExplicitValues() (values []Value) {
	for i, s := range e.setBy {
		if s != nil {
			values = append(values, e.layers.value(&e.Policy, i, s))
		}
	}
	return values
}

// overruled returns the values of field i that a higher layer overrides, ending with the default.
func (e *Effective) overruled(i int) (all []Value) {
	for _, s := range slices.Backward(e.settings) {
		var p model.Policy
		if f := fieldsOf(&s, &p)[i]; f.isSet() {
			f.apply()
			all = append(all, e.layers.value(&p, i, &s))
		}
	}
	return append(all[1:], e.layers.value(&e.layers.defaults, i, nil))
}

// value formats field i of a policy. origin is nil for a default.
func (l *Layers) value(p *model.Policy, i int, origin *settings) Value {
	v := Value{Field: allFields[i].name, Value: fieldsOf(noSettings, p)[i].format(), From: Defaults}
	if origin != nil {
		v.From = l.originName(origin.policy)
	}
	return v
}

// StatusValues returns all values that are not defaults: first the common ones, then those that differ for a component.
func (l *Layers) StatusValues(components []string) []v1alpha1.PolicyValue {
	all := l.Times()
	for _, name := range append([]string{""}, components...) {
		if name != "" && !l.hasOwnSettings(name) {
			continue
		}
		for _, v := range l.Of(name).ExplicitValues() {
			value := v1alpha1.PolicyValue{Field: v.Field, Value: v.Value, From: v.From}
			if !slices.Contains(all, value) {
				value.Component = name
				all = append(all, value)
			}
		}
	}
	return all
}

// Times returns the pause, the freezes and the maintenance windows as status values.
func (l *Layers) Times() (all []v1alpha1.PolicyValue) {
	add := func(field, value string, by *v1alpha1.ScalingPolicy) {
		all = append(all, v1alpha1.PolicyValue{Field: field, Value: value, From: l.originName(by)})
	}
	if pause, by := l.pause(); pause != nil {
		until := ""
		if pause.Until != nil {
			until = ", until " + pause.Until.UTC().Format(time.RFC3339)
		}
		add("pause", pause.Reason+until, by)
	}
	for _, p := range slices.Backward(l.policies) {
		for i := range p.Spec.Freezes {
			f := &p.Spec.Freezes[i]
			window := v1alpha1.MaintenanceWindow{Schedule: f.Schedule, Duration: f.Duration, TimeZone: f.TimeZone}
			add("freezes", f.Reason+": "+formatWindow(window), p)
		}
	}
	if windows, by := l.Maintenance(); len(windows) > 0 {
		var formatted []string
		for i := range windows {
			formatted = append(formatted, formatWindow(windows[i]))
		}
		add("maintenance", strings.Join(formatted, "; "), by)
	}
	return all
}

func formatWindow(w v1alpha1.MaintenanceWindow) string {
	return strings.TrimSpace(w.Schedule + " for " + Short(w.Duration.Duration) + " " + w.TimeZone)
}

// originName names a ScalingPolicy, or the ClusterScaler for nil.
func (l *Layers) originName(p *v1alpha1.ScalingPolicy) string {
	if p == nil {
		return "ClusterScaler " + l.cs.Namespace + "/" + l.cs.Name
	}
	return Name(p)
}

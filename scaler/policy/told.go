package policy

import (
	"slices"
	"strings"
	"time"

	"github.com/metapilot/metapilot/api/v1alpha1"
)

// StatusValues is all that somebody has said, in the API's words: of every component first, and then what is different for single ones.
func (l *Layers) StatusValues(components []string) (all []v1alpha1.PolicyValue) {
	all = append(l.Times(), told("", l.all.ExplicitValues())...)
	for _, name := range components {
		if !l.singles(name) {
			continue
		}
		for _, v := range l.Of(name).ExplicitValues() {
			if one := (v1alpha1.PolicyValue{Field: v.Field, Value: v.Value, From: v.From}); !slices.Contains(all, one) {
				one.Component = name
				all = append(all, one)
			}
		}
	}
	return all
}

func told(component string, values []Value) (all []v1alpha1.PolicyValue) {
	for _, v := range values {
		all = append(all, v1alpha1.PolicyValue{Component: component, Field: v.Field, Value: v.Value, From: v.From})
	}
	return all
}

// Times are what is said of when something may be done.
func (l *Layers) Times() (all []v1alpha1.PolicyValue) {
	say := func(field, value string, by *v1alpha1.ScalingPolicy) {
		all = append(all, v1alpha1.PolicyValue{Field: field, Value: value, From: l.who(by)})
	}
	if pause, by := l.pause(); pause != nil {
		until := ""
		if pause.Until != nil {
			until = ", until " + pause.Until.UTC().Format(time.RFC3339)
		}
		say("pause", pause.Reason+until, by)
	}
	for _, p := range slices.Backward(l.policies) {
		for i := range p.Spec.Freezes {
			f := &p.Spec.Freezes[i]
			say("freezes", f.Reason+": "+times(v1alpha1.MaintenanceWindow{Schedule: f.Schedule, Duration: f.Duration, TimeZone: f.TimeZone}), p)
		}
	}
	if windows, by := l.Maintenance(); len(windows) > 0 {
		var words []string
		for i := range windows {
			words = append(words, times(windows[i]))
		}
		say("maintenance", strings.Join(words, "; "), by)
	}
	return all
}

func times(w v1alpha1.MaintenanceWindow) string {
	return strings.TrimSpace(w.Schedule + " for " + Short(w.Duration.Duration) + " " + w.TimeZone)
}

// who says something: a ScalingPolicy, or the ClusterScaler.
func (l *Layers) who(p *v1alpha1.ScalingPolicy) string {
	if p == nil {
		return "ClusterScaler " + l.cs.Namespace + "/" + l.cs.Name
	}
	return Name(p)
}

// Conflicts of all components, each once.
func (l *Layers) Conflicts(components []string) (says []string) {
	note := func(e *Effective) {
		for _, c := range e.Conflicts() {
			if !slices.Contains(says, c.Says) {
				says = append(says, c.Says)
			}
		}
	}
	note(l.all)
	for _, name := range components {
		if l.singles(name) {
			note(l.Of(name))
		}
	}
	return says
}

package policy

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/scaler/estimator"
	"github.com/metapilot/metapilot/scaler/model"
)

// Conflict is a set of values that contradict each other.
type Conflict struct {
	Says string                    // the message, with the values, their origins and the remedy
	By   []*v1alpha1.ScalingPolicy // the ScalingPolicies among those origins
}

// Conflicts returns the contradictions between the effective values. None of them blocks an emergency scale-up.
func (e *Effective) Conflicts() (all []Conflict) {
	for _, r := range [...]model.Resource{model.CPU, model.Memory} {
		all = append(all, e.boundsConflict(r)...)
		all = append(all, e.oscillations(r)...)
	}
	return all
}

// boundsConflict detects a minimum above the maximum.
func (e *Effective) boundsConflict(r model.Resource) []Conflict {
	minField, maxField := minCPU, maxCPU
	if r == model.Memory {
		minField, maxField = minMemory, maxMemory
	}
	if high := e.Max.Of(r); high == 0 || e.Min.Of(r) <= high {
		return nil
	}
	return e.conflict("%s is above %s, which takes precedence; set the minimum to at most "+model.FormatAmount(r, e.Max.Of(r))+
		", or raise the maximum", minField, maxField)
}

// oscillations detects combinations of thresholds and targets with which one resize would trigger the next.
func (e *Effective) oscillations(r model.Resource) (all []Conflict) {
	source, target := e.CPU, e.CPUTarget
	aboveField, targetField := cpuAbove, cpuTarget
	if r == model.Memory {
		source, target, aboveField, targetField = e.Memory, e.MemoryTarget, memoryAbove, memoryTarget
	}
	source.Above = cmp.Or(source.Above, 100) // an unset CPU threshold is at most 100%
	belowPercent := e.Below
	if r == model.Memory { // a memory limit has a default scale-down threshold
		belowPercent = estimator.ScaleDownRuleFor(&model.Observed{}, &e.Policy, r).Below
	}
	if scalesUp := source.Enabled && e.Estimate; scalesUp && target > source.Above {
		all = e.conflict(fmt.Sprintf("%%s is above %%s, so every scale-up would trigger another; "+
			"set the target to at most %d", source.Above), targetField, aboveField)
	} else if scalesUp && e.Profile && target < belowPercent {
		all = e.conflict(fmt.Sprintf("%%s is below %%s, so every scale-up would trigger a scale-down; "+
			"set the target to at least %d", belowPercent), targetField, below)
	}
	// A scale-down raises the utilization, which must stay below the scale-up threshold.
	if remaining := 100 - e.DownStep; source.Enabled && e.Profile && belowPercent*100 > source.Above*remaining {
		all = append(all, e.conflict(fmt.Sprintf("%%s with a step of %%s leaves %d%%%% utilization, above %%s, "+
			"so a scale-down would trigger a scale-up; set belowPercent to at most %d",
			belowPercent*100/remaining, source.Above*remaining/100), below, downStep, aboveField)...)
	}
	return all
}

// conflict formats a message. Each %s stands for a field's name, value and origin.
func (e *Effective) conflict(format string, names ...string) []Conflict {
	var c Conflict
	var args []any
	for _, name := range names {
		v := e.Value(name)
		args = append(args, fmt.Sprintf("%s %s (%s)", v.Field, v.Value, v.From))
		if s := e.setBy[indexOf(name)]; s != nil && s.policy != nil && !slices.Contains(c.By, s.policy) {
			c.By = append(c.By, s.policy)
		}
	}
	c.Says = fmt.Sprintf(format, args...)
	return []Conflict{c}
}

// Contradictions returns the conflicts of all components, and the ties between ScalingPolicies. It may repeat some.
func (l *Layers) Contradictions() []Conflict {
	all := l.sectionTies()
	for _, name := range append(l.NamedComponents(), "") {
		e := l.merge(l.settingsFor(name))
		all = append(append(all, e.ties()...), e.Conflicts()...)
	}
	return all
}

// Conflicts returns the distinct messages of the components' conflicts.
func (l *Layers) Conflicts(components []string) (messages []string) {
	collect := func(e *Effective) {
		for _, c := range e.Conflicts() {
			if !slices.Contains(messages, c.Says) {
				messages = append(messages, c.Says)
			}
		}
	}
	collect(l.common)
	for _, name := range components {
		if l.hasOwnSettings(name) {
			collect(l.Of(name))
		}
	}
	return messages
}

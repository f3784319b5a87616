package policy

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/scaler/estimator"
	"github.com/metapilot/metapilot/scaler/model"
)

// Conflict is what does not go together.
type Conflict struct {
	Says string                    // with the names of all who said it, and what to write instead
	By   []*v1alpha1.ScalingPolicy // those of them that are ScalingPolicies
}

// Conflicts between the values that hold, each of which may be well by itself. None of them holds a rescue: of bounds the max is the stronger one.
func (e *Effective) Conflicts() (all []Conflict) {
	for _, r := range [...]model.Resource{model.CPU, model.Memory} {
		all = append(all, e.bounds(r)...)
		all = append(all, e.loops(r)...)
	}
	return all
}

// bounds of different layers that leave nothing between them.
func (e *Effective) bounds(r model.Resource) []Conflict {
	least, most := minCPU, maxCPU
	if r == model.Memory {
		least, most = minMemory, maxMemory
	}
	if high := e.Max.Of(r); high == 0 || e.Min.Of(r) <= high {
		return nil
	}
	return e.conflict("%s is above %s, which takes precedence; set the minimum to at most "+model.Short(r, e.Max.Of(r))+
		", or raise the maximum", least, most)
}

// loops are thresholds of which one undoes the other.
func (e *Effective) loops(r model.Resource) (all []Conflict) {
	source, target := e.CPU, e.CPUTarget
	aboveField, targetField := cpuAbove, cpuTarget
	if r == model.Memory {
		source, target, aboveField, targetField = e.Memory, e.MemoryTarget, memoryAbove, memoryTarget
	}
	source.Above = cmp.Or(source.Above, 100) // an unset threshold is never higher
	belowPercent := e.Below
	if r == model.Memory { // a limit has a threshold even if none is set
		belowPercent = estimator.ScaleDownRuleFor(&model.Observed{}, &e.Policy, r).Below
	}
	if grows := source.Enabled && e.Estimate; grows && target > source.Above {
		all = e.conflict(fmt.Sprintf("%%s is above %%s, so every scale-up would trigger another; "+
			"set the target to at most %d", source.Above), targetField, aboveField)
	} else if grows && e.Profile && target < belowPercent {
		all = e.conflict(fmt.Sprintf("%%s is below %%s, so every scale-up would trigger a scale-down; "+
			"set the target to at least %d", belowPercent), targetField, below)
	}
	// What is used of a size is a larger share of the next one.
	if left := 100 - e.DownStep; source.Enabled && e.Profile && belowPercent*100 > source.Above*left {
		all = append(all, e.conflict(fmt.Sprintf("%%s with a step of %%s leaves %d%%%% utilization, above %%s, "+
			"so a scale-down would trigger a scale-up; set belowPercent to at most %d",
			belowPercent*100/left, source.Above*left/100), below, downStep, aboveField)...)
	}
	return all
}

// conflict between fields, which are named with their values and whose they are.
func (e *Effective) conflict(format string, names ...string) []Conflict {
	var c Conflict
	words := make([]any, 0, len(names))
	for _, name := range names {
		v := e.value(indexOf(name))
		words = append(words, fmt.Sprintf("%s %s (%s)", v.Field, v.Value, v.From))
		if i := e.from[indexOf(name)]; i > 0 && e.voices[i-1].policy != nil && !slices.Contains(c.By, e.voices[i-1].policy) {
			c.By = append(c.By, e.voices[i-1].policy)
		}
	}
	c.Says = fmt.Sprintf(format, words...)
	return []Conflict{c}
}

func tie(a, b *v1alpha1.ScalingPolicy, what string) Conflict {
	return Conflict{By: []*v1alpha1.ScalingPolicy{a, b}, Says: fmt.Sprintf("%s and %s set different values for %s at "+
		"the same priority %d, so the first by name wins; raise the priority of one, or remove the field from one",
		Name(a), Name(b), what, a.Spec.Priority)}
}

// Contradictions in all that is said about a ClusterScaler: values that do not go together, and ScalingPolicies of which only the names decide whose word
// counts. The same may be told of several components.
func (l *Layers) Contradictions() []Conflict {
	all := l.rivals()
	for _, name := range append(l.NamedComponents(), "") {
		e := l.merge(l.voices(name))
		all = append(append(all, e.ties()...), e.Conflicts()...)
	}
	return all
}

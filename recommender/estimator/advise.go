package estimator

import (
	"time"

	"k8s.io/apimachinery/pkg/api/resource"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/recommender/model"
)

// Advise returns the CPU and memory recommendation for the named container, indexed by model.Resource. It runs the
// algorithm, applies Limit with the bounds in spec, and then enforces memoryPerCore. previous is the last published
// recommendation. The controller and forecasts both call it, so that they cannot disagree.
func Advise(
	c *model.Container, a Algorithm, spec *v1alpha1.WorkloadProfileSpec, name string, now time.Time,
	previous [model.Resources]Published,
) (advice [model.Resources]BoundedRecommendation) {
	return MemoryPolicy{}.Advise(c, a, spec, name, now, previous)
}

// Advise is like the package's Advise function, but applies the MemoryPolicy to memory.
func (p MemoryPolicy) Advise(
	c *model.Container, a Algorithm, spec *v1alpha1.WorkloadProfileSpec, name string, now time.Time,
	previous [model.Resources]Published,
) (advice [model.Resources]BoundedRecommendation) {
	rule := containerRule(spec, name)
	bounds := [model.Resources]Bounds{
		model.CPU:    {Min: millicores(rule.Min.CPU), Max: millicores(rule.Max.CPU)},
		model.Memory: {Min: byteCount(rule.Min.Memory), Max: byteCount(rule.Max.Memory)},
	}
	recommended := [model.Resources]Recommendation{model.CPU: a.Recommend(c, model.CPU), model.Memory: p.recommend(c, a)}
	for r := range model.Resources {
		advice[r] = p.limit(c, r, now, previous[r], bounds[r], recommended[r])
	}
	proportion := Proportion{Min: byteCount(rule.MemoryPerCore.Min), Max: byteCount(rule.MemoryPerCore.Max)}
	proportion.Keep(&advice[model.CPU], &advice[model.Memory], bounds[model.CPU], bounds[model.Memory])
	return advice
}

// containerRule returns the entry for the named container, else the entry named "*", else no bounds.
func containerRule(spec *v1alpha1.WorkloadProfileSpec, name string) (rule v1alpha1.ContainerBounds) {
	for _, c := range spec.Containers {
		switch c.Name {
		case name:
			return c
		case "*":
			rule = c
		}
	}
	return rule
}

func millicores(q *resource.Quantity) float64 {
	if q == nil {
		return 0
	}
	return float64(q.MilliValue())
}

func byteCount(q *resource.Quantity) float64 {
	if q == nil {
		return 0
	}
	return float64(q.Value())
}

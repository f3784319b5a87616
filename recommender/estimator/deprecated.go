package estimator

import (
	"time"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/recommender/model"
)

// This file keeps the names that earlier releases exported.

// Deprecated: use BoundedRecommendation.
type Limited = BoundedRecommendation

// Deprecated: use Recommend.
func Advise(
	c *model.Container, a Algorithm, spec *v1alpha1.WorkloadProfileSpec, name string, now time.Time,
	previous [model.Resources]Published,
) (advice [model.Resources]Limited) {
	return Recommend(c, a, spec, name, now, previous)
}

// Deprecated: use Recommend.
func (p MemoryPolicy) Advise(
	c *model.Container, a Algorithm, spec *v1alpha1.WorkloadProfileSpec, name string, now time.Time,
	previous [model.Resources]Published,
) (advice [model.Resources]Limited) {
	return p.Recommend(c, a, spec, name, now, previous)
}

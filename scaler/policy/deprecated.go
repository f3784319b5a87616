package policy

import "github.com/metapilot/metapilot/api/v1alpha1"

// This file keeps the names that earlier releases exported.

// Deprecated: use Validate.
func Unheard(p *v1alpha1.ScalingPolicy) (reason, message string) { return Validate(p) }

// Deprecated: use StatusValues.
func (l *Layers) Told(components []string) []v1alpha1.PolicyValue { return l.StatusValues(components) }

// Deprecated: use NamedComponents.
func (l *Layers) Singled() []string { return l.NamedComponents() }

// Deprecated: use ExplicitValues.
func (e *Effective) Said() []Value { return e.ExplicitValues() }

// Deprecated: use Selects.
func Reaches(p *v1alpha1.ScalingPolicy, cs *v1alpha1.ClusterScaler) bool { return Selects(p, cs) }

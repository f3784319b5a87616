package fleet

import "github.com/metapilot/metapilot/api/v1alpha1"

// This file keeps the names that earlier releases exported.

// Deprecated: use Suspension.
type Stop = Suspension

// Deprecated: use Scope.
func (s *Stop) About() string { return s.Scope() }

// Deprecated: use History.
type Past = History

// Deprecated: use QueuePosition.
type Place = QueuePosition

// Deprecated: use SelectPolicy.
func Chosen(all []*v1alpha1.ScalingPolicy) (chosen *v1alpha1.ScalingPolicy) { return SelectPolicy(all) }

package simulate

import (
	"context"

	"github.com/metapilot/metapilot/scaler/snapshot"
)

// This file keeps the names that earlier releases exported.

// Deprecated: use OOMFloor.
type Lessons = OOMFloor

// Deprecated: use ScalerDifference.
type Revised = ScalerDifference

// Deprecated: use CompareRevisions.
func (s *Simulation) Between(ctx context.Context, r *snapshot.Reader, old, next *Revision, visit func(*ScalerDifference)) (*Findings, error) {
	return s.CompareRevisions(ctx, r, old, next, visit)
}

package plan

import (
	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/scaler/model"
)

// This file keeps the names that earlier releases exported.

// Deprecated: use DownRecordInterval.
const DownAgain = DownRecordInterval

// Deprecated: use SimilarSizes.
func SameWish(before, now, have model.Size) bool { return SimilarSizes(before, now, have) }

// Deprecated: use SizeToAPI.
func InAPI(s model.Size) v1alpha1.Size { return SizeToAPI(s) }

// Deprecated: use BoundsGuard.
const Bounds = BoundsGuard

// Deprecated: use RestartReason.
func Debt(o *model.Observed, p *model.Policy) string { return RestartReason(o, p) }

package plan

import "github.com/metapilot/metapilot/scaler/model"

// This file keeps the names that earlier releases exported.

// Deprecated: use DownRecordInterval.
const DownAgain = DownRecordInterval

// Deprecated: use SimilarSizes.
func SameWish(before, now, have model.Size) bool { return SimilarSizes(before, now, have) }

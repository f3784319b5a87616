package record

import (
	"time"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/scaler/model"
)

// This file keeps the names that earlier releases exported.

// Deprecated: use Category.
type Sort = Category

// Deprecated: use Categories.
const Sorts = Categories

// Deprecated: use CategoryOf.
func SortOf(r *v1alpha1.ScalingRecord) Category { return CategoryOf(r) }

// Deprecated: use Limit.
func (k Retention) Room(categories int, age time.Duration) int { return k.Limit(categories, age) }

// Deprecated: use PendingReason.
func Missing(o *model.Observed) string { return PendingReason(o) }

// Deprecated: use NextStatus.
func Follow(r *v1alpha1.ScalingRecord, o *model.Observed, p *model.Policy) (v1alpha1.ScalingRecordStatus, time.Duration) {
	return NextStatus(r, o, p)
}

// Deprecated: use OutlivesNewer.
func Lingers(r *v1alpha1.ScalingRecord, age time.Duration) bool { return OutlivesNewer(r, age) }

// Deprecated: use NotApplied.
const Nothing = NotApplied

// Deprecated: use ScaleDown.
const StepDown = ScaleDown

package record

import (
	"slices"
	"time"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/scaler/internal/convert"
	"github.com/metapilot/metapilot/scaler/model"
)

const day = 24 * time.Hour

// Retention limits how many ScalingRecords of one component are kept, and for how long.
type Retention struct {
	Keep   int // maximum per category
	Share  int // maximum for all categories together: the component's share of the fleet's limit
	MaxAge time.Duration
}

// Limit returns how many records of one category and age are kept, given the number of categories in which the
// component has records. Share never lowers it below two on the first day, because a blocked change and a dry run share
// a category, and would otherwise keep evicting and recreating each other.
func (k Retention) Limit(categories int, age time.Duration) int {
	minimum := 1
	if age <= day {
		minimum = 2
	}
	return min(k.Keep, max(minimum, k.Share/categories))
}

// bucket identifies the records that count against the same limit.
type bucket struct {
	component string
	category  Category
}

// Expired returns the records that exceed a limit or MaxAge. The newest of each category never expires, nor do those
// that later decisions depend on.
func (k Retention) Expired(newestFirst []*v1alpha1.ScalingRecord, now time.Time) (expired []*v1alpha1.ScalingRecord) {
	counts, categories := map[bucket]int{}, countCategories(newestFirst)
	replicas := map[string]replicaHistory{} // by component
	newerIsPending := map[bucket]bool{}     // a pending record may fail and change its category
	for _, r := range newestFirst {
		b, age := bucket{r.Spec.Component, CategoryOf(r)}, now.Sub(r.Spec.DecidedAt.Time)
		counts[b]++
		history := replicas[b.component]
		needed := history.visit(r) || neededByDecisions(r, age)
		replicas[b.component] = history

		limit := k.Limit(categories[b.component], age)
		switch {
		case isRecentRescue(r, age):
			limit = k.Keep
		case newerIsPending[b] || isStillTracked(r, age):
			limit = k.Limit(categories[b.component], 0)
		}
		newerIsPending[b] = r.Status.Phase == "" || r.Status.Phase == v1alpha1.PhaseDecided
		if n := counts[b]; n > 1 && !needed && (n > limit || age > k.MaxAge) {
			expired = append(expired, r)
		}
	}
	return expired
}

// countCategories returns the number of categories in which each component has records.
func countCategories(all []*v1alpha1.ScalingRecord) map[string]int {
	seen, categories := map[bucket]bool{}, map[string]int{}
	for _, r := range all {
		if b := (bucket{r.Spec.Component, CategoryOf(r)}); !seen[b] {
			seen[b] = true
			categories[b.component]++
		}
	}
	return categories
}

// OutlivesNewer reports whether a record of the given age may be kept while newer ones of its category are pruned.
func OutlivesNewer(r *v1alpha1.ScalingRecord, age time.Duration) bool {
	return neededByDecisions(r, age) || isRecentRescue(r, age)
}

// neededByDecisions reports whether budgets or cooldowns are still computed from the record.
func neededByDecisions(r *v1alpha1.ScalingRecord, age time.Duration) bool {
	if age < time.Hour && r.Spec.Disruptive {
		return true
	}
	if age >= day || CategoryOf(r) == NotApplied { // A budget's window is at most a day.
		return false
	}
	d := convert.DecisionFromRecord(r)
	move := r.Spec.Disruptive && !model.IsRescue(d.Source)
	return d.Decision == model.Down || d.Decision == model.Revert || move || d.AddsPod() || d.RaisesRequest()
}

// isRecentRescue reports whether a record is an emergency scale-up of the last day, and so exempt from Retention.Share.
func isRecentRescue(r *v1alpha1.ScalingRecord, age time.Duration) bool {
	return age < day && CategoryOf(r) == Resize && model.IsRescue(r.Spec.Source)
}

// isStillTracked reports whether a record is retained as if it were new: its late check is pending, it added a replica
// that may be removed again, or its rollback still counts as a risk in the scale-down queue.
func isStillTracked(r *v1alpha1.ScalingRecord, age time.Duration) bool {
	switch r.Status.Phase {
	case v1alpha1.PhaseApplied, v1alpha1.PhaseEffective, v1alpha1.PhaseVerified, v1alpha1.PhaseDegraded:
		return !hasOutcome(&r.Status, lateCheck) || addedReplicas(r) > 0
	default:
		return r.Status.Phase == v1alpha1.PhaseRegretted && age < 8*day // rolled back within a day, plus a week
	}
}

func hasOutcome(s *v1alpha1.ScalingRecordStatus, check string) bool {
	return slices.ContainsFunc(s.Outcomes, func(o v1alpha1.Outcome) bool { return o.Check == check })
}

// replicaHistory finds the records that replica decisions need at any age: the last addition without a late check, the
// last removal, and the addition before that removal.
type replicaHistory struct{ foundUnchecked, foundRemoval, foundAddition bool }

// visit takes a component's records, newest first, and reports whether one is needed.
func (h *replicaHistory) visit(r *v1alpha1.ScalingRecord) (needed bool) {
	before := *h
	switch added := addedReplicas(r); {
	case added < 0:
		h.foundRemoval = true
	case added > 0:
		unchecked := r.Status.Phase != v1alpha1.PhaseSuperseded && !hasOutcome(&r.Status, lateCheck)
		h.foundUnchecked = h.foundUnchecked || unchecked
		h.foundAddition = h.foundRemoval
	}
	return *h != before
}

// addedReplicas returns how many replicas an applied change added. It is negative for a revert that removed some.
func addedReplicas(r *v1alpha1.ScalingRecord) int32 {
	if CategoryOf(r) != Resize {
		return 0
	}
	return r.Spec.To.Replicas - r.Spec.From.Replicas
}

// Category groups records for retention, so that frequent dry runs do not evict the record of the current size.
type Category uint8

// Categories of records.
const (
	NotApplied Category = iota // a dry run, or a blocked or failed change
	Resize                     // any change of the size but a scale-down
	ScaleDown                  // an applied scale-down
	Restart                    // applied without changing the size: a restart or a gateway rule
	Categories                 // the number of categories
)

// CategoryOf returns the category of a record.
func CategoryOf(r *v1alpha1.ScalingRecord) Category {
	switch {
	case r.Spec.DryRun, r.Spec.Decision == v1alpha1.DecisionHold, r.Status.Phase == v1alpha1.PhaseFailed:
		return NotApplied
	case r.Spec.Decision == v1alpha1.DecisionRestart, r.Spec.Decision == v1alpha1.DecisionProtect:
		return Restart
	case r.Spec.Decision == v1alpha1.DecisionDown:
		return ScaleDown
	}
	return Resize
}

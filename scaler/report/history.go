package report

import (
	"cmp"
	"iter"
	"maps"
	"slices"
	"time"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/format/timeutil"
	"github.com/metapilot/metapilot/scaler/model"
	"github.com/metapilot/metapilot/scaler/plan"
	"github.com/metapilot/metapilot/scaler/record"
)

// History is one component's data for the period of a report.
type History struct {
	Namespace, Tenant, Scaler, Component string
	Workload                             string     // the prefix of its pods' names; defaults to Component
	Container                            string     // the scaled container, if known
	Size                                 model.Size // the current size
	Records                              []*v1alpha1.ScalingRecord
	// Usage, Request and Limit are the measured maximum across pods. They are nil without measurements.
	Usage, Request, Limit map[model.Resource][]Point
}

// ByNamespace yields the histories of each namespace but "", and keeps the changes that the caller makes to them.
// namespaces has the namespace of each history's pods.
func ByNamespace(all []History, namespaces []string) iter.Seq2[string, []History] {
	return func(yield func(string, []History) bool) {
		for _, namespace := range slices.Compact(slices.Sorted(slices.Values(namespaces))) {
			var some []History
			var indexes []int
			for i := range all {
				if namespaces[i] == namespace {
					some, indexes = append(some, all[i]), append(indexes, i)
				}
			}
			if namespace != "" && !yield(namespace, some) {
				return
			}
			for j, i := range indexes {
				all[i] = some[j]
			}
		}
	}
}

// Point is an amount at a time.
type Point struct {
	At    time.Time
	Value int64
}

// Ordered returns the points sorted by time.
func Ordered(points map[time.Time]int64) []Point {
	all := make([]Point, 0, len(points))
	for _, at := range slices.SortedFunc(maps.Keys(points), time.Time.Compare) {
		all = append(all, Point{at, points[at]})
	}
	return all
}

// sortedRecords returns the records, oldest first.
func (h *History) sortedRecords() []*v1alpha1.ScalingRecord {
	return slices.SortedFunc(slices.Values(h.Records), func(a, b *v1alpha1.ScalingRecord) int {
		return cmp.Or(a.Spec.DecidedAt.Compare(b.Spec.DecidedAt.Time), cmp.Compare(a.Name, b.Name))
	})
}

// recordedUsage returns the highest usage sample of each record.
func (h *History) recordedUsage(r model.Resource) (all []Point) {
	for _, rec := range h.sortedRecords() {
		var highest Point
		for i := range rec.Spec.Evidence {
			e := &rec.Spec.Evidence[i]
			if used := plan.SizeOf(v1alpha1.Size{Requests: e.Uses}).Requests.Of(r); e.At != nil && used > highest.Value {
				highest = Point{e.At.Time, used}
			}
		}
		if highest.Value > 0 {
			all = append(all, highest)
		}
	}
	return all
}

// appliedResizes returns the records of applied resizes, oldest first.
func (h *History) appliedResizes() (all []*v1alpha1.ScalingRecord) {
	for _, r := range h.sortedRecords() {
		switch r.Status.Phase {
		case "", v1alpha1.PhaseDecided, v1alpha1.PhaseFailed, v1alpha1.PhaseDryRun, v1alpha1.PhaseHeld: // not applied
		default:
			if category := record.CategoryOf(r); category == record.Resize || category == record.ScaleDown {
				all = append(all, r)
			}
		}
	}
	return all
}

func tookEffect(r *v1alpha1.ScalingRecord) time.Time {
	switch {
	case r.Status.EffectiveAt != nil:
		return r.Status.EffectiveAt.Time
	case r.Status.AppliedAt != nil:
		return r.Status.AppliedAt.Time
	}
	return r.Spec.DecidedAt.Time
}

// sizeSteps reconstructs one amount of the size from the records. Without any, it assumes the current size throughout,
// and known is false.
func (h *History) sizeSteps(amountOf func(model.Size) int64, from, to time.Time) (steps []Point, known bool) {
	final := amountOf(h.Size)
	changes := h.appliedResizes()
	if len(changes) == 0 {
		return []Point{{from, final}, {to, final}}, false
	}
	steps = append(steps, Point{from, amountOf(plan.SizeOf(changes[0].Spec.From))})
	for _, r := range changes {
		at := tookEffect(r)
		if at.After(to) {
			final = steps[len(steps)-1].Value
			break
		}
		at = timeutil.Later(at, from)
		steps = append(steps, Point{at, amountOf(plan.SizeOf(r.Spec.To))})
	}
	return append(steps, Point{to, final}), true
}

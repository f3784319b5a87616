package report

import (
	"cmp"
	"maps"
	"slices"

	"github.com/metapilot/metapilot/api/v1alpha1"
)

// guardCount counts the changes that one guard blocks now, and its records in the period.
type guardCount struct {
	guard                  string
	now, scaleUps, records int
	example                string
}

func (b *Builder) guardCount(guard string) *guardCount {
	if b.guards[guard] == nil {
		b.guards[guard] = &guardCount{guard: guard}
	}
	return b.guards[guard]
}

// add counts a blocked change. It keeps the alphabetically first reason, to be independent of input order.
func (h *guardCount) add(c change, held *v1alpha1.HeldChange) {
	h.now++
	h.scaleUps += c.up
	if held != nil && held.Guard == h.guard && (h.example == "" || held.Reason < h.example) {
		h.example = held.Reason
	}
}

func (b *Builder) topGuards() (all []v1alpha1.ReportHold) {
	for _, h := range b.guards {
		all = append(all, v1alpha1.ReportHold{Guard: truncate(h.guard), Now: int32(h.now), Growth: int32(h.scaleUps), WrittenDown: int32(h.records), Example: truncate(h.example)})
	}
	slices.SortFunc(all, func(a, b v1alpha1.ReportHold) int {
		return cmp.Or(cmp.Compare(b.Now, a.Now), cmp.Compare(b.WrittenDown, a.WrittenDown), cmp.Compare(a.Guard, b.Guard))
	})
	return all[:min(len(all), b.options.Top)]
}

// latencies holds the milliseconds from the signal of each scale-up to its decision and to its effect.
type latencies struct{ decision, effect []int64 }

func (b *Builder) latenciesOf(source string) *latencies {
	if b.latencies[source] == nil {
		b.latencies[source] = &latencies{}
	}
	return b.latencies[source]
}

func (r *latencies) add(s *v1alpha1.ScalingRecordStatus) {
	if ms := s.SignalToDecisionMilliseconds; ms != nil {
		r.decision = append(r.decision, *ms)
	}
	if ms := s.SignalToEffectMilliseconds; ms != nil {
		r.effect = append(r.effect, *ms)
	}
}

func (b *Builder) latencySummaries() (all []v1alpha1.ReportReaction) {
	for _, source := range slices.Sorted(maps.Keys(b.latencies)) {
		r := b.latencies[source]
		all = append(all, v1alpha1.ReportReaction{Source: truncate(source), ToDecision: percentiles(r.decision), ToEffect: percentiles(r.effect)})
	}
	return all[:min(len(all), b.options.Top)]
}

// percentiles uses the nearest-rank method.
func percentiles(ms []int64) v1alpha1.ReportTimes {
	if len(ms) == 0 {
		return v1alpha1.ReportTimes{}
	}
	ms = slices.Sorted(slices.Values(ms))
	rank := func(percent int) int64 { return ms[(len(ms)*percent+99)/100-1] }
	return v1alpha1.ReportTimes{Count: int32(len(ms)), P50: rank(50), P99: rank(99)}
}

package report

import (
	"cmp"
	"maps"
	"slices"

	"github.com/metapilot/metapilot/api/v1alpha1"
)

// guardRow returns a guard's row of the report's table "Blocked changes by guard".
func (b *Builder) guardRow(guard string) *v1alpha1.ReportHold {
	if b.guards[guard] == nil {
		b.guards[guard] = &v1alpha1.ReportHold{Guard: truncate(guard)}
	}
	return b.guards[guard]
}

// addBlocked counts a blocked change. The example is the alphabetically first reason, whatever the input order.
func (b *Builder) addBlocked(guard string, c change, held *v1alpha1.HeldChange) {
	row := b.guardRow(guard)
	row.Now++                 // changes that are blocked now
	row.Growth += int32(c.up) // the scale-ups among them
	if held != nil && held.Guard == guard && (row.Example == "" || held.Reason < row.Example) {
		row.Example = held.Reason
	}
}

// topGuards returns the guards that block the most changes. The number of ScalingRecords (WrittenDown) breaks ties.
func (b *Builder) topGuards() (all []v1alpha1.ReportHold) {
	for _, row := range b.guards {
		all = append(all, *row)
		all[len(all)-1].Example = truncate(row.Example)
	}
	slices.SortFunc(all, func(a, b v1alpha1.ReportHold) int {
		return cmp.Or(cmp.Compare(b.Now, a.Now), cmp.Compare(b.WrittenDown, a.WrittenDown), cmp.Compare(a.Guard, b.Guard))
	})
	return all[:min(len(all), b.options.Top)]
}

// latencies holds, for the scale-ups of one source, the milliseconds from trigger to decision and to resized pods.
type latencies struct{ decision, effect []int64 }

func (b *Builder) latenciesOf(source string) *latencies {
	if b.latencies[source] == nil {
		b.latencies[source] = &latencies{}
	}
	return b.latencies[source]
}

func (latency *latencies) add(s *v1alpha1.ScalingRecordStatus) {
	if ms := s.SignalToDecisionMilliseconds; ms != nil {
		latency.decision = append(latency.decision, *ms)
	}
	if ms := s.SignalToEffectMilliseconds; ms != nil {
		latency.effect = append(latency.effect, *ms)
	}
}

// latencySummaries returns the percentiles of the scale-up latency for each source, such as oom or cpu.
func (b *Builder) latencySummaries() (all []v1alpha1.ReportReaction) {
	for _, source := range slices.Sorted(maps.Keys(b.latencies)) {
		latency := b.latencies[source]
		all = append(all, v1alpha1.ReportReaction{
			Source: truncate(source), ToDecision: percentiles(latency.decision), ToEffect: percentiles(latency.effect),
		})
	}
	return all[:min(len(all), b.options.Top)]
}

// percentiles returns the median and the 99th percentile of durations in milliseconds, by the nearest-rank method.
func percentiles(ms []int64) v1alpha1.ReportTimes {
	if len(ms) == 0 {
		return v1alpha1.ReportTimes{}
	}
	ms = slices.Sorted(slices.Values(ms))
	rank := func(percent int) int64 { return ms[(len(ms)*percent+99)/100-1] }
	return v1alpha1.ReportTimes{Count: int32(len(ms)), P50: rank(50), P99: rank(99)}
}

package report

import (
	"cmp"
	"maps"
	"slices"

	"github.com/metapilot/metapilot/api/v1alpha1"
)

// guardCount is one row of the report's table "Blocked changes by guard".
type guardCount struct {
	guard             string
	blocked, scaleUps int    // changes that the guard blocks now, and the scale-ups among them
	records           int    // ScalingRecords of blocked changes in the report's period
	example           string // one of the guard's messages
}

func (b *Builder) guardCount(guard string) *guardCount {
	if b.guards[guard] == nil {
		b.guards[guard] = &guardCount{guard: guard}
	}
	return b.guards[guard]
}

// add counts a blocked change. The example is the alphabetically first reason, so that input order does not matter.
func (count *guardCount) add(c change, held *v1alpha1.HeldChange) {
	count.blocked++
	count.scaleUps += c.up
	if held != nil && held.Guard == count.guard && (count.example == "" || held.Reason < count.example) {
		count.example = held.Reason
	}
}

// topGuards returns the guards that block the most changes, up to Options.Top.
func (b *Builder) topGuards() (all []v1alpha1.ReportHold) {
	for _, count := range b.guards {
		all = append(all, v1alpha1.ReportHold{
			Guard: truncate(count.guard), Example: truncate(count.example),
			Now: int32(count.blocked), Growth: int32(count.scaleUps), WrittenDown: int32(count.records),
		})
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

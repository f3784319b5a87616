package profile

import (
	"context"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/format/timeutil"
	"github.com/metapilot/metapilot/recommender/source"
)

// podReadings holds the merged readings of one pass, by pod.
type podReadings map[client.ObjectKey][]source.MergedReading

// readUsage queries all sources concurrently for the current usage in the profiles' namespaces.
func (r *Recommender) readUsage(ctx context.Context, profiles []*v1alpha1.WorkloadProfile) podReadings {
	bounded, cancel := context.WithTimeout(ctx, min(r.Options.Period, sourceTimeout))
	defer cancel()
	results := source.ReadAll(bounded, r.Sources, namespacesOf(profiles))
	for _, t := range results {
		r.recordSourceFault(t.Source, t.Answer.Fault)
	}
	used := podReadings{}
	for _, reading := range source.Merge(r.Clock.Now(), maxReadingAgePeriods*r.Options.Period, results) {
		pod := client.ObjectKey{Namespace: reading.Namespace, Name: reading.Pod}
		used[pod] = append(used[pod], reading)
	}
	return used
}

// namespacesOf returns the distinct namespaces of profiles, which must be sorted by namespace.
func namespacesOf(profiles []*v1alpha1.WorkloadProfile) (all []string) {
	for _, p := range profiles {
		all = append(all, p.Namespace)
	}
	return slices.Compact(all)
}

func (r *Recommender) recordSourceFault(name, fault string) {
	r.sourceFaults[name] = fault
	if fault != "" {
		sourceFaults.WithLabelValues(name).Inc()
	}
}

const (
	sourceTimeout = 15 * time.Second
	// maxReadingAgePeriods is the age above which a newer reading from a lower-priority source wins.
	maxReadingAgePeriods = 2
)

// backfillQuery identifies a history query. Profiles with the same one share its result.
type backfillQuery struct {
	namespace   string
	withStartup bool
}

// backfillState caches the last history query of a pass.
type backfillState struct {
	deadline time.Time // no backfill starts after this time
	fault    string    // set if a query failed completely, which ends the queries of this pass
	query    backfillQuery
	from     time.Time
	readings []source.Reading
	partial  bool // the readings are incomplete
}

// backfill loads missing history from a source that has it. It returns false if it needs another attempt. The caller must
// then add no current samples, or the older ones would be rejected as out of order.
func (r *Recommender) backfill(ctx context.Context, p *v1alpha1.WorkloadProfile, t target, h *history) bool {
	reader, now := r.historyReader(), r.Clock.Now()
	switch {
	case reader == nil, h.backfillAttempts >= maxAttempts, now.Sub(h.missingSince(now)) < minGapPeriods*r.Options.Period:
		return true
	case r.backfills.fault == "" && now.After(r.backfills.deadline):
		return false
	}
	h.backfillAttempts++
	from := timeutil.Later(h.missingSince(now), now.Add(-backfillWindow))
	r.queryHistory(ctx, reader, backfillQuery{p.Namespace, r.countsStartup(p, t)}, from, now)
	switch {
	case r.backfills.fault != "":
		return h.backfillAttempts >= maxAttempts
	case r.backfills.partial && h.backfillAttempts < maxAttempts:
		return false // The missing samples could not be added after newer ones.
	}
	h.backfillAttempts = maxAttempts // The next accepted sample resets this.
	var own []source.Reading
	for _, reading := range r.backfills.readings {
		if reading.At.After(from) && t.hasContainer(reading.Container) && podBelongsTo(p, t, reading.Pod) {
			own = append(own, reading)
		}
	}
	h.replay(now, reader.Name(), own, settingsFor(r.targetExceedance(p)))
	return true
}

// queryHistory loads a namespace's history, unless it is cached or a query has failed in this pass.
func (r *Recommender) queryHistory(ctx context.Context, reader source.HistoryReader, query backfillQuery, from, now time.Time) {
	if r.backfills.fault != "" || r.backfills.query == query && !r.backfills.from.After(from) {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, backfillTimeout)
	defer cancel()
	read := reader.History
	if filter, ok := reader.(source.StartupFilter); ok && !query.withStartup {
		read = filter.HistoryWithoutStartup
	}
	result := read(ctx, query.namespace, from, now)
	r.backfills.query, r.backfills.from, r.backfills.readings, r.backfills.partial = query, from, result.Readings, result.Partial
	if len(result.Readings) == 0 {
		r.backfills.fault = result.Fault
	}
	if result.Fault != "" {
		r.recordSourceFault(reader.Name(), result.Fault)
	}
}

const (
	minGapPeriods   = 3                  // periods without samples that trigger a backfill
	maxAttempts     = 3                  // to read past usage or evictions
	backfillWindow  = 8 * 24 * time.Hour // as in VPA
	backfillTimeout = 30 * time.Second   // per namespace
)

func (r *Recommender) historyReader() source.HistoryReader {
	for _, s := range r.Sources {
		if h, ok := s.(source.HistoryReader); ok {
			return h
		}
	}
	return nil
}

func podBelongsTo(p *v1alpha1.WorkloadProfile, t target, pod string) bool {
	return podNameMatches(p.Spec.TargetRef, pod) || slices.ContainsFunc(t.pods, func(one *corev1.Pod) bool { return one.Name == pod })
}

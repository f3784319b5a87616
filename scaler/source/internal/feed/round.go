package feed

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"slices"
	"time"

	"k8s.io/apimachinery/pkg/types"
	"k8s.io/apimachinery/pkg/util/sets"
	"sigs.k8s.io/controller-runtime/pkg/log"

	"github.com/metapilot/metapilot/internal/promclient"
)

const (
	// queryOffset keeps queries behind scrapes that are still running. Their samples get the time at which the scrape
	// began, and could otherwise appear between two selectors of one query.
	queryOffset = 5 * time.Second
	// urgentBatchDivisor shrinks the batch of the urgent query, which reads more metrics and should return quickly.
	urgentBatchDivisor = 5
)

// Run calls Round once per polling period until the context ends. It calls wake when pods are under pressure.
func (f *Feed) Run(ctx context.Context, wake func()) {
	ticker := f.clock.NewTicker(f.polling.Period)
	defer ticker.Stop()
	for {
		select {
		case <-ctx.Done():
			return
		case <-ticker.C():
		}
		if err := f.Round(ctx, wake); ctx.Err() == nil {
			f.logChange(ctx, err)
		}
	}
}

func (f *Feed) logChange(ctx context.Context, err error) {
	logger := log.FromContext(ctx).WithValues("kind", f.spec.Name)
	switch {
	case err == nil && f.lastErr != "":
		logger.Info("Prometheus queries succeed again")
		f.lastErr = ""
	case err != nil && err.Error() != f.lastErr:
		logger.Error(err, "Failed to query Prometheus; falling back to direct scrapes")
		f.lastErr = err.Error()
	}
}

// Round runs the alarm, urgent and routine queries. After an error, all targets are scraped directly until it succeeds.
func (f *Feed) Round(ctx context.Context, wake func()) error {
	began := f.clock.Now()
	err := f.readAlarms(ctx)
	if err == nil {
		err = f.read(ctx, f.due(began, true), true, wake)
	}
	if err == nil {
		err = f.read(ctx, f.due(began, false), false, wake)
	}
	f.finish(err)
	return err
}

// finish records the result of a round, and drops the targets that are no longer wanted.
func (f *Feed) finish(err error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	now := f.clock.Now()
	f.failing = err != nil
	maps.DeleteFunc(f.targets, func(_ Target, s *targetState) bool { return now.Sub(s.wantedAt) > retention })
	counts := map[path]int{pathPending: 0, pathPrometheus: 0, pathDirect: 0}
	for _, s := range f.targets {
		counts[f.pathOf(s, now)]++
	}
	for p, n := range counts {
		targetsByPath.WithLabelValues(f.spec.Name, string(p)).Set(float64(n))
	}
}

// query evaluates an expression at the current time and, unless lookback is zero, also that much earlier.
func (f *Feed) query(ctx context.Context, expr string, lookback time.Duration) ([]promclient.Series, error) {
	end := f.clock.Now().Add(-queryOffset)
	result, err := f.polling.Client.QueryRange(ctx, expr, end.Add(-lookback), end, f.spec.Window)
	f.spec.Count(err)
	return result, err
}

// readAlarms marks the targets under pressure.
func (f *Feed) readAlarms(ctx context.Context) error {
	f.mu.Lock()
	idle := len(f.targets) == 0
	f.mu.Unlock()
	if idle {
		return nil
	}
	result, err := f.query(ctx, f.spec.alarmQuery(f.polling.Matchers), 0)
	if err != nil && !errors.Is(err, promclient.ErrPartial) {
		return err
	}
	alarmed := map[Target]bool{}
	for _, series := range result {
		alarmed[targetOf(series.Labels)] = true
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	for t, s := range f.targets {
		s.alarmed = alarmed[t]
	}
	return nil
}

// due returns the namespaces for the urgent or the routine query of the round that began at the given time. Those that
// have waited longest come first. Urgent ones that do not fit into the batch are left to the routine query.
func (f *Feed) due(began time.Time, urgentOnly bool) []string {
	f.mu.Lock()
	defer f.mu.Unlock()
	oldest := map[string]time.Time{}
	for t, s := range f.targets {
		isDue := s.urgent || s.alarmed || !urgentOnly && began.Sub(s.queriedAt) >= f.spec.CalmInterval
		if at, listed := oldest[t.Namespace]; isDue && s.queriedAt.Before(began) && (!listed || s.queriedAt.Before(at)) {
			oldest[t.Namespace] = s.queriedAt
		}
	}
	namespaces := slices.SortedFunc(maps.Keys(oldest), func(a, b string) int {
		return cmp.Or(oldest[a].Compare(oldest[b]), cmp.Compare(a, b))
	})
	limit := f.polling.BatchSize
	if urgentOnly {
		limit = max(limit/urgentBatchDivisor, 1)
	}
	return namespaces[:min(len(namespaces), limit)]
}

// read queries the targets in the namespaces and passes their snapshots to Spec.Keep.
func (f *Feed) read(ctx context.Context, namespaces []string, urgent bool, wake func()) error {
	if len(namespaces) == 0 {
		return nil
	}
	targets := f.startTimesIn(namespaces)
	result, err := f.query(ctx, f.spec.snapshotQuery(f.polling.Matchers, namespaces, urgent), f.spec.Window)
	// A shard that fails during a query may have sent only some series of a target, so the first partial response is
	// discarded. While it stays down, its targets are missing altogether, and the others are complete.
	wasPartial := f.partial
	f.partial = errors.Is(err, promclient.ErrPartial)
	if f.partial && wasPartial {
		err = nil
	}
	if err != nil {
		result = nil // The targets still count as queried, so that one failing batch cannot block the others.
	}
	found, now, needsReconcile := group(result), f.clock.Now(), false
	for t, started := range targets {
		var scrapedAt time.Time
		if snapshots := f.spec.usable(found[t], started, now); len(snapshots) > 0 && f.spec.Keep(t, snapshots) {
			scrapedAt = snapshots[len(snapshots)-1].At
		}
		needsReconcile = f.record(t, scrapedAt, now) || needsReconcile
	}
	if needsReconcile {
		wake()
	}
	return err
}

// startTimesIn returns the targets in the namespaces, with the start times of their containers.
func (f *Feed) startTimesIn(namespaces []string) map[Target]time.Time {
	selected := sets.New(namespaces...)
	f.mu.Lock()
	defer f.mu.Unlock()
	targets := map[Target]time.Time{}
	for t, s := range f.targets {
		if selected.Has(t.Namespace) {
			targets[t] = s.started
		}
	}
	return targets
}

// record stores the result of a query for a target, and reports whether the target needs a reconcile.
func (f *Feed) record(t Target, scrapedAt, now time.Time) bool {
	f.mu.Lock()
	defer f.mu.Unlock()
	s := f.targets[t]
	needsReconcile := s.alarmed && scrapedAt.After(s.scrapedAt)
	if needsReconcile {
		f.underPressure[types.NamespacedName{Namespace: t.Namespace, Name: t.Pod}] = struct{}{}
	}
	s.queriedAt, s.scrapedAt = now, scrapedAt
	return needsReconcile
}

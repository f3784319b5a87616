// Package prometheus reads current and past cAdvisor metrics from a server with the Prometheus HTTP API.
package prometheus

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/metapilot/metapilot/internal/promclient"
	"github.com/metapilot/metapilot/recommender/model"
	"github.com/metapilot/metapilot/recommender/source"
)

// Name of the source.
const Name = "prometheus"

const (
	// step is the resolution of history queries. It equals model.Slot.
	step = 5 * time.Minute
	// maxQueryRange gives 288 points per series, or about 900 KiB for 100 containers.
	maxQueryRange = 24 * time.Hour
	// namespacesPerQuery keeps a query below 20 kB, and limits the effect of a failed one.
	namespacesPerQuery = 300
)

// Source implements source.Source.
type Source struct {
	api     *promclient.Client
	queries queryBuilder
	labels  Labels
}

var (
	_ source.HistoryReader = (*Source)(nil)
	_ source.StartupFilter = (*Source)(nil)
)

// New validates the options and reads the files that they name. It sends no request.
func New(o Options) (*Source, error) {
	o, err := o.complete()
	if err != nil {
		return nil, err
	}
	api, err := promclient.New(o.client())
	if err != nil {
		return nil, err
	}
	return &Source{api, queryBuilder{labels: o.Labels, matchers: o.Matchers, window: o.Window}, o.Labels}, nil
}

// Name implements source.Source.
func (*Source) Name() string { return Name }

// Read runs instant queries at the server's own time, so that the model can detect clock skew.
func (s *Source) Read(ctx context.Context, namespaces []string) source.Result {
	var all collector
	wanted := slices.Compact(slices.Sorted(slices.Values(namespaces)))
	for batch := range slices.Chunk(wanted, namespacesPerQuery) {
		for r := range model.Resources {
			all.add(s.queryCurrent(ctx, r, batch))
		}
	}
	for r := range model.Resources {
		if all.counts[r] == 0 && len(all.faults) == 0 && len(wanted) > 0 {
			all.addFault(s.queries.noSeriesHint(r))
		}
	}
	return all.result()
}

func (s *Source) queryCurrent(ctx context.Context, r model.Resource, namespaces []string) ([]source.Reading, error) {
	series, err := s.api.Query(ctx, s.queries.current(r, namespaces))
	if err != nil {
		err = retryableError{err}
	}
	grouped := s.groupByContainer(series, namespaces)
	for i := range grouped.containers {
		grouped.containers[i].keepNewest()
	}
	readings := grouped.readings(r)
	for i := range readings {
		readings[i].Window = s.queries.window
	}
	return readings, errors.Join(err, grouped.fault())
}

// History runs one range query per day and resource, oldest first. Times are aligned to steps, so they are repeatable.
func (s *Source) History(ctx context.Context, namespace string, from, to time.Time) source.Result {
	var all collector
	start := from.Truncate(step)
	if start.Before(from) {
		start = start.Add(step)
	}
	for ; !start.After(to); start = start.Add(maxQueryRange) {
		end := start.Add(maxQueryRange - step)
		if end.After(to) {
			end = to.Truncate(step)
		}
		for r := range model.Resources {
			all.add(s.queryRange(ctx, r, namespace, start, end))
		}
	}
	return all.result()
}

// HistoryWithoutStartup implements source.StartupFilter.
func (s *Source) HistoryWithoutStartup(ctx context.Context, namespace string, from, to time.Time) source.Result {
	filtered := *s
	filtered.queries.skipStartup = true
	return filtered.History(ctx, namespace, from, to)
}

// queryRange splits the range in half if the response is too large.
func (s *Source) queryRange(ctx context.Context, r model.Resource, namespace string, from, to time.Time) ([]source.Reading, error) {
	series, err := s.api.QueryRange(ctx, s.queries.history(r, namespace), from, to, step)
	if steps := to.Sub(from) / step; errors.Is(err, promclient.ErrTooLarge) && steps > 0 {
		middle := from.Add(steps / 2 * step)
		older, olderErr := s.queryRange(ctx, r, namespace, from, middle)
		newer, newerErr := s.queryRange(ctx, r, namespace, middle.Add(step), to)
		return append(older, newer...), errors.Join(olderErr, newerErr)
	}
	if err != nil {
		err = retryableError{err}
	}
	grouped := s.groupByContainer(series, []string{namespace})
	return grouped.readings(r), errors.Join(err, grouped.fault())
}

// retryableError marks a failed query, as opposed to a successful one with bad series.
type retryableError struct{ error }

// collector accumulates the results of several queries.
type collector struct {
	readings []source.Reading
	counts   [model.Resources]int
	partial  bool
	faults   []string // deduplicated, because queries usually fail alike
}

func (c *collector) add(readings []source.Reading, err error) {
	c.readings = append(c.readings, readings...)
	for _, r := range readings {
		c.counts[r.Resource]++
	}
	if err != nil {
		c.partial = c.partial || errors.As(err, new(retryableError))
		for line := range strings.Lines(err.Error()) {
			c.addFault(strings.TrimSpace(line))
		}
	}
}

func (c *collector) addFault(message string) {
	if !slices.Contains(c.faults, message) {
		c.faults = append(c.faults, message)
	}
}

const maxListedFaults = 2

func (c *collector) result() source.Result {
	message := strings.Join(c.faults[:min(maxListedFaults, len(c.faults))], "; ")
	if more := len(c.faults) - maxListedFaults; more > 0 {
		message += fmt.Sprintf("; and %d more errors", more)
	}
	return source.Result{Readings: c.readings, Fault: message, Partial: c.partial}
}

// Package feedtest serves Prometheus' own PromQL engine over samples that a test adds with times of its choice.
package feedtest

import (
	"context"
	"encoding/json"
	"errors"
	"io"
	"maps"
	"math"
	"net/http"
	"net/http/httptest"
	"slices"
	"strconv"
	"sync"
	"testing"
	"time"

	"github.com/prometheus/prometheus/model/labels"
	"github.com/prometheus/prometheus/model/textparse"
	"github.com/prometheus/prometheus/promql"
	"github.com/prometheus/prometheus/storage"
	"github.com/prometheus/prometheus/util/annotations"

	"github.com/metapilot/metapilot/internal/promclient"
	"github.com/metapilot/metapilot/internal/testing/require"
)

// Server answers range queries. Its fields must not be changed while a query runs.
type Server struct {
	// Polling is the configuration of a feed that queries this server.
	Polling promclient.Polling
	// Down makes every query fail, and Partial adds the warning that Thanos sends while a store is down.
	Down, Partial bool
	// Queries counts the requests.
	Queries int

	engine *promql.Engine
	mu     sync.Mutex
	series map[string]promql.Series
}

// Start runs a Server until the test ends.
func Start(t *testing.T) *Server {
	t.Helper()
	s := &Server{
		engine: promql.NewEngine(promql.EngineOpts{MaxSamples: 50_000_000, Timeout: time.Hour}),
		series: map[string]promql.Series{},
	}
	server := httptest.NewServer(s)
	t.Cleanup(server.Close)
	client, err := promclient.New(promclient.Options{URL: server.URL, Timeout: time.Hour})
	require.NoError(t, err)
	s.Polling = promclient.Polling{Client: client, Period: 10 * time.Second, BatchSize: 500}
	return s
}

// Add stores a scrape in the text format. The target's labels are pairs of name and value.
func (s *Server) Add(t *testing.T, at time.Time, text string, target ...string) {
	t.Helper()
	s.mu.Lock()
	defer s.mu.Unlock()
	parser := textparse.NewPromParser([]byte(text), labels.NewSymbolTable(), false)
	for {
		entry, err := parser.Next()
		if errors.Is(err, io.EOF) {
			return
		}
		require.NoError(t, err)
		if entry != textparse.EntrySeries {
			continue
		}
		var own labels.Labels
		parser.Labels(&own)
		builder := labels.NewBuilder(own)
		for pair := range slices.Chunk(target, 2) {
			builder.Set(pair[0], pair[1])
		}
		metric := builder.Labels()
		_, _, value := parser.Series()
		points := append(s.series[metric.String()].Floats, promql.FPoint{T: at.UnixMilli(), F: value})
		s.series[metric.String()] = promql.Series{Metric: metric, Floats: points}
	}
}

// ServeHTTP implements /api/v1/query_range.
func (s *Server) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.Queries++
	if s.Down {
		http.Error(w, "no healthy upstream", http.StatusServiceUnavailable)
		return
	}
	matrix, err := s.evaluate(r)
	if err != nil {
		http.Error(w, err.Error(), http.StatusBadRequest)
		return
	}
	response := map[string]any{"status": "success", "data": map[string]any{"resultType": "matrix", "result": matrix}}
	if s.Partial {
		response["warnings"] = []string{"receive series from a store: connection refused"}
	}
	_ = json.NewEncoder(w).Encode(response) // the client reports a broken response
}

func (s *Server) evaluate(r *http.Request) (promql.Matrix, error) {
	start, startErr := strconv.ParseFloat(r.FormValue("start"), 64)
	end, endErr := strconv.ParseFloat(r.FormValue("end"), 64)
	step, stepErr := time.ParseDuration(r.FormValue("step"))
	if err := errors.Join(startErr, endErr, stepErr); err != nil {
		return nil, err
	}
	at := func(seconds float64) time.Time { return time.UnixMilli(int64(math.Round(seconds * 1000))) }
	queryable := storage.QueryableFunc(func(_, _ int64) (storage.Querier, error) {
		return querier{storage.NoopQuerier(), s.series}, nil
	})
	query, err := s.engine.NewRangeQuery(r.Context(), queryable, nil, r.FormValue("query"), at(start), at(end), step)
	if err != nil {
		return nil, err
	}
	return query.Exec(r.Context()).Matrix()
}

type querier struct {
	storage.Querier
	series map[string]promql.Series
}

// Select returns the series that match.
func (q querier) Select(_ context.Context, _ bool, _ *storage.SelectHints, matchers ...*labels.Matcher) storage.SeriesSet {
	set := &seriesSet{index: -1}
	for _, key := range slices.Sorted(maps.Keys(q.series)) {
		if series := q.series[key]; labels.Selector(matchers).Matches(series.Metric) {
			set.series = append(set.series, series)
		}
	}
	return set
}

type seriesSet struct {
	series []promql.Series
	index  int
}

// Next advances to the next series.
func (s *seriesSet) Next() bool {
	s.index++
	return s.index < len(s.series)
}

// At returns the current series.
func (s *seriesSet) At() storage.Series { return promql.NewStorageSeries(s.series[s.index]) }

// Err is always nil.
func (*seriesSet) Err() error { return nil }

// Warnings is always empty.
func (*seriesSet) Warnings() annotations.Annotations { return nil }

package apiserver

import (
	"bufio"
	"bytes"
	"compress/gzip"
	"errors"
	"io"
	"net/http"
	"strconv"
	"strings"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/promauto"
	"github.com/prometheus/common/expfmt"

	"github.com/metapilot/metapilot/gateway/apiserver/internal/rules"
)

// metrics has no Go or process metrics, because their names would collide with the API server's.
type metrics struct {
	registry                         *prometheus.Registry
	resetResourceVersion, resetLimit prometheus.Counter
	syncs, rejected, rejectedOthers  *prometheus.CounterVec
	budgetWait                       prometheus.Counter
	skipLimitFallbacks               prometheus.Counter
	upstreamErrors                   prometheus.Counter
}

func newMetrics(store *rules.Store) *metrics {
	m := &metrics{registry: prometheus.NewRegistry()}
	m.registry.MustRegister(ruleCollector{store})
	m.registerTKE()
	with := promauto.With(m.registry)
	m.rejected = with.NewCounterVec(prometheus.CounterOpts{
		Name: "metapilot_api_gateway_rejected_lists_total",
		Help: "List requests that the gateway rejected with 429, by reason: rate, concurrency or budget.",
	}, []string{"reason"})
	m.rejectedOthers = with.NewCounterVec(prometheus.CounterOpts{
		Name: "metapilot_api_gateway_rejected_requests_total",
		Help: "Watches and writes that the gateway rejected with 429, by verb and reason: rate, concurrency or budget.",
	}, []string{"verb", "reason"})
	m.budgetWait = with.NewCounter(prometheus.CounterOpts{
		Name: "metapilot_api_gateway_budget_wait_seconds_total",
		Help: "Time that list requests waited for the list budgets.",
	})
	m.skipLimitFallbacks = with.NewCounter(prometheus.CounterOpts{
		Name: "metapilot_api_gateway_skip_limit_fallbacks_total",
		Help: "Lists that matched a SkipLimit rule and were paginated anyway, usually because they exceed its bound.",
	})
	m.upstreamErrors = with.NewCounter(prometheus.CounterOpts{
		Name: "metapilot_api_gateway_upstream_errors_total",
		Help: "Requests that got no response from the API server.",
	})
	for _, reason := range []string{"rate", "concurrency", "budget"} {
		m.rejected.WithLabelValues(reason)
	}
	return m
}

func (m *metrics) registerTKE() {
	with := promauto.With(m.registry)
	m.resetResourceVersion = with.NewCounter(prometheus.CounterOpts{
		Name: "list_reset_resource_version_zero_events_total",
		Help: "List requests whose resourceVersion a ReadCache or SkipLimit rule set to 0.",
	})
	m.resetLimit = with.NewCounter(prometheus.CounterOpts{
		Name: "list_reset_list_limit_zero_events_total",
		Help: "List requests whose limit a SkipLimit rule removed.",
	})
	m.syncs = with.NewCounterVec(prometheus.CounterOpts{ //nolint:promlinter // TKE defines the name.
		Name: "request_match_config_sync_counter",
		Help: "Loads of a source of rules, by result: success or failure.",
	}, []string{"result"})
	m.syncs.WithLabelValues("success")
	m.syncs.WithLabelValues("failure")
}

var (
	ruleHits = prometheus.NewDesc("metapilot_api_gateway_rule_hits_total",
		"Requests that a rule in force rewrote or rejected, or would have without dryRun.",
		[]string{"source", "rule", "action", "dry_run"}, nil)
	ruleErrors = prometheus.NewDesc("metapilot_api_gateway_rule_errors",
		"Sources of rules that are invalid, unreadable or disabled by a feature gate.", nil, nil)
)

// ruleCollector reports the rules in force, so that removed rules leave no series behind.
type ruleCollector struct{ store *rules.Store }

func (ruleCollector) Describe(out chan<- *prometheus.Desc) {
	out <- ruleHits
	out <- ruleErrors
}

func (c ruleCollector) Collect(out chan<- prometheus.Metric) {
	set := c.store.Current()
	out <- prometheus.MustNewConstMetric(ruleErrors, prometheus.GaugeValue, float64(len(set.Errors)))
	for _, r := range set.Rules {
		if !r.Expired(time.Now()) {
			out <- prometheus.MustNewConstMetric(ruleHits, prometheus.CounterValue, float64(r.Hits.Load()),
				r.Source, r.Name, string(r.Action), strconv.FormatBool(r.DryRun))
		}
	}
}

// addTo puts the gateway's metrics before the API server's, in the format that the API server chose. Every format is a
// sequence of families, and only the end of OpenMetrics is special.
func (m *metrics) addTo(response *http.Response, r *http.Request) error {
	format := expfmt.Format(response.Header.Get("Content-Type"))
	if format.FormatType() == expfmt.TypeUnknown {
		return nil
	}
	families, err := m.registry.Gather()
	var own bytes.Buffer
	encoder := expfmt.NewEncoder(&own, format)
	for _, family := range families {
		err = errors.Join(err, encoder.Encode(family))
	}
	if err != nil {
		return err
	}
	response.Header.Del("Content-Length")
	response.ContentLength = -1
	response.Body = readCloser{io.MultiReader(&own, response.Body), response.Body}
	if acceptsGzip(r) {
		response.Header.Set("Content-Encoding", "gzip")
		response.Body = compress(response.Body)
	}
	return nil
}

type readCloser struct {
	io.Reader
	io.Closer
}

func acceptsGzip(r *http.Request) bool {
	for coding := range strings.SplitSeq(strings.ReplaceAll(r.Header.Get("Accept-Encoding"), " ", ""), ",") {
		if name, quality, weighted := strings.Cut(coding, ";q="); name == "gzip" {
			return !weighted || strings.Trim(quality, "0.") != ""
		}
	}
	return false
}

// compress takes ownership of the body.
func compress(body io.ReadCloser) io.ReadCloser {
	reader, writer := io.Pipe()
	go func() {
		defer body.Close()
		buffered := bufio.NewWriterSize(writer, largeBuffers.size)
		zipper, _ := gzip.NewWriterLevel(buffered, gzip.BestSpeed) // the level is valid
		_, err := io.Copy(zipper, body)
		writer.CloseWithError(errors.Join(err, zipper.Close(), buffered.Flush()))
	}()
	return reader
}

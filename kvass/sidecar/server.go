package sidecar

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"strings"
	"time"

	dto "github.com/prometheus/client_model/go"
	"github.com/prometheus/common/expfmt"
	"github.com/prometheus/common/model"

	"github.com/metapilot/metapilot/internal/promclient"
	"github.com/metapilot/metapilot/kvass/config"
	"github.com/metapilot/metapilot/kvass/wire"
)

// maxResponseBytes allows for 100,000 targets, which take about 150 MB.
const maxResponseBytes = 256 << 20

const (
	requestTimeout = 10 * time.Second
	reloadTimeout  = 2 * time.Minute
)

// server is a client for the shard's Prometheus, Prometheus Agent or vmagent.
type server struct {
	url   string
	http  *http.Client
	query *promclient.Client
}

func newServer(url string) (*server, error) {
	query, err := promclient.New(promclient.Options{
		URL: url, Timeout: requestTimeout, MaxResponseBytes: maxResponseBytes, UserAgent: "kvass",
	})
	if err != nil {
		return nil, err
	}
	return &server{url: url, http: &http.Client{}, query: query}, nil
}

// activeTarget is an entry of /api/v1/targets.
type activeTarget struct {
	Discovered map[string]string `json:"discoveredLabels"`
	Labels     model.LabelSet    `json:"labels"`
	Pool       string            `json:"scrapePool"`
	Error      string            `json:"lastError"`
	Scraped    time.Time         `json:"lastScrape"`
	Health     wire.Health       `json:"health"`
	Samples    *int64            `json:"lastSamplesScraped"` // only vmagent sets it
}

// scraped reports whether the target was scraped. Until then, vmagent reports it as down at the Unix epoch.
func (a *activeTarget) scraped() bool { return a.Scraped.Unix() > 0 }

func (s *server) targets(ctx context.Context) ([]activeTarget, error) {
	var response struct {
		Data struct {
			Active []activeTarget `json:"activeTargets"`
		} `json:"data"`
	}
	err := s.get(ctx, "/api/v1/targets?state=active", func(r io.Reader) error { return json.NewDecoder(r).Decode(&response) })
	return response.Data.Active, err
}

// sampleCounts are the samples of a scrape before and after metric relabeling.
type sampleCounts struct{ scraped, kept int64 }

// samples returns the counts of all targets by label fingerprint. They are -1 if the last scrape failed.
func (s *server) samples(ctx context.Context) (map[model.Fingerprint]sampleCounts, error) {
	const up, scraped, kept = "up", "scrape_samples_scraped", "scrape_samples_post_metric_relabeling"
	result, err := s.query.Query(ctx, `{__name__=~"`+up+"|"+scraped+"|"+kept+`"}`)
	// A partial result is fine: its warnings come from remote_read, and the queried series are local.
	if err != nil && !errors.Is(err, promclient.ErrPartial) {
		return nil, err
	}
	all, failed := map[model.Fingerprint]sampleCounts{}, []model.Fingerprint{}
	for _, series := range result {
		if len(series.Points) == 0 {
			continue
		}
		name, value := series.Labels[model.MetricNameLabel], series.Points[0].Value
		delete(series.Labels, model.MetricNameLabel)
		id := model.Fingerprint(model.LabelsToSignature(series.Labels))
		counts, found := all[id]
		if !found {
			counts = sampleCounts{-1, -1}
		}
		switch {
		case name == kept:
			counts.kept = int64(value)
		case name == scraped:
			counts.scraped = int64(value)
		case value == 0:
			failed = append(failed, id)
		}
		all[id] = counts
	}
	for _, id := range failed {
		all[id] = sampleCounts{-1, -1}
	}
	return all, nil
}

func (s *server) isReady() bool {
	ctx, cancel := context.WithTimeout(context.Background(), time.Second)
	defer cancel()
	return s.get(ctx, "/-/ready", func(io.Reader) error { return nil }) == nil
}

func (s *server) metrics(ctx context.Context) (families map[string]*dto.MetricFamily, err error) {
	err = s.get(ctx, "/metrics", func(r io.Reader) (err error) {
		parser := expfmt.NewTextParser(model.UTF8Validation)
		families, err = parser.TextToMetricFamilies(r)
		return err
	})
	return families, err
}

// state reads the server's own metrics and readiness.
func (s *server) state(ctx context.Context) (wire.Server, error) {
	families, err := s.metrics(ctx)
	if err != nil {
		return wire.Server{Head: -1}, err
	}
	state := stateFromMetrics(families)
	err = s.get(ctx, "/-/ready", func(io.Reader) error { return nil })
	state.Ready = err == nil
	return state, err
}

// Prometheus reports a failed file watch only in a counter, and does not retry it on a reload.
const inotifyProblem = "some target files are not watched because inotify instances ran out; " +
	"raise fs.inotify.max_user_instances on the host and restart Prometheus"

func stateFromMetrics(families map[string]*dto.MetricFamily) wire.Server {
	state := wire.Server{
		Kind: "prometheus", Version: label(families["prometheus_build_info"], "version"),
		Memory:  int64(sum(families["process_resident_memory_bytes"])),
		Started: time.UnixMilli(int64(1000 * sum(families["process_start_time_seconds"]))).UTC(),
		Head:    -1, Pending: int64(sum(families["prometheus_remote_storage_samples_pending"])),
	}
	switch {
	case families["vm_app_version"] != nil:
		state.Kind, state.Version = "vmagent", label(families["vm_app_version"], "short_version")
		state.Pending = int64(sum(families["vmagent_remotewrite_pending_data_bytes"])) // vmagent reports bytes
	case families["prometheus_agent_active_series"] != nil:
		state.Kind, state.Head = "agent", int64(sum(families["prometheus_agent_active_series"]))
	case families["prometheus_tsdb_head_series"] != nil:
		state.Head = int64(sum(families["prometheus_tsdb_head_series"]))
	}
	if sum(families["prometheus_sd_file_watcher_errors_total"]) > 0 {
		state.Problem = inotifyProblem
	}
	return state
}

func sum(f *dto.MetricFamily) (total float64) {
	for _, m := range f.GetMetric() {
		total += m.GetGauge().GetValue() + m.GetUntyped().GetValue() + m.GetCounter().GetValue()
	}
	return total
}

func label(f *dto.MetricFamily, name string) string {
	for _, m := range f.GetMetric() {
		for _, l := range m.GetLabel() {
			if l.GetName() == name {
				return l.GetValue()
			}
		}
	}
	return ""
}

var errRefused = errors.New("the server rejected the configuration")

// reload asks the server to read its configuration again.
func (s *server) reload(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, reloadTimeout)
	defer cancel()
	before, _ := s.metrics(ctx) // If the server is down, the reload fails too.
	err := s.do(ctx, http.MethodPost, "/-/reload", func(io.Reader) error { return nil })
	if err == nil && stateFromMetrics(before).Kind == "vmagent" {
		return s.awaitVMAgentReload(ctx, before)
	}
	var statusErr *statusError
	if !errors.As(err, &statusErr) {
		return err
	}
	switch statusErr.code {
	case http.StatusForbidden, http.StatusMethodNotAllowed, http.StatusNotFound:
		return errors.New("the reload endpoint is disabled; start Prometheus with --web.enable-lifecycle")
	case http.StatusInternalServerError:
		return fmt.Errorf("%w: %s", errRefused, config.Redact(statusErr.text))
	}
	return err
}

// vmagentReloadWait bounds the wait for a result, because vmagent counts no reload for an unchanged configuration.
const vmagentReloadWait = 5 * time.Second

// awaitVMAgentReload polls vmagent's reload counters, because vmagent responds with 200 before it reloads. Its success
// gauge is unreliable before v1.91, and it counts no errors before v1.84.
func (s *server) awaitVMAgentReload(ctx context.Context, before map[string]*dto.MetricFamily) error {
	const succeeded, failed = "vm_promscrape_config_reloads_total", "vm_promscrape_config_reloads_errors_total"
	ticker := time.NewTicker(100 * time.Millisecond)
	defer ticker.Stop()
	for end := time.Now().Add(vmagentReloadWait); time.Now().Before(end); {
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-ticker.C:
		}
		after, err := s.metrics(ctx)
		switch {
		case err != nil:
			return err
		case sum(after[failed]) > sum(before[failed]):
			return fmt.Errorf("%w: see the vmagent log; if it reports unknown fields, "+
				"start vmagent with -promscrape.config.strictParse=false", errRefused)
		case sum(after[succeeded]) > sum(before[succeeded]):
			return nil
		}
	}
	return nil
}

func (s *server) get(ctx context.Context, path string, read func(io.Reader) error) error {
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	return s.do(ctx, http.MethodGet, path, read)
}

// statusError is a response other than 200.
type statusError struct {
	code int
	text string
}

func (s *statusError) Error() string {
	return fmt.Sprintf("%d %s: %s", s.code, http.StatusText(s.code), s.text)
}

func (s *server) do(ctx context.Context, method, path string, read func(io.Reader) error) error {
	request, err := http.NewRequestWithContext(ctx, method, strings.TrimSuffix(s.url, "/")+path, nil)
	if err != nil {
		return err
	}
	response, err := s.http.Do(request)
	if err != nil {
		return err
	}
	defer response.Body.Close()
	if response.StatusCode != http.StatusOK {
		text, _ := io.ReadAll(io.LimitReader(response.Body, 1000)) // The status code suffices if this fails.
		return &statusError{response.StatusCode, strings.TrimSpace(string(text))}
	}
	if err := read(io.LimitReader(response.Body, maxResponseBytes)); err != nil {
		return fmt.Errorf("reading the response of %s: %w", path, err)
	}
	return nil
}

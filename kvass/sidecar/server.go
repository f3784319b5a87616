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

// longest answer that is read, in bytes: 100,000 targets are about 150 MB.
const longest = 256 << 20

// How long a server beside us may take to answer, and to read its configuration again with all its rules.
const (
	patience       = 10 * time.Second
	reloadPatience = 2 * time.Minute
)

// server is the API of the Prometheus, agent or vmagent beside the sidecar.
type server struct {
	url   string
	http  *http.Client
	query *promclient.Client
}

func newServer(url string) (*server, error) {
	query, err := promclient.New(promclient.Options{
		URL: url, Timeout: patience, MaxResponseBytes: longest, UserAgent: "kvass",
	})
	if err != nil {
		return nil, err
	}
	return &server{url: url, http: &http.Client{}, query: query}, nil
}

// active target as /api/v1/targets shows it.
type active struct {
	Discovered map[string]string `json:"discoveredLabels"`
	Labels     model.LabelSet    `json:"labels"`
	Pool       string            `json:"scrapePool"`
	Error      string            `json:"lastError"`
	Scraped    time.Time         `json:"lastScrape"`
	Health     wire.Health       `json:"health"`
	Samples    *int64            `json:"lastSamplesScraped"` // vmagent says it here
}

// scraped says whether it was scraped yet. vmagent calls a target down until then, and gives the year 1970.
func (a *active) scraped() bool { return a.Scraped.Unix() > 0 }

func (s *server) targets(ctx context.Context) ([]active, error) {
	var answer struct {
		Data struct {
			Active []active `json:"activeTargets"`
		} `json:"data"`
	}
	err := s.get(ctx, "/api/v1/targets?state=active", func(r io.Reader) error { return json.NewDecoder(r).Decode(&answer) })
	return answer.Data.Active, err
}

// samples of a scrape, before and after metric_relabel_configs.
type samples struct{ scraped, kept int64 }

// samples of all targets by their labels' fingerprint. A scrape that failed has none, and tells nothing of the target's size.
func (s *server) samples(ctx context.Context) (map[model.Fingerprint]samples, error) {
	const up, scraped, kept = "up", "scrape_samples_scraped", "scrape_samples_post_metric_relabeling"
	result, err := s.query.Query(ctx, `{__name__=~"`+up+"|"+scraped+"|"+kept+`"}`)
	// Warnings come from remote_read, and the series of the last scrapes are local.
	if err != nil && !errors.Is(err, promclient.ErrPartial) {
		return nil, err
	}
	all, failed := map[model.Fingerprint]samples{}, []model.Fingerprint{}
	for _, one := range result {
		if len(one.Points) == 0 {
			continue
		}
		name, value := one.Labels[model.MetricNameLabel], one.Points[0].Value
		delete(one.Labels, model.MetricNameLabel)
		id := model.Fingerprint(model.LabelsToSignature(one.Labels))
		of, there := all[id]
		if !there {
			of = samples{-1, -1}
		}
		switch {
		case name == kept:
			of.kept = int64(value)
		case name == scraped:
			of.scraped = int64(value)
		case value == 0:
			failed = append(failed, id)
		}
		all[id] = of
	}
	for _, id := range failed {
		all[id] = samples{-1, -1}
	}
	return all, nil
}

// runs says whether the server is ready now, as one is that was there before its sidecar.
func (s *server) runs() bool {
	ctx, cancel := context.WithTimeout(context.Background(), time.Second)
	defer cancel()
	return s.get(ctx, "/-/ready", func(io.Reader) error { return nil }) == nil
}

// metrics of the server itself.
func (s *server) metrics(ctx context.Context) (families map[string]*dto.MetricFamily, err error) {
	err = s.get(ctx, "/metrics", func(r io.Reader) (err error) {
		parser := expfmt.NewTextParser(model.UTF8Validation)
		families, err = parser.TextToMetricFamilies(r)
		return err
	})
	return families, err
}

// state of the server from its own metrics.
func (s *server) state(ctx context.Context) (wire.Server, error) {
	families, err := s.metrics(ctx)
	if err != nil {
		return wire.Server{Head: -1}, err
	}
	state := describe(families)
	err = s.get(ctx, "/-/ready", func(io.Reader) error { return nil })
	state.Ready = err == nil
	return state, err
}

// unwatched is what a Prometheus says by a counter alone. It gives up a file of targets for good if it cannot watch it: a reload does not mend that.
const unwatched = "some target files are not watched because inotify instances ran out; " +
	"raise fs.inotify.max_user_instances on the host and restart Prometheus"

// describe a server by its metrics.
func describe(families map[string]*dto.MetricFamily) wire.Server {
	state := wire.Server{
		Kind: "prometheus", Version: label(families["prometheus_build_info"], "version"),
		Memory:  int64(sum(families["process_resident_memory_bytes"])),
		Started: time.UnixMilli(int64(1000 * sum(families["process_start_time_seconds"]))).UTC(),
		Head:    -1, Pending: int64(sum(families["prometheus_remote_storage_samples_pending"])),
	}
	switch {
	case families["vm_app_version"] != nil:
		state.Kind, state.Version = "vmagent", label(families["vm_app_version"], "short_version")
		state.Pending = int64(sum(families["vmagent_remotewrite_pending_data_bytes"])) // it counts bytes
	case families["prometheus_agent_active_series"] != nil:
		state.Kind, state.Head = "agent", int64(sum(families["prometheus_agent_active_series"]))
	case families["prometheus_tsdb_head_series"] != nil:
		state.Head = int64(sum(families["prometheus_tsdb_head_series"]))
	}
	if sum(families["prometheus_sd_file_watcher_errors_total"]) > 0 {
		state.Problem = unwatched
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

// errRefused is a reload that the server answered, and did not do.
var errRefused = errors.New("the server rejected the configuration")

// reload asks the server to read its configuration again.
func (s *server) reload(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, reloadPatience)
	defer cancel()
	before, _ := s.metrics(ctx) // a server that does not answer does not reload either
	err := s.ask(ctx, http.MethodPost, "/-/reload", func(io.Reader) error { return nil })
	if err == nil && describe(before).Kind == "vmagent" {
		return s.outcome(ctx, before)
	}
	var code *status
	if !errors.As(err, &code) {
		return err
	}
	switch code.code {
	case http.StatusForbidden, http.StatusMethodNotAllowed, http.StatusNotFound:
		return errors.New("the reload endpoint is disabled; start Prometheus with --web.enable-lifecycle")
	case http.StatusInternalServerError:
		return fmt.Errorf("%w: %s", errRefused, config.Redact(code.text))
	}
	return err
}

// silence is after how long vmagent has found nothing new in its configuration: then it counts no reload.
const silence = 5 * time.Second

// outcome of a reload of vmagent, which answers 200 before it reads its configuration, and counts afterwards; before 1.84 it does not count what it refuses. There is a gauge,
// too, but before 1.91 it stays at 0 when the last good configuration is back.
func (s *server) outcome(ctx context.Context, before map[string]*dto.MetricFamily) error {
	const taken, refused = "vm_promscrape_config_reloads_total", "vm_promscrape_config_reloads_errors_total"
	pace := time.NewTicker(100 * time.Millisecond)
	defer pace.Stop()
	for end := time.Now().Add(silence); time.Now().Before(end); {
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-pace.C:
		}
		now, err := s.metrics(ctx)
		switch {
		case err != nil:
			return err
		case sum(now[refused]) > sum(before[refused]):
			return fmt.Errorf("%w: see the vmagent log; if it reports unknown fields, "+
				"start vmagent with -promscrape.config.strictParse=false", errRefused)
		case sum(now[taken]) > sum(before[taken]):
			return nil
		}
	}
	return nil
}

func (s *server) get(ctx context.Context, path string, read func(io.Reader) error) error {
	ctx, cancel := context.WithTimeout(ctx, patience)
	defer cancel()
	return s.ask(ctx, http.MethodGet, path, read)
}

// status is an answer other than 200.
type status struct {
	code int
	text string
}

func (s *status) Error() string {
	return fmt.Sprintf("%d %s: %s", s.code, http.StatusText(s.code), s.text)
}

func (s *server) ask(ctx context.Context, method, path string, read func(io.Reader) error) error {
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
		text, _ := io.ReadAll(io.LimitReader(response.Body, 1000)) // the code says enough if it breaks off
		return &status{response.StatusCode, strings.TrimSpace(string(text))}
	}
	if err := read(io.LimitReader(response.Body, longest)); err != nil {
		return fmt.Errorf("reading the response of %s: %w", path, err)
	}
	return nil
}

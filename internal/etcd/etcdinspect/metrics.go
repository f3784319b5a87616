package etcdinspect

import (
	"bufio"
	"bytes"
	"cmp"
	"context"
	"fmt"
	"io"
	"net/http"
	"slices"
	"strings"
	"time"

	dto "github.com/prometheus/client_model/go"
	"github.com/prometheus/common/expfmt"
	"github.com/prometheus/common/model"

	"github.com/metapilot/metapilot/internal/etcd/etcdinspect/check"
)

// maxScrapeBytes is many times the size of a scrape with --metrics=extensive.
const maxScrapeBytes = 8 << 20

var wantedMetrics = []string{
	check.WALFsyncMetric, check.CommitMetric, check.PeerRoundTripMetric, check.LeaderChangesMetric, check.QuotaMetric,
	check.SlowWatchersMetric, check.StartTimeMetric,
}

// scrape reads /metrics from the client URL, where etcd serves it even if it has a separate metrics port.
func (c *collection) scrape(ctx context.Context, m *member) {
	metrics, err := c.fetchMetrics(ctx, m.endpoint)
	if err != nil {
		m.MetricsError = err.Error()
		return
	}
	m.Metrics, m.SlowWatchers = metrics, metrics.Values[check.SlowWatchersMetric]
	m.Quota = cmp.Or(m.Quota, int64(metrics.Values[check.QuotaMetric]))
}

func (c *collection) scrapeAgain(ctx context.Context, m *member) {
	if before := m.SlowWatchers; m.MetricsError == "" {
		c.scrape(ctx, m)
		m.SlowWatchers = min(before, m.SlowWatchers)
	}
}

func (c *collection) fetchMetrics(ctx context.Context, endpoint string) (check.Metrics, error) {
	config, err := c.credentials.TLSConfig()
	if err != nil {
		return check.Metrics{}, err
	}
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, endpoint+"/metrics", nil)
	if err != nil {
		return check.Metrics{}, err
	}
	// A bare transport follows no redirects.
	transport := &http.Transport{DialContext: c.dial, TLSClientConfig: config, DisableKeepAlives: true}
	response, err := transport.RoundTrip(request)
	if err != nil {
		return check.Metrics{}, fmt.Errorf("GET /metrics: %w", err)
	}
	defer response.Body.Close()
	if response.StatusCode != http.StatusOK {
		return check.Metrics{}, fmt.Errorf("GET /metrics returned status %d", response.StatusCode)
	}
	return parseMetrics(http.MaxBytesReader(nil, response.Body, maxScrapeBytes))
}

// parseMetrics keeps only the wanted metrics.
func parseMetrics(body io.Reader) (check.Metrics, error) {
	var wanted bytes.Buffer
	lines := bufio.NewScanner(body)
	for lines.Scan() {
		line := strings.TrimPrefix(lines.Text(), "# TYPE ")
		if slices.ContainsFunc(wantedMetrics, func(name string) bool { return strings.HasPrefix(line, name) }) {
			wanted.WriteString(lines.Text() + "\n")
		}
	}
	if err := lines.Err(); err != nil {
		return check.Metrics{}, fmt.Errorf("reading /metrics: %w", err)
	}
	parser := expfmt.NewTextParser(model.UTF8Validation)
	families, err := parser.TextToMetricFamilies(&wanted)
	if err != nil {
		return check.Metrics{}, fmt.Errorf("parsing /metrics: %w", err)
	}
	metrics := check.Metrics{
		Time: time.Now(), Values: map[string]float64{}, Histograms: map[string]map[string]check.Histogram{},
	}
	for name, family := range families {
		if family.GetType() == dto.MetricType_HISTOGRAM {
			metrics.Histograms[name] = histograms(family)
		} else if len(family.Metric) == 1 {
			metrics.Values[name] = family.Metric[0].GetGauge().GetValue() + family.Metric[0].GetCounter().GetValue()
		}
	}
	return metrics, nil
}

func histograms(family *dto.MetricFamily) map[string]check.Histogram {
	byPeer := map[string]check.Histogram{}
	for _, series := range family.Metric {
		h := check.Histogram{Count: series.GetHistogram().GetSampleCount(), Buckets: map[float64]uint64{}}
		for _, bucket := range series.GetHistogram().GetBucket() {
			h.Buckets[bucket.GetUpperBound()] = bucket.GetCumulativeCount()
		}
		peer := ""
		if i := slices.IndexFunc(series.Label, func(l *dto.LabelPair) bool { return l.GetName() == "To" }); i >= 0 {
			peer = series.Label[i].GetValue()
		}
		byPeer[peer] = h
	}
	return byPeer
}

// updateScrapeHistory gives each member the earlier scrapes of its process, and keeps the current one for the next
// inspection. Only the latest scrape keeps its histograms.
func (h *History) updateScrapeHistory(members []*member) {
	kept := map[uint64][]check.Metrics{}
	for _, m := range members {
		if m.Metrics.Time.IsZero() {
			continue
		}
		earlier := slices.DeleteFunc(slices.Clone(h.scrapes[m.ID]), func(old check.Metrics) bool {
			return old.Values[check.StartTimeMetric] != m.Metrics.Values[check.StartTimeMetric]
		})
		for len(earlier) > 1 && m.Metrics.Time.Sub(earlier[0].Time) > check.LeaderChangeWindow {
			earlier = earlier[1:]
		}
		m.Earlier = earlier
		for _, old := range earlier {
			kept[m.ID] = append(kept[m.ID], check.Metrics{Time: old.Time, Values: old.Values})
		}
		kept[m.ID] = append(kept[m.ID], m.Metrics)
	}
	h.scrapes = kept
}

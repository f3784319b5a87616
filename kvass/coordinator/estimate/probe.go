package estimate

import (
	"compress/gzip"
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"math/rand/v2"
	"net/http"
	"net/url"
	"strings"
	"sync"
	"time"

	commonconfig "github.com/prometheus/common/config"
	"github.com/prometheus/common/model"
	"github.com/prometheus/prometheus/config"
	"github.com/prometheus/prometheus/model/labels"
	"github.com/prometheus/prometheus/model/relabel"
	"github.com/prometheus/prometheus/model/textparse"
	"github.com/prometheus/prometheus/scrape"

	"github.com/metapilot/metapilot/internal/sleep"
	"github.com/metapilot/metapilot/kvass/assign"
	"github.com/metapilot/metapilot/kvass/coordinator/discovery"
)

// jitter staggers probes, which would otherwise all start at once for a new job.
const jitter = 100 * time.Millisecond

// maxClients bounds the cache of HTTP clients, which would otherwise keep the jobs of deleted tenants.
const maxClients = 256

// prober scrapes single targets, as their jobs would.
type prober struct {
	ctx          context.Context
	log          *slog.Logger
	maxBodyBytes int64
	slots        chan struct{}

	lock    sync.Mutex
	hosts   map[string]chan struct{} // closed when the last queued probe of the host ends
	clients map[*config.ScrapeConfig]*http.Client
}

func newProber(ctx context.Context, log *slog.Logger, o Options) *prober {
	return &prober{
		ctx: ctx, log: log, maxBodyBytes: o.Body, slots: make(chan struct{}, o.AtOnce),
		hosts: map[string]chan struct{}{}, clients: map[*config.ScrapeConfig]*http.Client{},
	}
}

// start probes a target in the background and calls done with the result. Each host gets one probe at a time.
func (p *prober) start(t *discovery.Target, done func(Load, bool)) {
	go func() {
		unlock := p.lockHost(t)
		defer unlock()
		if sleep.For(p.ctx, rand.N(jitter)) != nil {
			return
		}
		p.slots <- struct{}{}
		defer func() { <-p.slots }()
		load, err := p.probe(t)
		if err != nil {
			p.log.Info("Size probe failed; assigning the target with an estimate",
				"job", t.Job.JobName, "address", t.Labels.Get(model.AddressLabel), "error", withoutURL(err))
		}
		done(load, err == nil)
	}()
}

// withoutURL unwraps net/http's errors, because URL parameters may be secrets.
func withoutURL(err error) error {
	var urlErr *url.Error
	for errors.As(err, &urlErr) {
		err = urlErr.Err
	}
	return err
}

// lockHost waits for the earlier probes of a target's host. A host without probes takes no memory.
func (p *prober) lockHost(t *discovery.Target) (unlock func()) {
	name := (&url.URL{Host: t.Labels.Get(model.AddressLabel)}).Hostname()
	p.lock.Lock()
	previous, done := p.hosts[name], make(chan struct{})
	p.hosts[name] = done
	p.lock.Unlock()
	if previous != nil {
		<-previous
	}
	return func() {
		p.lock.Lock()
		defer p.lock.Unlock()
		close(done)
		if p.hosts[name] == done {
			delete(p.hosts, name)
		}
	}
}

func (p *prober) client(c *config.ScrapeConfig) (*http.Client, error) {
	p.lock.Lock()
	defer p.lock.Unlock()
	if client := p.clients[c]; client != nil {
		return client, nil
	}
	client, err := commonconfig.NewClientFromConfig(c.HTTPClientConfig, c.JobName, commonconfig.WithKeepAlivesDisabled())
	if len(p.clients) >= maxClients {
		clear(p.clients)
	}
	if err == nil {
		p.clients[c] = client
	}
	return client, err
}

func (p *prober) probe(t *discovery.Target) (Load, error) {
	client, err := p.client(t.Job)
	if err != nil {
		return Load{}, err
	}
	ctx, cancel := context.WithTimeout(p.ctx, time.Duration(t.Job.ScrapeTimeout))
	defer cancel()
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, t.URL(), http.NoBody)
	if err != nil {
		return Load{}, err
	}
	request.Header.Set("Accept", acceptHeader(t.Job))
	request.Header.Set("Accept-Encoding", "gzip")
	request.Header.Set("User-Agent", "metapilot-kvass-probe")
	response, err := client.Do(request)
	if err != nil {
		return Load{}, err
	}
	defer response.Body.Close()
	if response.StatusCode != http.StatusOK {
		return Load{}, fmt.Errorf("server returned HTTP status %s", response.Status)
	}
	body, err := p.readBody(response)
	if err != nil {
		return Load{}, err
	}
	return measure(t, body, response.Header.Get("Content-Type"))
}

func (p *prober) readBody(response *http.Response) ([]byte, error) {
	var body io.Reader = response.Body
	if response.Header.Get("Content-Encoding") == "gzip" {
		unpacked, err := gzip.NewReader(body)
		if err != nil {
			return nil, err
		}
		body = unpacked
	}
	return io.ReadAll(io.LimitReader(body, p.maxBodyBytes))
}

// acceptHeader returns the Accept header of the job's scrapes, because the format affects a histogram's series.
func acceptHeader(c *config.ScrapeConfig) string {
	var all []string
	for i, protocol := range c.ScrapeProtocols {
		value := config.ScrapeProtocolsHeaders[protocol]
		if protocol == config.PrometheusText1_0_0 || protocol == config.OpenMetricsText1_0_0 {
			value += ";" + model.EscapingKey + "=" + c.MetricNameEscapingScheme
		}
		all = append(all, fmt.Sprintf("%s;q=0.%d", value, len(c.ScrapeProtocols)-i+1))
	}
	return strings.Join(append(all, "*/*;q=0.1"), ",")
}

// measure counts the bytes of a scrape, and its series after metric relabeling. It tolerates a truncated body.
func measure(t *discovery.Target, body []byte, contentType string) (Load, error) {
	parser, err := textparse.New(body, contentType, nil, textparse.ParserOptions{
		IgnoreNativeHistograms:                  !t.Job.ScrapeNativeHistogramsEnabled(),
		ConvertClassicHistogramsToNHCB:          t.Job.ConvertClassicHistogramsToNHCBEnabled(),
		KeepClassicOnClassicAndNativeHistograms: t.Job.AlwaysScrapeClassicHistogramsEnabled(),
		FallbackContentType:                     t.Job.ScrapeFallbackProtocol.HeaderMediaType(),
	})
	if parser == nil {
		return Load{}, err
	}
	series := 0.0
	filter := seriesFilter{target: t.Scraped(), job: t.Job, builder: labels.NewBuilder(labels.EmptyLabels())}
	for {
		entry, err := parser.Next()
		if errors.Is(err, io.EOF) || err != nil && series > 0 {
			break
		}
		if err != nil {
			return Load{}, err
		}
		if (entry == textparse.EntrySeries || entry == textparse.EntryHistogram) && filter.keeps(parser) {
			series++
		}
	}
	series += ScrapeSeries
	seconds := t.Interval.Seconds()
	return Load{assign.Load{Series: series, Samples: series / seconds, Bytes: float64(len(body)) / seconds}, Probe}, nil
}

// seriesFilter applies a job's metric_relabel_configs.
type seriesFilter struct {
	target  *scrape.Target
	job     *config.ScrapeConfig
	builder *labels.Builder
}

func (k *seriesFilter) keeps(parser textparse.Parser) bool {
	if len(k.job.MetricRelabelConfigs) == 0 {
		return true
	}
	var own labels.Labels
	parser.Labels(&own)
	k.builder.Reset(own)
	k.target.LabelsRange(func(l labels.Label) {
		if !k.job.HonorLabels || !own.Has(l.Name) {
			k.builder.Set(l.Name, l.Value)
		}
	})
	return relabel.ProcessBuilder(k.builder, k.job.MetricRelabelConfigs...)
}

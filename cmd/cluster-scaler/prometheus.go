package main

import (
	"fmt"
	"strings"
	"time"

	"github.com/prometheus/prometheus/promql/parser"
	"github.com/spf13/pflag"

	"github.com/metapilot/metapilot/internal/promclient"
	"github.com/metapilot/metapilot/scaler/source"
)

// prometheusFlags configure reading the metrics of tenant components and kubelets from Prometheus.
type prometheusFlags struct {
	client    promclient.Options
	matchers  string
	period    time.Duration
	batchSize int
}

func (q *prometheusFlags) register(f *pflag.FlagSet) {
	f.StringVar(&q.client.URL, "prometheus-url", "",
		"URL of a Prometheus API with the series of tenant components and kubelets, such as "+
			"http://thanos-query.metapilot-system:9090. If set, only targets with missing or stale series are scraped directly.")
	f.StringVar(&q.matchers, "prometheus-matchers", "", `Label matchers added to every query, such as cluster="one".`)
	f.DurationVar(&q.period, "prometheus-period", 10*time.Second, "Interval between rounds of Prometheus queries.")
	f.IntVar(&q.batchSize, "prometheus-batch-size", 500,
		"Maximum number of namespaces in one Prometheus query. Each round reads one batch, and a fifth as many "+
			"namespaces that are under pressure.")
	q.client.BindFlags(f)
}

func (q *prometheusFlags) check() error {
	switch {
	case q.period < time.Second || q.period > time.Minute:
		return fmt.Errorf("invalid --prometheus-period %s: must be between 1s and 1m", q.period)
	case q.batchSize < 1:
		return fmt.Errorf("invalid --prometheus-batch-size %d: must be at least 1", q.batchSize)
	}
	_, err := canonicalMatchers(q.matchers)
	return err
}

// canonicalMatchers parses the flag and prints it again, so that nothing but label matchers reaches a query.
func canonicalMatchers(text string) (string, error) {
	if text == "" {
		return "", nil
	}
	matchers, err := parser.NewParser(parser.Options{}).ParseMetricSelector("{" + text + "}")
	if err != nil {
		return "", fmt.Errorf(`invalid --prometheus-matchers %q: expected label matchers such as cluster="one": %w`, text, err)
	}
	printed := make([]string, len(matchers))
	for i, m := range matchers {
		printed[i] = m.String()
	}
	return strings.Join(printed, ","), nil
}

// scraper is a source that can read from Prometheus instead of scraping.
type scraper interface {
	source.Source
	WithPrometheus(promclient.Polling) source.Source
}

// apply returns the scraper, configured to read from Prometheus if --prometheus-url is set.
func (q *prometheusFlags) apply(s scraper) (source.Source, error) {
	if q.client.URL == "" {
		return s, nil
	}
	matchers, err := canonicalMatchers(q.matchers)
	if err != nil {
		return nil, err
	}
	options := q.client
	options.UserAgent = "metapilot-cluster-scaler"
	client, err := promclient.New(options)
	if err != nil {
		return nil, err
	}
	return s.WithPrometheus(promclient.Polling{Client: client, Matchers: matchers, Period: q.period, BatchSize: q.batchSize}), nil
}

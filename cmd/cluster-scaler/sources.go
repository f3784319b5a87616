package main

import (
	"fmt"

	"github.com/spf13/pflag"
	"k8s.io/client-go/tools/events"
	"k8s.io/utils/clock"
	"sigs.k8s.io/controller-runtime/pkg/cluster"

	"github.com/metapilot/metapilot/internal/controller/program"
	"github.com/metapilot/metapilot/scaler/source"
	"github.com/metapilot/metapilot/scaler/source/exposition"
	"github.com/metapilot/metapilot/scaler/source/kubelets"
	"github.com/metapilot/metapilot/scaler/source/oom"
	"github.com/metapilot/metapilot/scaler/source/pressure"
	"github.com/metapilot/metapilot/scaler/source/programs"
	"github.com/metapilot/metapilot/scaler/source/utilization"
)

// scrapeFlags configure the sources that scrape tenant components and kubelets.
type scrapeFlags struct {
	bytesPerSecond int64  // 0 disables scraping
	account        string // ServiceAccount for kubelets; empty disables kubelet scraping
	caFile         string // verifies the kubelets' serving certificates

	prometheus prometheusFlags
}

func (s *scrapeFlags) register(f *pflag.FlagSet) {
	f.Int64Var(&s.bytesPerSecond, "metrics-bytes-per-second", 8<<20,
		"Bandwidth limit for scraping tenant components and kubelets, in total. Set to 0 to disable scraping.")
	f.StringVar(&s.account, "kubelet-metrics-account", "metapilot-system/cluster-scaler-kubelets",
		"ServiceAccount for scraping kubelets, as <namespace>/<name>. It needs access to nodes/metrics only. "+
			"If empty, kubelets are not scraped.")
	f.StringVar(&s.caFile, "kubelet-ca-file", "",
		"CA bundle that verifies the kubelets' serving certificates. If empty, the cluster CA is used.")
	program.Alias(f, "kubelet-authority", "kubelet-ca-file")
	s.prometheus.register(f)
}

// minBytesPerSecond allows about one scrape of one API server per minute.
const minBytesPerSecond = 64 << 10

func (s *scrapeFlags) check() error {
	if s.bytesPerSecond < 0 || s.bytesPerSecond > 0 && s.bytesPerSecond < minBytesPerSecond {
		return fmt.Errorf("invalid --metrics-bytes-per-second %d: must be at least %d, or 0 to disable scraping",
			s.bytesPerSecond, minBytesPerSecond)
	}
	if err := s.prometheus.check(); err != nil {
		return err
	}
	if s.account == "" {
		return nil
	}
	if _, err := kubelets.Account(s.account); err != nil {
		return fmt.Errorf("invalid --kubelet-metrics-account: %w; leave it empty to disable kubelet scraping", err)
	}
	return nil
}

// sourceConstructors lists the constructors of all signal sources. A constructor returns nil if the flags disable its
// source. The scrapers come last, because they prioritize the components that earlier sources report as degraded.
var sourceConstructors = []func(*sourceBuilder) (source.Source, error){
	func(*sourceBuilder) (source.Source, error) { return oom.Source{}, nil },
	(*sourceBuilder).utilization,
	(*sourceBuilder).pressure,
	(*sourceBuilder).prober,
	(*sourceBuilder).kubelets,
	(*sourceBuilder).componentScraper,
}

// sourceBuilder holds the dependencies of the sources.
type sourceBuilder struct {
	*options
	cluster   cluster.Cluster
	recorder  events.EventRecorder
	bandwidth *exposition.Budget // shared by all scrapers
}

// sources returns the enabled sources, in order.
func (o *options) sources(c cluster.Cluster, recorder events.EventRecorder) (all []source.Source, _ error) {
	b := &sourceBuilder{o, c, recorder, exposition.NewBudget(o.scraping.bytesPerSecond)}
	for _, build := range sourceConstructors {
		s, err := build(b)
		if err != nil {
			return nil, err
		}
		if s != nil {
			all = append(all, s)
		}
	}
	return all, nil
}

func (b *sourceBuilder) utilization() (source.Source, error) {
	usage, err := utilization.NewStream(b.cluster.GetConfig())
	if err != nil {
		return nil, err
	}
	return utilization.New(usage, clock.RealClock{}, b.period), nil
}

func (b *sourceBuilder) pressure() (source.Source, error) {
	systemOOMs, err := pressure.SystemOOMs(b.cluster.GetConfig())
	if err != nil {
		return nil, err
	}
	s := pressure.New(b.cluster.GetCache(), systemOOMs, clock.RealClock{})
	s.Stops, err = pressure.ContainerStops(b.cluster.GetConfig())
	return s, err
}

// kubelets returns the source that scrapes CPU throttling and memory reclaim from kubelets, or nil if it is disabled.
func (b *sourceBuilder) kubelets() (source.Source, error) {
	if b.scraping.bytesPerSecond == 0 || b.scraping.account == "" {
		return nil, nil
	}
	account, err := kubelets.Account(b.scraping.account)
	if err != nil {
		return nil, err
	}
	tlsConfig, err := kubelets.Trust(b.scraping.caFile, b.cluster.GetConfig())
	if err != nil {
		return nil, fmt.Errorf("loading --kubelet-ca-file %q: %w", b.scraping.caFile, err)
	}
	c := b.cluster.GetClient()
	return b.scraping.prometheus.apply(kubelets.New(c, kubelets.TokenOf(c, account), tlsConfig, clock.RealClock{}, b.bandwidth))
}

// componentScraper returns the source that scrapes API servers and etcd members, or nil if scraping is disabled.
func (b *sourceBuilder) componentScraper() (source.Source, error) {
	if b.scraping.bytesPerSecond == 0 {
		return nil, nil
	}
	return b.scraping.prometheus.apply(programs.New(b.cluster.GetAPIReader(), clock.RealClock{}, b.bandwidth))
}

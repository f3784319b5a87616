package main

import (
	"fmt"

	"github.com/spf13/pflag"
	"k8s.io/client-go/tools/events"
	"k8s.io/utils/clock"
	"sigs.k8s.io/controller-runtime/pkg/cluster"

	"github.com/metapilot/metapilot/internal/program"
	"github.com/metapilot/metapilot/scaler/source"
	"github.com/metapilot/metapilot/scaler/source/exposition"
	"github.com/metapilot/metapilot/scaler/source/kubelets"
	"github.com/metapilot/metapilot/scaler/source/oom"
	"github.com/metapilot/metapilot/scaler/source/pressure"
	"github.com/metapilot/metapilot/scaler/source/programs"
	"github.com/metapilot/metapilot/scaler/source/utilization"
)

// scraping are the flags of the sources that scrape tenant components and kubelets.
type scraping struct {
	bytes   int64  // per second; 0 disables scraping
	account string // ServiceAccount for kubelets; empty disables kubelet scraping
	caFile  string // verifies the kubelets' serving certificates

	prometheus querying
}

func (s *scraping) register(f *pflag.FlagSet) {
	f.Int64Var(&s.bytes, "metrics-bytes-per-second", 8<<20,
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

func (s *scraping) check() error {
	if s.bytes < 0 || s.bytes > 0 && s.bytes < minBytesPerSecond {
		return fmt.Errorf("invalid --metrics-bytes-per-second %d: must be at least %d, or 0 to disable scraping",
			s.bytes, minBytesPerSecond)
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

// registry has every source: first those that say who is in trouble, then those that ask whoever is. One that flags turn off is nil.
var registry = []func(*wiring) (source.Source, error){
	func(*wiring) (source.Source, error) { return oom.Source{}, nil },
	(*wiring).utilization,
	(*wiring).pressure,
	(*wiring).prober,
	(*wiring).kubelets,
	(*wiring).programs,
}

// wiring is what sources are made of.
type wiring struct {
	*options
	cluster  cluster.Cluster
	recorder events.EventRecorder
	purse    *exposition.Purse // of all that read metrics of programs
}

// sources that are on, in their order.
func (o *options) sources(c cluster.Cluster, recorder events.EventRecorder) (all []source.Source, _ error) {
	w := &wiring{o, c, recorder, exposition.NewPurse(o.scraping.bytes)}
	for _, build := range registry {
		s, err := build(w)
		if err != nil {
			return nil, err
		}
		if s != nil {
			all = append(all, s)
		}
	}
	return all, nil
}

func (w *wiring) utilization() (source.Source, error) {
	usage, err := utilization.NewStream(w.cluster.GetConfig())
	if err != nil {
		return nil, err
	}
	return utilization.New(usage, clock.RealClock{}, w.period), nil
}

func (w *wiring) pressure() (source.Source, error) {
	systemOOMs, err := pressure.SystemOOMs(w.cluster.GetConfig())
	if err != nil {
		return nil, err
	}
	s := pressure.New(w.cluster.GetCache(), systemOOMs, clock.RealClock{})
	s.Stops, err = pressure.ContainerStops(w.cluster.GetConfig())
	return s, err
}

// kubelets are asked about throttling and memory reclaim.
func (w *wiring) kubelets() (source.Source, error) {
	if w.scraping.bytes == 0 || w.scraping.account == "" {
		return nil, nil
	}
	account, err := kubelets.Account(w.scraping.account)
	if err != nil {
		return nil, err
	}
	trust, err := kubelets.Trust(w.scraping.caFile, w.cluster.GetConfig())
	if err != nil {
		return nil, fmt.Errorf("loading --kubelet-ca-file %q: %w", w.scraping.caFile, err)
	}
	c := w.cluster.GetClient()
	return w.scraping.prometheus.apply(kubelets.New(c, kubelets.TokenOf(c, account), trust, clock.RealClock{}, w.purse))
}

func (w *wiring) programs() (source.Source, error) {
	if w.scraping.bytes == 0 {
		return nil, nil
	}
	return w.scraping.prometheus.apply(programs.New(w.cluster.GetAPIReader(), clock.RealClock{}, w.purse))
}

package main

import (
	"fmt"

	"github.com/spf13/pflag"
	"k8s.io/client-go/tools/events"
	"k8s.io/utils/clock"
	"sigs.k8s.io/controller-runtime/pkg/cluster"

	"github.com/metapilot/metapilot/scaler/source"
	"github.com/metapilot/metapilot/scaler/source/exposition"
	"github.com/metapilot/metapilot/scaler/source/kubelets"
	"github.com/metapilot/metapilot/scaler/source/oom"
	"github.com/metapilot/metapilot/scaler/source/pressure"
	"github.com/metapilot/metapilot/scaler/source/programs"
	"github.com/metapilot/metapilot/scaler/source/utilization"
)

// asking are the flags of sources that read metrics of programs.
type asking struct {
	bytes     int64  // a second; 0 to read none
	account   string // by which kubelets are asked; empty to ask none
	authority string // file with the authorities of kubelets' serving certificates
}

func (a *asking) register(f *pflag.FlagSet) {
	f.Int64Var(&a.bytes, "metrics-bytes-per-second", 8<<20, "bytes that may come in a second of all metrics of tenants' programs and of kubelets; 0 to read none")
	f.StringVar(&a.account, "kubelet-metrics-account", "metapilot-system/cluster-scaler-kubelets", "ServiceAccount that may read metrics of nodes and nothing else; empty to ask no kubelet")
	f.StringVar(&a.authority, "kubelet-authority", "", "file with the authorities that sign kubelets' serving certificates; that of the cluster if empty")
}

// leastBytes is what one API server's answer a minute takes, about.
const leastBytes = 64 << 10

func (a *asking) check() error {
	if a.bytes < 0 || a.bytes > 0 && a.bytes < leastBytes {
		return fmt.Errorf("--metrics-bytes-per-second %d: give at least %d, or 0 to read no metrics of programs", a.bytes, leastBytes)
	}
	if a.account == "" {
		return nil
	}
	if _, err := kubelets.Account(a.account); err != nil {
		return fmt.Errorf("--kubelet-metrics-account: %w, or nothing to ask no kubelet", err)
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
	w := &wiring{o, c, recorder, exposition.NewPurse(o.asking.bytes)}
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
	return pressure.New(w.cluster.GetCache(), systemOOMs, clock.RealClock{}), nil
}

// kubelets are asked about throttling and memory reclaim.
func (w *wiring) kubelets() (source.Source, error) {
	if w.asking.bytes == 0 || w.asking.account == "" {
		return nil, nil
	}
	account, err := kubelets.Account(w.asking.account)
	if err != nil {
		return nil, err
	}
	trust, err := kubelets.Trust(w.asking.authority, w.cluster.GetConfig())
	if err != nil {
		return nil, fmt.Errorf("--kubelet-authority %q: %w", w.asking.authority, err)
	}
	c := w.cluster.GetClient()
	return kubelets.New(c, kubelets.TokenOf(c, account), trust, clock.RealClock{}, w.purse), nil
}

func (w *wiring) programs() (source.Source, error) {
	if w.asking.bytes == 0 {
		return nil, nil
	}
	return programs.New(w.cluster.GetAPIReader(), clock.RealClock{}, w.purse), nil
}

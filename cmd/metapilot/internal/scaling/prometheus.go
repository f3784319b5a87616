package scaling

import (
	"context"
	"errors"
	"io"
	"sync"
	"time"

	"github.com/spf13/pflag"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/cmd/metapilot/internal/cli"
	"github.com/metapilot/metapilot/internal/format/render"
	"github.com/metapilot/metapilot/internal/promclient"
	"github.com/metapilot/metapilot/scaler/fleetreport"
	"github.com/metapilot/metapilot/scaler/report"
)

func addPrometheusURLFlag(flags *pflag.FlagSet, o *promclient.Options, usage string) {
	flags.StringVar(&o.URL, "prometheus-url", "", usage)
	cli.AliasFlag(flags, "prometheus", "prometheus-url")
}

// usageSource reads usage from Prometheus, and prints each distinct partial-response warning once.
type usageSource struct {
	prometheus fleetreport.Prometheus

	mu       sync.Mutex
	warnings *render.Text
	printed  map[string]bool
}

func newUsageSource(o promclient.Options, warnings io.Writer) (*usageSource, error) {
	p, err := fleetreport.Connect(o)
	return &usageSource{prometheus: p, warnings: render.NewText(warnings, false), printed: map[string]bool{}}, err
}

// Measure implements fleetreport.Measurer.
func (s *usageSource) Measure(ctx context.Context, namespace string, spec *v1alpha1.FleetReportSpec, into []report.History) error {
	return s.warnIfPartial(s.prometheus.Measure(ctx, namespace, spec, into))
}

// Used implements snapshot.Usage.
func (s *usageSource) Used(ctx context.Context, namespace string, from, to time.Time, step time.Duration, into []report.History) error {
	return s.warnIfPartial(s.prometheus.Used(ctx, namespace, from, to, step, into))
}

// warnIfPartial prints a partial-response error once. It returns err, so that the output is marked as incomplete too.
func (s *usageSource) warnIfPartial(err error) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	if errors.Is(err, promclient.ErrPartial) && !s.printed[err.Error()] {
		s.printed[err.Error()] = true
		s.warnings.Linef("Warning: %v", err)
	}
	return err
}

package probes

import (
	"github.com/prometheus/client_golang/prometheus"
	"sigs.k8s.io/controller-runtime/pkg/metrics"

	"github.com/metapilot/metapilot/scaler/model"
)

// What is measured of probes.
var (
	asked = prometheus.NewCounterVec(prometheus.CounterOpts{
		Name: "metapilot_scaler_probes_total", Help: "API probes of tenants, by result.",
	}, []string{"result"})
	tenants = prometheus.NewGauge(prometheus.GaugeOpts{Name: "metapilot_scaler_probe_tenants",
		Help: "Number of tenants whose API is probed."})
	failing = prometheus.NewGauge(prometheus.GaugeOpts{Name: "metapilot_scaler_probe_failing",
		Help: "Number of tenants whose API probe is failing."})
	unknown = prometheus.NewGauge(prometheus.GaugeOpts{
		Name: "metapilot_scaler_probe_unknown", Help: "Number of tenants without a current API probe result.",
	})
	stopped = prometheus.NewGauge(prometheus.GaugeOpts{
		Name: "metapilot_scaler_fleet_stopped", Help: "1 while scale-down is suspended fleet-wide because many tenants " +
			"fail their API probe or more than half have no probe result, otherwise 0.",
	})
)

func init() {
	metrics.Registry.MustRegister(asked, tenants, failing, unknown, stopped)
}

func count(a answer) {
	switch {
	case a.unknown != "":
		asked.WithLabelValues("unknown").Inc()
	case a.failed != "":
		asked.WithLabelValues(a.failed).Inc()
	default:
		asked.WithLabelValues("answered").Inc()
	}
}

func measure(f *model.Fleet) {
	tenants.Set(float64(f.Tenants))
	failing.Set(float64(f.Failing))
	unknown.Set(float64(f.Unknown))
	held := 0.0
	if f.Stopped() != "" {
		held = 1
	}
	stopped.Set(held)
}

package probes

import (
	"cmp"

	"github.com/prometheus/client_golang/prometheus"
	"sigs.k8s.io/controller-runtime/pkg/metrics"

	"github.com/metapilot/metapilot/scaler/model"
)

var (
	probesTotal = prometheus.NewCounterVec(prometheus.CounterOpts{
		Name: "metapilot_scaler_probes_total", Help: "API probes of tenants, by result.",
	}, []string{"result"})
	tenantsGauge = prometheus.NewGauge(prometheus.GaugeOpts{Name: "metapilot_scaler_probe_tenants",
		Help: "Number of tenants whose API is probed."})
	failingGauge = prometheus.NewGauge(prometheus.GaugeOpts{Name: "metapilot_scaler_probe_failing",
		Help: "Number of tenants whose API probe is failing."})
	unknownGauge = prometheus.NewGauge(prometheus.GaugeOpts{
		Name: "metapilot_scaler_probe_unknown", Help: "Number of tenants without a current API probe result.",
	})
	scaleDownSuspendedGauge = prometheus.NewGauge(prometheus.GaugeOpts{
		Name: "metapilot_scaler_fleet_stopped", Help: "1 while scale-down is suspended fleet-wide because many tenants " +
			"fail their API probe or more than half have no probe result, otherwise 0.",
	})
)

func init() {
	metrics.Registry.MustRegister(probesTotal, tenantsGauge, failingGauge, unknownGauge, scaleDownSuspendedGauge)
}

func countResult(r result) {
	label := cmp.Or(r.failed, "answered")
	if r.unknown != "" {
		label = "unknown"
	}
	probesTotal.WithLabelValues(label).Inc()
}

func setFleetGauges(f *model.Fleet) {
	tenantsGauge.Set(float64(f.Tenants))
	failingGauge.Set(float64(f.Failing))
	unknownGauge.Set(float64(f.Unknown))
	stopped := 0.0
	if f.ScaleDownBlockedReason() != "" {
		stopped = 1
	}
	scaleDownSuspendedGauge.Set(stopped)
}

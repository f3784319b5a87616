package feed

import (
	"github.com/prometheus/client_golang/prometheus"
	"sigs.k8s.io/controller-runtime/pkg/metrics"
)

var targetsByPath = prometheus.NewGaugeVec(prometheus.GaugeOpts{
	Name: "metapilot_scaler_metrics_targets",
	Help: "API servers, etcd members and containers by the path of their metrics: prometheus, direct (the fallback) " +
		"or pending (not queried yet). Exported only with --prometheus-url.",
}, []string{"kind", "path"})

func init() {
	metrics.Registry.MustRegister(targetsByPath)
}

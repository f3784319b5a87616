package notify

import (
	"github.com/prometheus/client_golang/prometheus"
	"sigs.k8s.io/controller-runtime/pkg/metrics"
)

// What is measured of events for an operations centre.
var (
	told = prometheus.NewCounterVec(prometheus.CounterOpts{
		Name: "metapilot_scaler_events_total", Help: "CloudEvents by delivery result. The result retried counts " +
			"attempts, not events.",
	}, []string{"result"})
	waiting = prometheus.NewGauge(prometheus.GaugeOpts{Name: "metapilot_scaler_events_waiting",
		Help: "Number of CloudEvents queued for delivery."})
)

// Results of events.
const (
	delivered = "delivered"
	refused   = "refused"
	dropped   = "dropped"
	retried   = "retried"
)

func init() {
	metrics.Registry.MustRegister(told, waiting)
	for _, result := range []string{delivered, refused, dropped, retried} {
		told.WithLabelValues(result)
	}
}

package notify

import (
	"github.com/prometheus/client_golang/prometheus"
	"sigs.k8s.io/controller-runtime/pkg/metrics"
)

var (
	eventsTotal = prometheus.NewCounterVec(prometheus.CounterOpts{
		Name: "metapilot_scaler_events_total", Help: "CloudEvents by delivery result. The result retried counts " +
			"attempts, not events.",
	}, []string{"result"})
	queueLength = prometheus.NewGauge(prometheus.GaugeOpts{Name: "metapilot_scaler_events_waiting",
		Help: "Number of CloudEvents queued for delivery."})
)

// Values of the result label.
const (
	delivered = "delivered"
	refused   = "refused"
	dropped   = "dropped"
	retried   = "retried"
)

func init() {
	metrics.Registry.MustRegister(eventsTotal, queueLength)
	for _, result := range []string{delivered, refused, dropped, retried} {
		eventsTotal.WithLabelValues(result)
	}
}

package exposition

import (
	"github.com/prometheus/client_golang/prometheus"
	"sigs.k8s.io/controller-runtime/pkg/metrics"
)

var scrapesTotal = prometheus.NewCounterVec(prometheus.CounterOpts{
	Name: "metapilot_scaler_questions_total", Help: "Metrics scrapes of kubelets, API servers and etcd members, " +
		"by source and result.",
}, []string{"source", "result"})

func init() {
	metrics.Registry.MustRegister(scrapesTotal)
}

// Count records the result of a source's scrape in the metrics.
func Count(source string, err error) {
	scrapesTotal.WithLabelValues(source, string(ResultOf(err))).Inc()
}

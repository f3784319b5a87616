package prober

import (
	"github.com/prometheus/client_golang/prometheus"
	"sigs.k8s.io/controller-runtime/pkg/metrics"
)

var checks = prometheus.NewCounterVec(prometheus.CounterOpts{
	Name: "metapilot_operator_checks_total",
	Help: "Periodic checks of objects at rest, by result: unchanged, or changed, which starts a reconcile.",
}, []string{"result"})

func init() { metrics.Registry.MustRegister(checks) }

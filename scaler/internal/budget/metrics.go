package budget

import (
	"github.com/prometheus/client_golang/prometheus"
	"sigs.k8s.io/controller-runtime/pkg/metrics"

	"github.com/metapilot/metapilot/scaler/fleet"
)

// wholeFleet is the group label of the whole fleet. It is not a valid Kubernetes label value.
const wholeFleet = "*"

var (
	candidatesGauge = prometheus.NewGaugeVec(prometheus.GaugeOpts{
		Name: "metapilot_scaler_fleet_candidates",
		Help: "Components in the scale-down queue, by state: open (may scale down now), waiting, or stopped " +
			"(scale-down is suspended).",
	}, []string{"group", "state"})
	suspendedGauge = prometheus.NewGaugeVec(prometheus.GaugeOpts{
		Name: "metapilot_scaler_fleet_downs_stopped",
		Help: "1 if scale-down is suspended because rollbacks exceeded their budget. The group * stands for " +
			"the whole fleet.",
	}, []string{"group"})
)

func init() { metrics.Registry.MustRegister(candidatesGauge, suspendedGauge) }

func updateMetrics(s *fleet.Schedule) {
	suspendedGauge.Reset()
	suspendedGauge.WithLabelValues(wholeFleet).Set(0)
	for i := range s.Stops {
		group := s.Stops[i].Group
		if s.Stops[i].Fleet {
			group = wholeFleet
		}
		suspendedGauge.WithLabelValues(group).Set(1)
	}
	candidatesGauge.Reset()
	candidatesGauge.WithLabelValues("", "waiting").Set(0)
	for i := range s.Places {
		place, state := &s.Places[i], "waiting"
		if place.Turn.Open {
			state = "open"
		} else if place.Stopped {
			state = "stopped"
		}
		candidatesGauge.WithLabelValues(place.Group, state).Inc()
	}
}

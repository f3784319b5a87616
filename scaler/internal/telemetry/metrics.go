package telemetry

import (
	"slices"

	"github.com/prometheus/client_golang/prometheus"
	"sigs.k8s.io/controller-runtime/pkg/metrics"

	"github.com/metapilot/metapilot/api/v1alpha1"
)

var (
	decisions = prometheus.NewCounterVec(prometheus.CounterOpts{
		Name: "metapilot_scaler_decisions_total",
		Help: "Scaling decisions that were recorded as a ScalingRecord, including dry runs and blocked changes.",
	}, []string{"component", "decision", "dry_run"})
	blockedChanges = prometheus.NewCounterVec(prometheus.CounterOpts{
		Name: "metapilot_scaler_holds_total",
		Help: "Changes blocked by a guard, counted once per ScalingRecord. Blocked scale-downs are not recorded.",
	}, []string{"component", "guard"})
	oomKills = prometheus.NewCounterVec(prometheus.CounterOpts{
		Name: "metapilot_scaler_oom_kills_total",
		Help: "OOM kills of managed containers.",
	}, []string{"component"})
	reactionTime = prometheus.NewHistogramVec(prometheus.HistogramOpts{
		Name: "metapilot_scaler_reaction_seconds",
		Help: "Latency from a signal until the decision (until=decision) or until all pods have the new size " +
			"(until=effect). OOM kill times have a resolution of one second.",
		Buckets: []float64{0.25, 0.5, 1, 1.5, 2, 3, 4, 6, 10, 30, 120},
	}, []string{"source", "until"})
)

func init() { metrics.Registry.MustRegister(decisions, blockedChanges, oomKills, reactionTime) }

func observeReaction(rec *v1alpha1.ScalingRecord, until string, milliseconds *int64) {
	if milliseconds != nil {
		reactionTime.WithLabelValues(rec.Spec.Source, until).Observe(float64(*milliseconds) / 1000)
	}
}

func countNewKills(old, next *v1alpha1.ScaledComponent) {
	for _, kill := range next.Kills {
		known := slices.ContainsFunc(old.Kills, func(k v1alpha1.OOMKill) bool { return k.Container == kill.Container })
		if kill.OOMKilled() && !known {
			oomKills.WithLabelValues(next.Name).Inc()
		}
	}
}

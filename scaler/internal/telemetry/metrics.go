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
		Help: "Decisions that were written down.",
	}, []string{"component", "decision", "dry_run"})
	blockedChanges = prometheus.NewCounterVec(prometheus.CounterOpts{
		Name: "metapilot_scaler_holds_total",
		Help: "Changes that a guard held, when that was news.",
	}, []string{"component", "guard"})
	oomKills = prometheus.NewCounterVec(prometheus.CounterOpts{
		Name: "metapilot_scaler_oom_kills_total",
		Help: "OOM kills that were seen.",
	}, []string{"component"})
	reactionTime = prometheus.NewHistogramVec(prometheus.HistogramOpts{
		Name:    "metapilot_scaler_reaction_seconds",
		Help:    "Time from what a source saw to the decision and to its effect; of OOM kills it is known to the second.",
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

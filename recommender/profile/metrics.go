package profile

import (
	"github.com/prometheus/client_golang/prometheus"
	"sigs.k8s.io/controller-runtime/pkg/metrics"
)

var (
	passSeconds = prometheus.NewHistogram(prometheus.HistogramOpts{
		Name:    "metapilot_recommender_pass_seconds",
		Help:    "Duration of one pass that queries the sources and updates all WorkloadProfiles, in seconds.",
		Buckets: []float64{0.01, 0.03, 0.1, 0.3, 1, 3, 10, 30},
	})
	profileCount = prometheus.NewGauge(prometheus.GaugeOpts{
		Name: "metapilot_recommender_profiles", Help: "Number of WorkloadProfiles that the recommender maintains.",
	})
	samples = prometheus.NewCounterVec(prometheus.CounterOpts{
		Name: "metapilot_recommender_samples_total",
		Help: "Usage samples by source and rejection reason. Samples with fault=None were accepted.",
	}, []string{"source", "fault"})
	sourceFaults = prometheus.NewCounterVec(prometheus.CounterOpts{
		Name: "metapilot_recommender_source_faults_total", Help: "Failed or incomplete responses from a usage source.",
	}, []string{"source"})
	kills = prometheus.NewCounter(prometheus.CounterOpts{
		Name: "metapilot_recommender_ooms_total", Help: "OOM kills recorded in workload histories.",
	})
	saves = prometheus.NewCounterVec(prometheus.CounterOpts{
		Name: "metapilot_recommender_checkpoint_saves_total", Help: "Checkpoint writes, by result.",
	}, []string{"result"})
)

func init() {
	metrics.Registry.MustRegister(passSeconds, profileCount, samples, sourceFaults, kills, saves)
}

package etcdmirror

import (
	"github.com/prometheus/client_golang/prometheus"
	apimeta "k8s.io/apimachinery/pkg/api/meta"
	"sigs.k8s.io/controller-runtime/pkg/metrics"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/operators/etcdmirror/plan"
)

// mirrorLabels name the EtcdMirror and its EtcdClusters.
var mirrorLabels = []string{"namespace", "name", "source", "target"}

var (
	mirrorReady = prometheus.NewGaugeVec(prometheus.GaugeOpts{
		Name: "metapilot_etcd_mirror_ready",
		Help: "1 if the EtcdMirror is in sync or promoted, else 0.",
	}, mirrorLabels)
	mirrorPromotable = prometheus.NewGaugeVec(prometheus.GaugeOpts{
		Name: "metapilot_etcd_mirror_promotable",
		Help: "1 if the standby has a complete copy that no check has faulted, else 0. Absent after the promotion.",
	}, mirrorLabels)
	lagSeconds = prometheus.NewGaugeVec(prometheus.GaugeOpts{
		Name: "metapilot_etcd_mirror_lag_seconds",
		Help: "Age of the oldest write that the standby may lack. It keeps growing while the source or the agents are down.",
	}, mirrorLabels)
	maxLagSeconds = prometheus.NewGaugeVec(prometheus.GaugeOpts{
		Name: "metapilot_etcd_mirror_max_lag_seconds",
		Help: "spec.maxLag of the EtcdMirror.",
	}, mirrorLabels)
	lagRevisions = prometheus.NewGaugeVec(prometheus.GaugeOpts{
		Name: "metapilot_etcd_mirror_lag_revisions",
		Help: "Number of the source's known revisions that the standby lacks.",
	}, mirrorLabels)
	differences = prometheus.NewGaugeVec(prometheus.GaugeOpts{
		Name: "metapilot_etcd_mirror_differences",
		Help: "Number of keys that differed in the latest consistency check. Absent if it had no result.",
	}, mirrorLabels)

	gauges = []*prometheus.GaugeVec{mirrorReady, mirrorPromotable, lagSeconds, maxLagSeconds, lagRevisions, differences}
)

func init() {
	for _, gauge := range gauges {
		metrics.Registry.MustRegister(gauge)
	}
}

func measure(m *v1alpha1.EtcdMirror) {
	values := measurements(m)
	for _, gauge := range gauges {
		if value, known := values[gauge]; known {
			gauge.WithLabelValues(m.Namespace, m.Name, m.Spec.Source.Name, m.Spec.Target.Name).Set(value)
		} else {
			gauge.DeleteLabelValues(m.Namespace, m.Name, m.Spec.Source.Name, m.Spec.Target.Name)
		}
	}
}

func measurements(m *v1alpha1.EtcdMirror) map[*prometheus.GaugeVec]float64 {
	s := m.Status
	holds := func(conditionType string) float64 {
		if apimeta.IsStatusConditionTrue(s.Conditions, conditionType) {
			return 1
		}
		return 0
	}
	values := map[*prometheus.GaugeVec]float64{mirrorReady: holds(v1alpha1.ReadyCondition)}
	if s.Phase == v1alpha1.MirrorPromoted {
		return values
	}
	values[mirrorPromotable], values[maxLagSeconds] = holds(v1alpha1.PromotableCondition), plan.MaxLag(m).Seconds()
	if s.Lag != nil {
		values[lagSeconds], values[lagRevisions] = s.Lag.Seconds(), float64(max(0, s.SourceRevision-s.Revision))
	}
	if c := s.LastCheck; c != nil && c.Error == "" {
		values[differences] = float64(c.Differences)
	}
	return values
}

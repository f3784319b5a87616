package backup

import (
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/promauto"
	"k8s.io/utils/ptr"

	"github.com/metapilot/metapilot/internal/contract/agentapi"
)

type metrics struct {
	registry           *prometheus.Registry
	uploaded, failures *prometheus.CounterVec
}

func newMetrics(cluster string, status func() Status) *metrics {
	m := &metrics{registry: prometheus.NewRegistry()}
	factory := promauto.With(prometheus.WrapRegistererWith(prometheus.Labels{"etcd_cluster": cluster}, m.registry))
	snapshot := func() agentapi.Snapshot { return ptr.Deref(status().LastSnapshot, agentapi.Snapshot{}) }
	factory.NewGaugeFunc(prometheus.GaugeOpts{
		Name: "metapilot_etcd_agent_backed_up_until_timestamp_seconds",
		Help: "Time before which every acknowledged write is stored, or 0.",
	}, func() float64 { return unixSeconds(status().BackedUpUntil) })
	factory.NewGaugeFunc(prometheus.GaugeOpts{
		Name: "metapilot_etcd_agent_stored_revision", Help: "Latest revision that can be restored.",
	}, func() float64 { return float64(status().Revision) })
	factory.NewGaugeFunc(prometheus.GaugeOpts{
		Name: "metapilot_etcd_agent_last_snapshot_timestamp_seconds", Help: "Time of the latest snapshot, or 0.",
	}, func() float64 { return unixSeconds(snapshot().Time) })
	factory.NewGaugeFunc(prometheus.GaugeOpts{
		Name: "metapilot_etcd_agent_last_snapshot_size_bytes", Help: "Stored size of the latest snapshot.",
	}, func() float64 { return float64(snapshot().SizeBytes) })
	m.uploaded = factory.NewCounterVec(prometheus.CounterOpts{
		Name: "metapilot_etcd_agent_uploaded_bytes_total", Help: "Bytes stored, by kind: snapshot or delta.",
	}, []string{"kind"})
	m.failures = factory.NewCounterVec(prometheus.CounterOpts{
		Name: "metapilot_etcd_agent_failures_total", Help: "Interruptions of the backup, by reason.",
	}, []string{"reason"})
	return m
}

func unixSeconds(t time.Time) float64 {
	if t.IsZero() {
		return 0
	}
	return float64(t.UnixMilli()) / 1000
}

package etcdrestore

import (
	"github.com/prometheus/client_golang/prometheus"
	apimeta "k8s.io/apimachinery/pkg/api/meta"
	"sigs.k8s.io/controller-runtime/pkg/metrics"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/operators/internal/phase"
)

var restoreStalled = prometheus.NewGaugeVec(prometheus.GaugeOpts{
	Name: "metapilot_etcd_restore_stalled",
	Help: "1 while an unfinished EtcdRestore waits for a user, else 0.",
}, []string{"namespace", "name", "cluster"})

func init() { metrics.Registry.MustRegister(restoreStalled) }

func measure(r *v1alpha1.EtcdRestore) {
	value := 0.0
	if apimeta.IsStatusConditionTrue(r.Status.Conditions, v1alpha1.StalledCondition) && !phase.Finished(r.Status.Phase) {
		value = 1
	}
	restoreStalled.WithLabelValues(r.Namespace, r.Name, r.Spec.ClusterRef.Name).Set(value)
}

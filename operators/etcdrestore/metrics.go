package etcdrestore

import (
	apimeta "k8s.io/apimachinery/pkg/api/meta"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/operators/internal/gauges"
	"github.com/metapilot/metapilot/operators/internal/phase"
)

var gaugeSet gauges.Set

var restoreStalled = gaugeSet.Declare("metapilot_etcd_restore_stalled",
	"1 while an unfinished EtcdRestore waits for a user, else 0.", "cluster")

func recordMetrics(r *v1alpha1.EtcdRestore) {
	series := gaugeSet.For(r, r.Spec.ClusterRef.Name)
	stalled := apimeta.IsStatusConditionTrue(r.Status.Conditions, v1alpha1.StalledCondition)
	series.AddBool(restoreStalled, stalled && !phase.Finished(r.Status.Phase))
	series.Publish()
}

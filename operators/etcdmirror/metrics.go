package etcdmirror

import (
	apimeta "k8s.io/apimachinery/pkg/api/meta"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/operators/etcdmirror/plan"
	"github.com/metapilot/metapilot/operators/internal/gauges"
)

var gaugeSet gauges.Set

var (
	mirrorReady = gaugeSet.Declare("metapilot_etcd_mirror_ready",
		"1 if the EtcdMirror is in sync or promoted, else 0.", "source", "target")
	mirrorPromotable = gaugeSet.Declare("metapilot_etcd_mirror_promotable",
		"1 if the EtcdMirror's Promotable condition is true, else 0. Absent after the promotion.", "source", "target")
	lagSeconds = gaugeSet.Declare("metapilot_etcd_mirror_lag_seconds",
		"Age of the oldest write that the standby may lack. It keeps growing while the source or the agents are down.", "source", "target")
	maxLagSeconds = gaugeSet.Declare("metapilot_etcd_mirror_max_lag_seconds",
		"spec.maxLag of the EtcdMirror.", "source", "target")
	lagRevisions = gaugeSet.Declare("metapilot_etcd_mirror_lag_revisions",
		"Number of the source's known revisions that the standby lacks.", "source", "target")
	differences = gaugeSet.Declare("metapilot_etcd_mirror_differences",
		"Number of keys that differed in the latest consistency check. Absent if it had no result.", "source", "target")
)

func recordMetrics(m *v1alpha1.EtcdMirror) {
	s, series := m.Status, gaugeSet.For(m, m.Spec.Source.Name, m.Spec.Target.Name)
	defer series.Publish()
	series.AddBool(mirrorReady, apimeta.IsStatusConditionTrue(s.Conditions, v1alpha1.ReadyCondition))
	if s.Phase == v1alpha1.MirrorPromoted {
		return
	}
	series.AddBool(mirrorPromotable, apimeta.IsStatusConditionTrue(s.Conditions, v1alpha1.PromotableCondition))
	series.Add(maxLagSeconds, plan.MaxLag(m).Seconds())
	if s.Lag != nil {
		series.Add(lagSeconds, s.Lag.Seconds())
		series.Add(lagRevisions, float64(max(0, s.SourceRevision-s.Revision)))
	}
	if c := s.LastCheck; c != nil && c.Error == "" {
		series.Add(differences, float64(c.Differences))
	}
}

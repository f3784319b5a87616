package nodegroup

import (
	apimeta "k8s.io/apimachinery/pkg/api/meta"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/operators/internal/gauges"
	"github.com/metapilot/metapilot/operators/nodegroup/plan"
)

var gaugeSet gauges.Set

var (
	groupNodes = gaugeSet.Declare("metapilot_node_group_nodes",
		"Nodes of the NodeGroup by state: selected, unhealthy, outdated, needed or removable; with packing also full and hot.", "state")
	groupStalled = gaugeSet.Declare("metapilot_node_group_stalled",
		"1 while the NodeGroup is Stalled, with the reason. Absent otherwise.", "reason")
	groupBreakerOpen = gaugeSet.Declare("metapilot_node_group_breaker_open",
		"1 if so many nodes are not Ready that the NodeGroup drains none, else 0.")
)

func recordMetrics(g *v1alpha1.NodeGroup) {
	s, series := &g.Status, gaugeSet.For(g)
	defer series.Publish()
	for state, n := range map[string]int32{
		"selected": s.Nodes, "unhealthy": s.Unhealthy, "outdated": s.Outdated, "needed": s.Needed, "removable": s.Removable,
	} {
		series.Add(groupNodes, float64(n), state)
	}
	if p := s.Packing; p != nil {
		series.Add(groupNodes, float64(p.FullNodes), "full")
		series.Add(groupNodes, float64(p.HotNodes), "hot")
	}
	health := apimeta.FindStatusCondition(s.Conditions, v1alpha1.NodesHealthyCondition)
	series.AddBool(groupBreakerOpen,
		health != nil && health.Reason == plan.ReasonBreakerOpen && health.ObservedGeneration == g.Generation && s.BreakerClosesAt == nil)
	if stalled := apimeta.FindStatusCondition(s.Conditions, v1alpha1.StalledCondition); stalled != nil {
		series.Add(groupStalled, 1, stalled.Reason)
	}
}

func forgetDeleted(groups []v1alpha1.NodeGroup) {
	var keys []client.ObjectKey
	for i := range groups {
		keys = append(keys, client.ObjectKeyFromObject(&groups[i]))
	}
	gaugeSet.Retain(keys)
}

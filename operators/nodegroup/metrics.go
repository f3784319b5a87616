package nodegroup

import (
	"slices"

	"github.com/prometheus/client_golang/prometheus"
	apimeta "k8s.io/apimachinery/pkg/api/meta"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/metrics"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/operators/nodegroup/plan"
)

var (
	groupNodes = prometheus.NewGaugeVec(prometheus.GaugeOpts{
		Name: "metapilot_node_group_nodes",
		Help: "Nodes of the NodeGroup by state: selected, unhealthy, outdated, needed or removable.",
	}, []string{"namespace", "name", "state"})
	groupStalled = prometheus.NewGaugeVec(prometheus.GaugeOpts{
		Name: "metapilot_node_group_stalled",
		Help: "1 while the NodeGroup is Stalled, with the reason. Absent otherwise.",
	}, []string{"namespace", "name", "reason"})
	groupBreakerOpen = prometheus.NewGaugeVec(prometheus.GaugeOpts{
		Name: "metapilot_node_group_breaker_open",
		Help: "1 if so many nodes are not Ready that the NodeGroup drains none, else 0.",
	}, []string{"namespace", "name"})
)

func init() { metrics.Registry.MustRegister(groupNodes, groupStalled, groupBreakerOpen) }

func (r *Reconciler) measure(g *v1alpha1.NodeGroup) {
	s, key := &g.Status, client.ObjectKeyFromObject(g)
	for state, n := range map[string]int32{
		"selected": s.Nodes, "unhealthy": s.Unhealthy, "outdated": s.Outdated, "needed": s.Needed, "removable": s.Removable,
	} {
		groupNodes.WithLabelValues(g.Namespace, g.Name, state).Set(float64(n))
	}
	open := 0.0
	health := apimeta.FindStatusCondition(s.Conditions, v1alpha1.NodesHealthyCondition)
	if health != nil && health.Reason == plan.ReasonBreakerOpen && health.ObservedGeneration == g.Generation && s.BreakerClosesAt == nil {
		open = 1
	}
	groupBreakerOpen.WithLabelValues(g.Namespace, g.Name).Set(open)
	reason := ""
	if stalled := apimeta.FindStatusCondition(s.Conditions, v1alpha1.StalledCondition); stalled != nil {
		reason = stalled.Reason
		groupStalled.WithLabelValues(g.Namespace, g.Name, reason).Set(1)
	}
	if previous := r.stalledFor[key]; previous != reason {
		groupStalled.DeleteLabelValues(g.Namespace, g.Name, previous)
	}
	if r.stalledFor == nil {
		r.stalledFor = map[client.ObjectKey]string{}
	}
	r.stalledFor[key] = reason
}

// forgetDeleted removes the metrics of groups that no longer exist.
func (r *Reconciler) forgetDeleted(groups []v1alpha1.NodeGroup) {
	for key := range r.stalledFor {
		if slices.ContainsFunc(groups, func(g v1alpha1.NodeGroup) bool { return client.ObjectKeyFromObject(&g) == key }) {
			continue
		}
		for _, gauge := range []*prometheus.GaugeVec{groupNodes, groupStalled, groupBreakerOpen} {
			gauge.DeletePartialMatch(prometheus.Labels{"namespace": key.Namespace, "name": key.Name})
		}
		delete(r.stalledFor, key)
	}
}

package etcdgateway

import (
	"slices"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/utils/ptr"

	"github.com/metapilot/metapilot/internal/node/nodefit"
	"github.com/metapilot/metapilot/operators/internal/gauges"
)

var gaugeSet gauges.Set

var gatewayAvailable = gaugeSet.Declare("metapilot_etcd_cluster_gateway_available",
	"1 if the EtcdCluster's gateway has a ready replica and the clusters that it routes to exist, else 0. Absent for tenants.")

// recordMetrics omits tenants, whose own alerts cover the gateway, and clusters that cannot have clients yet.
func (g *gateway) recordMetrics() {
	ec, series := g.Cluster, gaugeSet.For(g.Cluster)
	defer series.Publish()
	isNew := ec.Status.Identity == nil && !g.Routed
	if ec.Spec.Tenant == nil && !isNew && !ec.Status.Hibernated && ptr.Deref(ec.Spec.Monitoring, true) {
		ready := slices.ContainsFunc(g.pods, func(p corev1.Pod) bool { return nodefit.IsPodReady(&p) && p.DeletionTimestamp == nil })
		series.AddBool(gatewayAvailable, ready && !g.targetMissing)
	}
}

package shard

import (
	"github.com/prometheus/client_golang/prometheus"
	"sigs.k8s.io/controller-runtime/pkg/metrics"
)

var (
	fleetTenants = prometheus.NewGaugeVec(prometheus.GaugeOpts{
		Name: "metapilot_shard_fleet_tenants",
		Help: "TenantClusters in the whole fleet, as the leader of a shard sees it. Absent without shards.",
	}, []string{"program", "shard"})
	ownedTenants = prometheus.NewGaugeVec(prometheus.GaugeOpts{
		Name: "metapilot_shard_tenants",
		Help: "TenantClusters that the leader of a shard acts for. Absent without shards.",
	}, []string{"program", "shard"})
)

func init() { metrics.Registry.MustRegister(fleetTenants, ownedTenants) }

// gaugeShare is one tenant's current contribution to the gauges.
type gaugeShare struct{ fleet, owned float64 }

// recordMetrics updates the gauges for a tenant. The caller holds s.mu.
func (s *Shard) recordMetrics(state *tenantState, exists, owned bool) {
	boolToFloat := map[bool]float64{true: 1}
	next := gaugeShare{boolToFloat[exists], boolToFloat[owned]}
	fleetTenants.WithLabelValues(s.config.Program, s.config.Selector.String()).Add(next.fleet - state.gaugeShare.fleet)
	ownedTenants.WithLabelValues(s.config.Program, s.config.Selector.String()).Add(next.owned - state.gaugeShare.owned)
	state.gaugeShare = next
}

package sizing

import (
	"cmp"
	"slices"

	"k8s.io/apimachinery/pkg/api/resource"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/config"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/tenant"
)

// Preset is how a preset differs from S. docs/reference/presets.md lists the same values.
type Preset struct {
	Nodes, Services int64 // what the pod and Service ranges should hold
	Flags           map[string]config.Flags
	sizes           map[string]Size
	dedicated       []string // resources that get an etcd of their own at creation
	// WarmCache makes an API server wait for its watch caches before it is ready, where that is not the default yet.
	WarmCache bool
}

// Presets has the sizes and flags of each preset.
var Presets = map[v1alpha1.Preset]Preset{
	v1alpha1.PresetM: {
		Nodes: 500, Services: 1000, dedicated: []string{"events"},
		Flags: map[string]config.Flags{
			tenant.Etcd: {"quota-backend-bytes": "4294967296"},
			tenant.APIServer: {
				"max-requests-inflight": "600", "max-mutating-requests-inflight": "300", "goaway-chance": "0.001",
				"delete-collection-workers": "4",
			},
			tenant.ControllerManager: {
				"kube-api-qps": "100", "kube-api-burst": "200", "concurrent-deployment-syncs": "10",
				"concurrent-replicaset-syncs": "10", "concurrent-service-endpoint-syncs": "10", "concurrent-job-syncs": "10",
			},
			tenant.Scheduler: {"kube-api-qps": "170", "kube-api-burst": "170"},
		},
		sizes: map[string]Size{
			tenant.Etcd: NewSize("500m", "1Gi", "4Gi"), tenant.APIServer: NewSize("1", "2Gi", "4Gi"),
			tenant.ControllerManager: NewSize("200m", "512Mi", "2Gi"), tenant.Scheduler: NewSize("200m", "256Mi", "1Gi"),
		},
	},
	v1alpha1.PresetL: {
		Nodes: 2000, Services: 4000, dedicated: []string{"events", "leases"}, WarmCache: true,
		Flags: map[string]config.Flags{
			tenant.Etcd: {"quota-backend-bytes": "8589934592"},
			tenant.APIServer: {
				"max-requests-inflight": "1200", "max-mutating-requests-inflight": "600", "goaway-chance": "0.001",
				"delete-collection-workers": "16", "min-request-timeout": "3600", "etcd-count-metric-poll-period": "2m",
			},
			tenant.ControllerManager: {
				"kube-api-qps": "300", "kube-api-burst": "400", "concurrent-deployment-syncs": "20",
				"concurrent-replicaset-syncs": "20", "concurrent-service-endpoint-syncs": "20", "concurrent-job-syncs": "50",
				"concurrent-gc-syncs": "35", "concurrent-namespace-syncs": "20",
				"endpoint-updates-batch-period": "500ms", "endpointslice-updates-batch-period": "500ms",
			},
			tenant.Scheduler: {"kube-api-qps": "300", "kube-api-burst": "300"},
		},
		sizes: map[string]Size{
			tenant.Etcd: NewSize("2", "4Gi", "8Gi"), tenant.APIServer: NewSize("4", "8Gi", "16Gi"),
			tenant.ControllerManager: NewSize("1", "2Gi", "4Gi"), tenant.Scheduler: NewSize("1", "1Gi", "2Gi"),
		},
	},
	v1alpha1.PresetXL: {
		Nodes: 5000, Services: 10000, dedicated: []string{"events", "leases", "pods"}, WarmCache: true,
		Flags: map[string]config.Flags{
			tenant.Etcd: {"quota-backend-bytes": "8589934592"},
			tenant.APIServer: {
				"max-requests-inflight": "1500", "max-mutating-requests-inflight": "750", "goaway-chance": "0.002",
				"delete-collection-workers": "32", "min-request-timeout": "3600", "etcd-count-metric-poll-period": "5m",
				"event-ttl": "30m", "etcd-compaction-interval": "150s",
			},
			tenant.ControllerManager: {
				"kube-api-qps": "500", "kube-api-burst": "500", "concurrent-deployment-syncs": "50",
				"concurrent-replicaset-syncs": "50", "concurrent-service-endpoint-syncs": "50", "concurrent-job-syncs": "100",
				"concurrent-gc-syncs": "50", "concurrent-namespace-syncs": "50",
				"endpoint-updates-batch-period": "500ms", "endpointslice-updates-batch-period": "500ms",
			},
			tenant.Scheduler: {"kube-api-qps": "500", "kube-api-burst": "500"},
		},
		sizes: map[string]Size{
			tenant.Etcd: NewSize("4", "8Gi", "16Gi"), tenant.APIServer: NewSize("8", "16Gi", "32Gi"),
			tenant.ControllerManager: NewSize("2", "4Gi", "8Gi"), tenant.Scheduler: NewSize("2", "2Gi", "4Gi"),
		},
	},
}

// NewSize parses a constant CPU request, memory request and memory limit. It panics if one is invalid.
func NewSize(cpu, memory, limit string) Size {
	return Size{
		Requests: Amounts{CPU: resource.MustParse(cpu), Memory: resource.MustParse(memory)},
		Limits:   Amounts{Memory: resource.MustParse(limit)},
	}
}

// InitialSize is the size that a component has, by the tenant's preset, until spec.sizing replaces it.
func InitialSize(t *v1alpha1.TenantCluster, component string) Size {
	return cmp.Or(Presets[t.Spec.Preset].sizes[component], PresetSize(component))
}

// DedicatedResources lists the resources that get an etcd of their own in a tenant that is created with a preset.
func DedicatedResources(p v1alpha1.Preset) []string { return slices.Clone(Presets[p].dedicated) }

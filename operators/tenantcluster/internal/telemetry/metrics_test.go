package telemetry

import (
	"testing"

	"github.com/prometheus/client_golang/prometheus/testutil"
	"k8s.io/apimachinery/pkg/runtime"
	"sigs.k8s.io/controller-runtime/pkg/client/fake"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/testing/require"
	"github.com/metapilot/metapilot/operators/tenantcluster/plan"
)

func TestDatabaseSizeCoversTheEtcdsThatHaveTheData(t *testing.T) {
	scheme := runtime.NewScheme()
	require.NoError(t, v1alpha1.AddToScheme(scheme))
	clusters := fake.NewClientBuilder().WithScheme(scheme)
	for name, size := range map[string]int64{"demo": 20, "demo-events": 30, "next": 10} {
		ec := &v1alpha1.EtcdCluster{Namespace: "fleet", Name: name}
		ec.Status.Members = []v1alpha1.EtcdMember{{DBSizeBytes: size}}
		clusters.WithObjects(ec)
	}
	cache := clusters.Build()
	for want, status := range map[float64]v1alpha1.TenantClusterStatus{
		20: {},
		30: {DedicatedEtcds: []v1alpha1.DedicatedEtcdStatus{{Resource: "events", Routed: true}}},
		10: {Etcd: v1alpha1.EtcdStatus{ServedBy: "next"}},
	} {
		tc := &v1alpha1.TenantCluster{Namespace: "fleet", Name: "demo", Status: status}
		RecordMetrics(t.Context(), cache, tc, plan.Function{Asked: true})
		if got := testutil.ToFloat64(tenantDatabase); got != want {
			t.Errorf("with the EtcdClusters %v: got %v, want %v", tc.ServingEtcdClusters(), got, want)
		}
	}
}

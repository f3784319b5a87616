package restorefit_test

import (
	"testing"

	"sigs.k8s.io/yaml"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/testing/require"
	"github.com/metapilot/metapilot/operators/internal/restorefit"
)

func TestLimitsOfATenantWithoutAStatefulSet(t *testing.T) {
	large, etcd37 := restorefit.Data{SizeBytes: 3 << 30}, restorefit.Data{EtcdVersion: "3.7.1"}
	kubernetes136 := restorefit.Data{KubernetesVersion: "v1.36.3"}
	for _, tc := range []struct {
		tenant string
		data   restorefit.Data
		want   string
	}{
		{`{}`, large, "DoesNotFit"},
		{`spec: {preset: XL}`, large, ""},
		{`spec: {preset: XL, etcd: {storage: {size: 3100Mi}}}`, large, "DoesNotFit"},
		{`spec: {etcd: {extraArgs: [{name: quota-backend-bytes, value: "4294967296"}]}}`, large, ""},
		{`{}`, etcd37, "NewerEtcdVersion"},
		{`spec: {etcd: {version: v3.7.1}}`, etcd37, ""},
		{`status: {etcd: {version: v3.7.1}}`, etcd37, ""},
		{`spec: {version: v1.36.3}`, kubernetes136, ""},
		{`{spec: {version: v1.36.3}, status: {version: v1.35.4}}`, kubernetes136, "NewerKubernetesVersion"},
	} {
		tenant := &v1alpha1.TenantCluster{}
		require.NoError(t, yaml.UnmarshalStrict([]byte(tc.tenant), tenant))
		var limits restorefit.Limits
		limits.ReadTenant(tenant)
		limits.ReadSpec(&v1alpha1.EtcdCluster{}, tenant)
		if got := limits.Check(tc.data); got.Reason != tc.want {
			t.Errorf("%s with %+v: got %+v, want %q", tc.tenant, tc.data, got, tc.want)
		}
	}
}

package tenant

import (
	"testing"

	"github.com/metapilot/metapilot/api/v1alpha1"
)

func TestUpgradeCheckNamesTheVersionsThatChange(t *testing.T) {
	for want, to := range map[string]v1alpha1.UpgradeVersions{
		"from v1.35.4 to v1.36.3":                                  {Kubernetes: "v1.36.3", Etcd: "v3.6.14"},
		"from etcd v3.6.14 to v3.7.1":                              {Kubernetes: "v1.35.4", Etcd: "v3.7.1"},
		"from v1.35.4 to v1.36.3, and from etcd v3.6.14 to v3.7.1": {Kubernetes: "v1.36.3", Etcd: "v3.7.1"},
	} {
		tc := &v1alpha1.TenantCluster{}
		tc.Status.Version, tc.Status.Etcd.Version, tc.Spec.Etcd.Version = "v1.35.4", "v3.6.14", to.Etcd
		if got := describeChange(tc, to.Kubernetes); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

package etcdinspect

import (
	"testing"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/etcd/etcdaccess"
)

func TestOnlyTheClusterWithTheMainDataCanBeSplit(t *testing.T) {
	plain, migrated := &v1alpha1.TenantCluster{Name: "demo"}, &v1alpha1.TenantCluster{Name: "demo"}
	migrated.Status.Etcd.ServedBy = "next"
	for _, test := range []struct {
		cluster string
		target  etcdaccess.Target
		want    string
	}{
		{"demo", etcdaccess.Target{Tenant: plain}, "demo"},
		{"demo-events", etcdaccess.Target{Tenant: plain}, ""},
		{"demo", etcdaccess.Target{Tenant: migrated}, ""},
		{"next", etcdaccess.Target{Serves: migrated}, "demo"},
		{"standalone", etcdaccess.Target{}, ""},
	} {
		ec := &v1alpha1.EtcdCluster{Name: test.cluster}
		if got := describeCluster(ec, test.target).Tenant; got != test.want {
			t.Errorf("%s is split as tenant %q, want %q", test.cluster, got, test.want)
		}
	}
}

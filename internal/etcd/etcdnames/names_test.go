package etcdnames_test

import (
	"testing"

	"github.com/metapilot/metapilot/internal/etcd/etcdnames"
)

// Running tenants have these names in their data, certificates and volumes.
func TestNamesOfATenant(t *testing.T) {
	c := etcdnames.ForTenant("tc-a")
	for got, want := range map[string]string{
		c.ClaimName(2):      "data-etcd-2",
		c.ClientURL(1):      "https://etcd-1.etcd.tc-a.svc:2379",
		c.InitialCluster(2): "etcd-0=https://etcd-0.etcd.tc-a.svc:2380,etcd-1=https://etcd-1.etcd.tc-a.svc:2380",
		c.ClusterToken():    "tc-a",
		c.ClientCASecret():  "etcd-client-ca",
	} {
		if got != want {
			t.Errorf("got %s, want %s", got, want)
		}
	}
}

func TestOrdinal(t *testing.T) {
	c := etcdnames.Cluster{Namespace: "apps", Name: "db-1"}
	if got, ok := c.Ordinal("db-1-4"); !ok || got != 4 {
		t.Errorf("got %d, %t, want 4", got, ok)
	}
	for _, name := range []string{"db-1", "db-1-", "db-1-04", "db-1--1", "db-1-seed", "4", "db-1-1-0"} {
		if got, ok := c.Ordinal(name); ok {
			t.Errorf("%s has the ordinal %d", name, got)
		}
	}
}

package main

import (
	"strings"
	"testing"

	apimeta "k8s.io/apimachinery/pkg/api/meta"

	"github.com/metapilot/metapilot/api/v1alpha1"
)

func TestMissingCRDsAreNamed(t *testing.T) {
	mapper := apimeta.NewDefaultRESTMapper(nil)
	install := func(kinds ...string) {
		for _, kind := range kinds {
			mapper.Add(v1alpha1.GroupVersion.WithKind(kind), apimeta.RESTScopeNamespace)
		}
	}
	install("TenantCluster", "EtcdBackup", "EtcdMigration", "EtcdMirror", "NodeOperation", "NodeGroup")
	const want = "missing CRDs: UpgradePolicy, EtcdCluster, EtcdRestore, EtcdInspection; install or upgrade the metapilot-crds chart"
	if err := requireCRDs(mapper); err == nil || !strings.Contains(err.Error(), want) {
		t.Errorf("got error %v, want %q", err, want)
	}
	install("UpgradePolicy", "EtcdCluster", "EtcdRestore", "EtcdInspection")
	if err := requireCRDs(mapper); err != nil {
		t.Error(err)
	}
}

package doctor

import (
	"maps"
	"testing"

	"sigs.k8s.io/yaml"

	"github.com/metapilot/metapilot/api/v1alpha1"
)

func TestNeededRoles(t *testing.T) {
	for given, want := range map[string]string{
		"[{spec: {workloads: [{name: a}]}, status: {mode: {up: DryRun}}}]": "",
		"[{spec: {workloads: [{name: a, podsOnly: true}]}}]":               "cluster-scaler-pods",
		"[{spec: {workloads: [{name: a}, {name: b, podsOnly: true}]}}]":    "cluster-scaler-workloads",
	} {
		var scalers []v1alpha1.ClusterScaler
		if err := yaml.UnmarshalStrict([]byte(given), &scalers); err != nil {
			t.Fatal(err)
		}
		if got := neededRoles(scalers)[""]; got != want {
			t.Errorf("%s: got %q, want %q", given, got, want)
		}
	}
}

func TestMigratedTenantNeedsTheRoleForWorkloads(t *testing.T) {
	scalers := []v1alpha1.ClusterScaler{{Namespace: "ordinary", Name: "a"}, {Namespace: "migrated", Name: "b"}}
	scalers[0].Status.Components = []v1alpha1.ScaledComponent{{Name: "etcd", TargetUID: "tenant-uid"}}
	scalers[1].Status.Components = []v1alpha1.ScaledComponent{{Name: "etcd", TargetUID: "statefulset-uid/etcd"}}
	if got := neededRoles(scalers); !maps.Equal(got, map[string]string{"migrated": "cluster-scaler-workloads"}) {
		t.Errorf("got %v", got)
	}
}

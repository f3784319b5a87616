package main

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/testenv"
)

func TestMigrateAndSplit(t *testing.T) {
	env := testenv.Start(t, testenv.Options{CRDs: []string{"../../charts/metapilot-crds/templates"}})
	c, kubeconfig := connected(t, env.Config), filepath.Join(t.TempDir(), "kubeconfig")
	must(t, os.WriteFile(kubeconfig, env.KubeConfig, 0o600))
	overridable(t, c)
	named := func(name string) metav1.ObjectMeta { return metav1.ObjectMeta{Namespace: "default", Name: name} }
	must(t, c.Status().Patch(t.Context(), &v1alpha1.TenantCluster{ObjectMeta: named("demo")}, client.RawPatch(types.MergePatchType,
		[]byte(`{"status": {"initialization": {"controlPlaneInitialized": true},
			"dedicatedEtcds": [{"name": "etcd-events", "resource": "events", "routed": true}]}}`))))
	for name, resource := range map[string]v1alpha1.DedicatedResource{"demo": "", "demo-events": "events"} {
		spec := v1alpha1.EtcdClusterSpec{Tenant: &v1alpha1.TenantEtcd{Resource: resource}}
		must(t, c.Create(t.Context(), &v1alpha1.EtcdCluster{ObjectMeta: named(name), Spec: spec}))
	}
	expect := func(args, want string) {
		t.Helper()
		out, _, err := metapilot(t, append(strings.Fields("etcd "+args), "--kubeconfig", kubeconfig)...)
		if err != nil {
			out = err.Error()
		}
		if !strings.Contains(out, want) {
			t.Errorf("metapilot etcd %s prints\n%s\nwant %q", args, out, want)
		}
	}
	expect("split demo widgets.example.com", "custom resources")
	expect("split nobody pods", "tenant nobody not found")
	expect("split demo events", "already stores events")
	expect("split demo pods --rollback", "has no split of pods")
	expect("split demo nodes --dry-run", "would be [events nodes]")
	expect("split demo pods --wait=false --soak 0s -o yaml", "splitSoak: 0s")
	expect("split demo pods --timeout 1s", "stopped waiting for tenant demo")
	expect("split demo pods --rollback --wait=false", "is now [events].")

	expect("migrate demo demo", "must differ")
	expect("migrate demo typo", "typo")
	expect("migrate demo demo-events --mode warm", "invalid --mode")
	expect("migrate demo demo-events --max-pause 1ms", "from 100ms to 1h")
	expect("migrate demo demo-events --rollback", "no migration from demo to demo-events")
	expect("migrate demo demo-events --mode cold --wait=false -o yaml", "mode: Cold")
	expect("migrate demo demo-events --rollback --wait=false -o yaml", "rollback: true")

	backUp := func(cluster string) {
		must(t, c.Create(t.Context(), &v1alpha1.EtcdBackup{ObjectMeta: named(cluster), Spec: v1alpha1.EtcdBackupSpec{
			ClusterRef: v1alpha1.EtcdClusterRef{Name: cluster}, Storage: v1alpha1.BackupStorage{Volume: &v1alpha1.VolumeStorage{ClaimName: "b"}},
		}}))
	}
	backUp("demo")
	expect("restore demo --all --yes --wait=false", "demo-events")
	backUp("demo-events")
	expect("restore demo --all --revision 5", "cannot be combined")
	expect("restore demo --all --yes --wait=false", "default/demo-events-")
	var restores v1alpha1.EtcdRestoreList
	if must(t, c.List(t.Context(), &restores)); len(restores.Items) != 2 {
		t.Errorf("got %d EtcdRestores, want one for each etcd and none from the refused command", len(restores.Items))
	}
}

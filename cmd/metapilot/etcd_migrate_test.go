package main

import (
	"context"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/apimachinery/pkg/util/wait"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/metapilot/metapilot/api/v1alpha1"
)

func testMigrateAndSplit(t *testing.T, c client.Client, kubeconfig string) {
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
	expect("split demo pods --wait=false", "with a soak of 1h0m0s")
	expect("split demo nodes --soak 20s --dry-run", "would shorten the time to roll back pods, which is 1h0m0s")
	expect("split demo nodes --soak 2h --dry-run", "would be [events pods nodes], with a soak of 2h0m0s")
	expect("split demo pods --wait=false --soak 0s -o yaml", "splitSoak: 0s")
	expect("split demo nodes --dry-run", "with a soak of 0s")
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
	setOperations := func(claims string) {
		must(t, c.Status().Patch(t.Context(), &v1alpha1.EtcdCluster{ObjectMeta: named("demo")},
			client.RawPatch(types.MergePatchType, []byte(`{"status": {"operations": `+claims+`}}`))))
	}
	setOperations(`[{"kind": "EtcdMigration", "name": "move", "uid": "1"}]`)
	expect("restore demo --all --yes --wait=false", "EtcdMigration move is using EtcdCluster demo")
	setOperations("null")
	answerDryRuns(t, c, "demo-events")
	expect("restore demo --all --yes --wait=false", "verifying the backup of demo-events")
	if got := restoredClusters(t, c); len(got) > 0 {
		t.Fatalf("refused commands have restored %v", got)
	}

	must(t, c.Create(t.Context(), &v1alpha1.EtcdCluster{ObjectMeta: named("next"), Spec: v1alpha1.EtcdClusterSpec{
		Managed: &v1alpha1.ManagedEtcd{Version: "v3.6.14"},
	}}))
	must(t, c.Status().Patch(t.Context(), &v1alpha1.EtcdCluster{ObjectMeta: named("demo-events")}, client.RawPatch(types.MergePatchType,
		[]byte(`{"status": {"gateway": {"routes": [{"cluster": "next"}]}}}`))))
	backUp("next")
	expect("restore demo --all --yes --wait=false", "default/next-")
	if got := restoredClusters(t, c); !slices.Equal(got, []string{"demo", "next"}) {
		t.Errorf("got restores of %v, want the main etcd and the migration's target", got)
	}
}

// answerDryRuns stands in for the operator: every dry run succeeds, except that of one cluster.
func answerDryRuns(t *testing.T, c client.Client, failing string) {
	var running sync.WaitGroup
	t.Cleanup(running.Wait)
	running.Go(func() {
		wait.UntilWithContext(t.Context(), func(ctx context.Context) {
			var list v1alpha1.EtcdRestoreList
			_ = c.List(ctx, &list) // The next round repeats what fails.
			for _, er := range list.Items {
				if er.Spec.DryRun && er.Status.Phase == "" {
					if er.Status.Phase = v1alpha1.RestoreSucceeded; er.Spec.ClusterRef.Name == failing {
						er.Status.Phase = v1alpha1.RestoreFailed
					}
					_ = c.Status().Update(ctx, &er)
				}
			}
		}, 50*time.Millisecond)
	})
}

func restoredClusters(t *testing.T, c client.Client) (names []string) {
	t.Helper()
	var list v1alpha1.EtcdRestoreList
	must(t, c.List(t.Context(), &list))
	for _, er := range list.Items {
		if !er.Spec.DryRun {
			names = append(names, er.Spec.ClusterRef.Name)
		}
	}
	return names
}

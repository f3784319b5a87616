package etcd

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	apimeta "k8s.io/apimachinery/pkg/api/meta"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/e2e/scenario"
	"github.com/metapilot/metapilot/e2e/scenario/etcdwriter"
)

// An Argo CD hook or a job creates the same request again, while the members of a recreated cluster cannot be scheduled.
func TestReplayedRestoreKeepsRetainedVolumes(t *testing.T) {
	t.Parallel()
	e := newStandalone(scenario.NewOwn(t), "kept", 1)
	members := e.connect(1)
	writer := etcdwriter.Start(t.Context(), members)
	e.awaitWrites(writer, 20)
	writer.Stop()
	e.deleteAndRetain()
	e.recreate("placement: {nodeSelector: {pool: typo}}")

	if out := metapilot(e.Scenario, "etcd", "restore", e.name, "--empty", "--dry-run"); strings.Contains(out, "refused") {
		t.Errorf("the CLI's request would be refused: %s", out)
	}
	hook := filepath.Join(t.TempDir(), "hook.yaml")
	manifest := `{apiVersion: metapilot.io/v1alpha1, kind: EtcdRestore, metadata: {generateName: kept-},
  spec: {clusterRef: {name: kept}, empty: true, replaceClusterID: unknown}}`
	if err := os.WriteFile(hook, []byte("---\n"+manifest), 0o600); err != nil {
		t.Fatal(err)
	}
	restore := strings.TrimSpace(e.Kubectl("create", "--filename", hook, "--output=name"))
	status := await(e.Scenario, restore, "is verified", func(r v1alpha1.EtcdRestore) bool {
		return r.Status.Phase != "" && r.Status.Phase != v1alpha1.RestoreVerifying
	}).Status
	if status.Phase != v1alpha1.RestoreFailed {
		t.Fatalf("the hook is replacing the data: %+v", status)
	}
	mustContain(t, "the refusal", awaitStalled(e.Scenario, restore, "ConfirmationRequired"), "Unschedulable", `"unknown-`)

	e.patch(e.object(), `{"spec": {"managed": {"placement": null}}}`)
	e.awaitHealthy(1)
	e.mustHaveEveryWrite(writer, members)
}

// The volume is damaged while no cluster exists, so only etcd's exit shows that there is no data to keep.
func TestDamagedRetainedVolumeIsReplaced(t *testing.T) {
	t.Parallel()
	e := newStandalone(scenario.NewOwn(t), "damaged", 1)
	node, volume := e.volume(0)
	e.deleteAndRetain()
	if err := overwriteWAL(filepath.Join(e.Cluster.VolumeFolder(node), volume, "data")); err != nil {
		t.Fatal(err)
	}
	e.recreate("")

	cluster := await(e.Scenario, e.object(), "is stalled", func(c v1alpha1.EtcdCluster) bool {
		return apimeta.IsStatusConditionTrue(c.Status.Conditions, v1alpha1.StalledCondition)
	})
	t.Logf("%+v", cluster.Status)
	e.startRestore("reset", "empty: true\n  replaceClusterID: unknown")
	e.awaitRestored("reset")
	e.awaitHealthy(1)
}

func (e etcd) deleteAndRetain() {
	e.Helper()
	e.Kubectl("delete", e.object())
	e.Kubectl("wait", "--for=delete", "pod/"+e.podName(0), "--timeout="+limit.String())
}

// recreate creates a single-member cluster, and waits out the two minutes in which a restore counts as applied with it.
func (e etcd) recreate(managed string) {
	e.Helper()
	e.Apply(fmt.Sprintf(`
apiVersion: metapilot.io/v1alpha1
kind: EtcdCluster
metadata: {name: %s}
spec:
  managed:
    version: v3.6.14
    members: 1
    %s`, e.name, managed))
	time.Sleep(2*time.Minute + time.Second)
}

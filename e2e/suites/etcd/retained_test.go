package etcd

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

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
	e.recreate("members: 1, placement: {nodeSelector: {pool: typo}}")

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

// Two of three volumes are damaged while no cluster exists. A request without an ID is accepted because etcd's exits show that.
func TestSurvivorOfRetainedVolumesIsRecovered(t *testing.T) {
	t.Parallel()
	e := newStandalone(scenario.NewOwn(t), "damaged", 3)
	members := e.connect(3)
	writer := etcdwriter.Start(t.Context(), members[2:]) // so that the survivor has every acknowledged write
	e.awaitWrites(writer, 20)
	writer.Stop()
	var dataDirs []string
	for ordinal := range 2 {
		node, volume := e.volume(ordinal)
		dataDirs = append(dataDirs, filepath.Join(e.Cluster.VolumeFolder(node), volume, "data"))
	}
	e.deleteAndRetain()
	for _, dir := range dataDirs {
		if err := overwriteWAL(dir); err != nil {
			t.Fatal(err)
		}
	}
	e.recreate("members: 3")

	stalled := awaitCondition(e.Scenario, e.object(), v1alpha1.StalledCondition, metav1.ConditionTrue, "")
	if stalled.Reason == v1alpha1.DataLostReason {
		t.Fatalf("one volume is intact, but the cluster reports %+v", stalled)
	}
	mustContain(t, "the cause", stalled.Message, "damaged-0: its WAL or database is damaged")
	e.startRestore("recover", "survivor: {}")
	if status := e.awaitRestored("recover"); status.Member != "damaged-2" {
		t.Errorf("the data came from %s", status.Member)
	}
	e.awaitHealthy(3)
	e.mustHaveEveryWrite(writer, members)
}

func (e etcd) deleteAndRetain() {
	e.Helper()
	e.Kubectl("delete", e.object())
	e.Eventually("the members have stopped", limit, func(context.Context) (bool, string) {
		return e.pod(0) == nil && e.pod(1) == nil && e.pod(2) == nil, "a pod is left"
	})
}

// recreate creates the cluster again, and waits out the two minutes in which a restore counts as applied with it.
func (e etcd) recreate(managed string) {
	e.Helper()
	e.Apply(fmt.Sprintf(`
apiVersion: metapilot.io/v1alpha1
kind: EtcdCluster
metadata: {name: %s}
spec: {managed: {version: v3.6.14, %s}}`, e.name, managed))
	time.Sleep(2*time.Minute + time.Second)
}

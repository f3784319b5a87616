package etcd

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"

	clientv3 "go.etcd.io/etcd/client/v3"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/e2e/scenario"
	"github.com/metapilot/metapilot/e2e/scenario/etcdwriter"
)

// Two of three volumes are lost. Nothing happens until the user asks, and a dry run changes nothing.
func TestLostQuorumIsRecoveredOnRequest(t *testing.T) {
	t.Parallel()
	e := newStandalone(scenario.NewOwn(t), "quorum", 3)
	members := e.connect(3)
	writer := etcdwriter.Start(t.Context(), members[2:]) // so that the survivor has every acknowledged write
	e.awaitWrites(writer, 20)
	writer.Stop()
	e.deleteVolumes(0, 1)
	mustContain(t, "the remedy", awaitStalled(e.Scenario, e.object(), v1alpha1.QuorumLostReason), "survivor")

	survivor := e.pod(2).UID
	e.startRestore("plan", "survivor: {}\n  dryRun: true")
	if plan := e.awaitRestored("plan"); plan.Member != "quorum-2" || e.pod(2).UID != survivor {
		t.Fatalf("the dry run should name quorum-2 and leave it running: %+v", plan)
	}
	e.startRestore("recover", "survivor: {}")
	e.awaitRestored("recover")
	e.awaitHealthy(3)
	e.mustHaveEveryWrite(writer, members)
}

// A cluster under writes is defragmented, rolls out a good flag, rolls back a bad one, and can be imported.
func TestStandaloneClusterIsMaintained(t *testing.T) {
	t.Parallel()
	e := newStandalone(scenario.NewOwn(t), "app", 3)
	members := e.connect(3)
	writer := etcdwriter.Start(t.Context(), members)
	defer writer.Stop()

	e.waste(members[0])
	e.Eventually("every member is defragmented", limit, func(ctx context.Context) (bool, string) {
		for i, member := range members {
			if status, err := member.Status(ctx, member.Endpoints()[0]); err != nil || status.DbSize > 32<<20 {
				return false, fmt.Sprint(e.podName(i), status, err)
			}
		}
		return true, ""
	})

	const goodFlag = "--snapshot-count=5000"
	e.patch(e.object(), `{"spec":{"managed":{"extraArgs":[{"name":"snapshot-count","value":"5000"}]}}}`)
	e.awaitFlag(goodFlag)
	e.patch(e.object(), `{"spec":{"managed":{`+e.blockLogFile(3)+`}}}`)
	mustContain(t, "the cause", awaitStalled(e.Scenario, e.object(), "RolledBack"), "is a directory")
	e.awaitFlag(goodFlag)
	e.patch(e.object(), `{"spec":{"managed":{"extraArgs":[{"name":"snapshot-count","value":"5000"}]}}}`)
	status := e.awaitHealthy(3)
	e.mustHaveEveryWrite(writer, members)

	e.Apply(fmt.Sprintf(`
apiVersion: metapilot.io/v1alpha1
kind: EtcdCluster
metadata: {name: imported}
spec:
  imported: {endpoints: ["%s"], secretRef: {name: app-client}}
---
apiVersion: metapilot.io/v1alpha1
kind: EtcdInspection
metadata: {name: imported}
spec: {clusterRef: {name: imported}}`, strings.Join(status.Endpoints, `", "`)))
	await(e.Scenario, "etcdcluster/imported", "has three members", func(c v1alpha1.EtcdCluster) bool { return c.Status.ReadyMembers == "3/3" })
	awaitCondition(e.Scenario, "etcdinspection/imported", v1alpha1.ReadyCondition, metav1.ConditionTrue, "")
	await(e.Scenario, "etcdinspection/imported", "finds that there is no backup", func(i v1alpha1.EtcdInspection) bool {
		return slices.ContainsFunc(i.Status.Findings, func(f v1alpha1.EtcdFinding) bool { return strings.Contains(f.Check, "backup") })
	})
}

// waste leaves 128 MiB unused in the database files.
func (e etcd) waste(member *clientv3.Client) {
	e.Helper()
	value := strings.Repeat("x", 1<<20)
	for i := range 128 {
		e.Eventually("a large value is written", limit, func(ctx context.Context) (bool, string) {
			_, err := member.Put(ctx, fmt.Sprint("/waste/", i), value)
			return err == nil, fmt.Sprint(err)
		})
	}
	deleted, err := member.Delete(e.Context(), "/waste/", clientv3.WithPrefix())
	if err == nil {
		_, err = member.Compact(e.Context(), deleted.Header.Revision, clientv3.WithCompactPhysical())
	}
	if err != nil {
		e.Fatal(err)
	}
}

// awaitFlag waits until three ready members run with a flag.
func (e etcd) awaitFlag(flag string) {
	e.Helper()
	e.Eventually("all members run with "+flag, limit, func(context.Context) (bool, string) {
		for i := range 3 {
			pod := e.pod(i)
			if pod == nil || pod.DeletionTimestamp != nil || !scenario.Ready(pod) || !slices.Contains(pod.Spec.Containers[0].Args, flag) {
				return false, e.podName(i) + " does not"
			}
		}
		return true, ""
	})
}

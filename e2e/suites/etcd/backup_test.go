package etcd

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/e2e/scenario"
	"github.com/metapilot/metapilot/e2e/scenario/etcdwriter"
	"github.com/metapilot/metapilot/internal/contract/agentapi"
)

// A drill restores the backup. Then each kind of bad backup is refused by name, while the cluster keeps running.
func TestBadBackupsAreRefused(t *testing.T) {
	t.Parallel()
	s := scenario.NewOwn(t)
	e, b := newStandalone(s, "live", 1), newBucket(s)
	e.backUpTo(b.storage(), `drillSchedule: "* * * * *"`)
	members := e.connect(1)
	writer := etcdwriter.Start(t.Context(), members)
	defer writer.Stop()
	drill := await(s, e.backup(), "has had a drill", func(b v1alpha1.EtcdBackup) bool { return b.Status.LastDrill != nil }).Status.LastDrill
	if !drill.Succeeded || drill.Hash == "" || drill.RPO == nil || drill.Duration == nil {
		t.Errorf("the drill should succeed with a hash, an RPO and a duration: %+v", drill)
	}
	e.awaitWrites(writer, 80)
	e.patch(e.backup(), `{"spec":{"suspend":true}}`)
	s.Kubectl("wait", "--for=delete", "pods", "-l", "app.kubernetes.io/name=etcd-agent", "--timeout=5m")

	before, pod := e.awaitHealthy(1).Identity.ClusterID, e.pod(0)
	refused := func(reason, storage string) {
		t.Helper()
		name := strings.ToLower(reason)
		e.startRestore(name, fmt.Sprintf("replaceClusterID: %q\n  backup: {storage: %s}", before, storage))
		t.Logf("%s: %s", reason, awaitStalled(s, "etcdrestore/"+name, reason))
		s.Kubectl("delete", "etcdrestore", name)
	}
	snapshot, deltas := b.objects(".snapshot"), b.objects(".delta")
	for _, c := range []struct {
		reason, object string
		edit           func([]byte) []byte
	}{
		{agentapi.ReasonTruncated, snapshot[len(snapshot)-1], func(data []byte) []byte { return data[:len(data)/2] }},
		{agentapi.ReasonCorrupt, deltas[len(deltas)-1], func(data []byte) []byte { data[len(data)-40] ^= 1; return data }},
		{agentapi.ReasonMissingDelta, deltas[len(deltas)-2], func([]byte) []byte { return nil }},
	} {
		undo := b.change(c.object, c.edit)
		refused(c.reason, b.storage())
		undo()
	}
	newKey(s, "other-key")
	refused(agentapi.ReasonWrongKey, strings.Replace(b.storage(), "backup-key", "other-key", 1))
	mustMissLastDelta(newStandalone(s, "other", 1), b)
	refused(agentapi.ReasonForeign, "{prefix: "+s.Namespace+"/other, "+b.storage()[1:])
	b.server.Stop()
	refused(agentapi.ReasonStorageUnreachable, b.storage())

	if now := e.pod(0); now.UID != pod.UID || now.Status.ContainerStatuses[0].RestartCount > 0 {
		t.Error("a refused restore restarted etcd")
	}
	e.mustHaveEveryWrite(writer, members)
}

// A live cluster goes back to a point in time: earlier writes are there, later ones are gone, and no revision repeats.
func TestRestoreToATime(t *testing.T) {
	t.Parallel()
	s := scenario.NewOwn(t)
	e := newStandalone(s, "past", 1)
	e.backUpTo(newVolume(s), "")
	members := e.connect(1)
	early := etcdwriter.Start(t.Context(), members)
	e.awaitWrites(early, 20)
	early.Stop()
	time.Sleep(4 * time.Second)
	point := time.Now().Add(-2 * time.Second)
	late := etcdwriter.Start(t.Context(), members)
	e.awaitWrites(late, 20)
	late.Stop()
	last := late.Acked()[len(late.Acked())-1].Revision
	metapilot(s, "etcd", "backup", e.name)

	metapilot(s, "etcd", "restore", e.name, "--time", point.UTC().Format(time.RFC3339), "--yes")
	e.awaitHealthy(1)
	e.mustHaveEveryWrite(early, members)
	if lost := e.lostWrites(late, members[0]); len(lost) != len(late.Acked()) {
		t.Errorf("%d of the %d later writes are gone, want all", len(lost), len(late.Acked()))
	}
	put, err := members[0].Put(t.Context(), "after", "restore")
	if err != nil || put.Header.Revision <= last {
		t.Fatalf("a write after the restore returned %v, %v; want a revision above %d", put, err, last)
	}
	e.awaitBackedUp(put.Header.Revision)
}

// mustMissLastDelta deletes the only delta of a running agent, which no other object of the backup mentions yet.
func mustMissLastDelta(e etcd, b bucket) {
	e.backUpTo(b.storage(), "")
	before := len(b.objects(".delta"))
	if _, err := e.connect(1)[0].Put(e.Context(), "last", "write"); err != nil {
		e.Fatal(err)
	}
	var deltas []string
	e.Eventually("the write is stored", time.Minute, func(context.Context) (bool, string) {
		deltas = b.objects(".delta")
		return len(deltas) > before, fmt.Sprint(deltas)
	})
	time.Sleep(time.Second) // The agent has to get the response to its upload.
	b.change(deltas[len(deltas)-1], func([]byte) []byte { return nil })
	e.startRestore("lost-end", "dryRun: true\n  backup: {name: other}")
	awaitStalled(e.Scenario, "etcdrestore/lost-end", agentapi.ReasonMissingDelta)
}

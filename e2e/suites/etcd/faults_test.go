package etcd

import (
	"context"
	"fmt"
	"math/rand/v2"
	"os"
	"slices"
	"strconv"
	"testing"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/e2e/scenario"
	"github.com/metapilot/metapilot/e2e/scenario/etcdwriter"
	"github.com/metapilot/metapilot/e2e/scenario/hosted"
	"github.com/metapilot/metapilot/e2e/scenario/s3server"
	"github.com/metapilot/metapilot/internal/testing/testseed"
)

// faultRun is a cluster of three members under a writer.
type faultRun struct {
	etcd
	random  *rand.Rand
	writer  *etcdwriter.Writer
	members []*clientv3.Client
	s3      *s3server.Proxy
}

// fault hits one member, or starts with it. The disks of a quorum always survive.
type fault struct {
	name   string
	inject func(r faultRun, member int)
}

var faults = []fault{
	{"member killed", func(r faultRun, member int) { r.killMembers(member) }},
	{"all members killed", func(r faultRun, _ int) { r.killMembers(0, 1, 2) }},
	{"volume deleted", func(r faultRun, member int) {
		r.replacing(member, func() { r.deleteVolumes(member) })
	}},
	{"volume wiped", func(r faultRun, member int) {
		r.replacing(member, func() { r.damageVolume(member, os.RemoveAll) })
	}},
	{"WAL damaged", func(r faultRun, member int) {
		r.replacing(member, func() { r.damageVolume(member, overwriteWAL) })
	}},
	{"member partitioned", func(r faultRun, member int) {
		defer r.partition(member)()
		r.awaitWrites(r.writer, 40)
	}},
	// Only two members have the latest writes. If one of them came back empty, it could elect the third.
	{"volume deleted during a partition", func(r faultRun, member int) {
		defer r.partition(member)()
		r.awaitWrites(r.writer, 20)
		r.deleteVolumes((member + 1) % 3)
		time.Sleep(10 * time.Second)
	}},
	{"disk full", func(r faultRun, member int) {
		defer r.fillDisk(member)()
		r.awaitWrites(r.writer, 100)
	}},
	{"operator killed during a replacement", func(r faultRun, member int) {
		r.replacing(member, func() {
			r.deleteVolumes(member)
			time.Sleep(time.Duration(r.random.IntN(15000)) * time.Millisecond)
			hosted.Kill(r.Scenario, hosted.MasterOperator)
		})
	}},
	{"agent killed during a snapshot", func(r faultRun, _ int) {
		r.requestSnapshot()
		time.Sleep(time.Duration(r.random.IntN(1000)) * time.Millisecond)
		r.killAgents()
	}},
}

// requiredFaults occur in every run, however short. They choose their members by role.
var requiredFaults = []fault{
	{"leader's data corrupted", func(r faultRun, _ int) { r.corruptLeader() }},
	{"follower's data corrupted", func(r faultRun, _ int) { r.corruptFollower() }},
	{"S3 throttled and flaky", func(r faultRun, _ int) { r.disturbS3() }},
}

// Every kind of fault comes equally often, in a seeded order and on seeded members. FAULTS sets their number; the
// required faults that are not among them follow.
func TestFaultsLoseNoAcknowledgedWrite(t *testing.T) {
	t.Parallel()
	s := scenario.NewOwn(t)
	r := faultRun{etcd: newStandalone(s, "faults", 3), random: rand.New(rand.NewPCG(testseed.Get(t), 0))}
	b, proxy := newBucket(s).behindProxy()
	r.s3 = proxy
	r.backUpTo(b.storage(), "")
	r.members = r.connect(3)
	r.writer = etcdwriter.Start(t.Context(), r.members)
	defer r.writer.Stop()

	for i, f := range r.schedule() {
		member, start := r.random.IntN(3), time.Now()
		t.Logf("fault %d: %s, member %d", i+1, f.name, member)
		r.awaitWrites(r.writer, 20)
		f.inject(r, member)
		r.awaitHealthy(3)
		r.mustHaveEveryWrite(r.writer, r.members)
		t.Logf("recovered after %s; %d writes acknowledged", time.Since(start).Round(time.Second), len(r.writer.Acked()))
	}
	r.loseEverythingAndRestore()
}

func (r faultRun) schedule() (all []fault) {
	count := 50
	if text := os.Getenv("FAULTS"); text != "" {
		var err error
		if count, err = strconv.Atoi(text); err != nil || count < 0 {
			r.Fatalf("FAULTS=%s is not a number of faults", text)
		}
	}
	kinds := slices.Concat(faults, requiredFaults)
	for len(all) < count {
		for _, i := range r.random.Perm(len(kinds)) {
			all = append(all, kinds[i])
		}
	}
	all = all[:count]
	for _, required := range requiredFaults {
		if !slices.ContainsFunc(all, func(f fault) bool { return f.name == required.name }) {
			all = append(all, required)
		}
	}
	return all
}

// disturbS3 makes the S3 server unreliable during a snapshot and some deltas. Afterwards the backup must catch up, and
// a dry run must replay it up to the latest write.
func (r faultRun) disturbS3() {
	heal := r.s3.Disturb(r.random.Uint64())
	defer heal()
	r.requestSnapshot()
	r.Eventually("the agent has met every disturbance three times", limit, func(context.Context) (bool, string) {
		rounds := r.s3.Rounds()
		return rounds >= 3, fmt.Sprint(rounds, " times")
	})
	heal()

	acked := r.writer.Acked()
	revision := acked[len(acked)-1].Revision
	r.awaitBackedUp(revision)
	name := fmt.Sprint("dry-run-", revision)
	r.startRestore(name, fmt.Sprintf("backup: {name: %s}\n  dryRun: true", r.name))
	if restored := r.awaitRestored(name); restored.Revision < revision {
		r.Fatalf("the backup restores revision %d, although the agent reported %d as stored", restored.Revision, revision)
	}
	r.Kubectl("delete", "etcdrestore", name)
}

// replacing waits until the member that lose destroys has a successor with another ID.
func (e etcd) replacing(member int, lose func()) {
	e.Helper()
	id := func(status v1alpha1.EtcdClusterStatus) string {
		i := slices.IndexFunc(status.Members, func(m v1alpha1.EtcdMember) bool { return m.Name == e.podName(member) })
		if i < 0 || !status.Members[i].Healthy {
			return ""
		}
		return status.Members[i].ID
	}
	before := id(await(e.Scenario, e.object(), "lists the member", func(c v1alpha1.EtcdCluster) bool { return id(c.Status) != "" }).Status)
	lose()
	await(e.Scenario, e.object(), "has replaced "+e.podName(member), func(c v1alpha1.EtcdCluster) bool {
		return id(c.Status) != "" && id(c.Status) != before
	})
}

// loseEverythingAndRestore checks that no write is missing which the backup had reported as stored.
func (r faultRun) loseEverythingAndRestore() {
	acked := r.writer.Acked()
	reported := r.awaitBackedUp(acked[len(acked)-1].Revision)
	r.deleteVolumes(0, 1, 2)
	lostAt := time.Now()
	r.writer.Stop()
	mustContain(r, "the remedy", awaitStalled(r.Scenario, r.object(), v1alpha1.DataLostReason), "EtcdRestore")

	r.startRestore("after-loss", fmt.Sprintf("backup: {name: %s}", r.name))
	await(r.Scenario, "etcdrestore/after-loss", "has stopped the cluster", func(o v1alpha1.EtcdRestore) bool {
		return o.Status.Phase != "" && o.Status.Phase != "Verifying"
	})
	hosted.Kill(r.Scenario, hosted.MasterOperator)
	r.killAgents()
	restored := r.awaitRestored("after-loss")
	r.awaitHealthy(3)

	lost := r.lostWrites(r.writer, r.members[2])
	for _, write := range lost {
		if write.Revision <= restored.Revision || write.Acked.Before(reported) || write.Acked.Before(restored.DataTime.Time) {
			r.Fatalf("write %+v is lost, although the backup reported %s, and revision %d of %s was restored",
				write, reported, restored.Revision, restored.DataTime)
		}
	}
	r.Logf("%d of %d writes are missing; the restored data is of %s, %s before the loss",
		len(lost), len(r.writer.Acked()), restored.DataTime, lostAt.Sub(restored.DataTime.Time).Round(time.Second))
	r.Eventually("the restored cluster accepts writes", limit, func(ctx context.Context) (bool, string) {
		_, err := r.members[0].Put(ctx, "after", "restore")
		return err == nil, fmt.Sprint(err)
	})
}

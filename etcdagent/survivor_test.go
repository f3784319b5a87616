package etcdagent_test

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"testing"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"
	"go.etcd.io/etcd/server/v3/storage/datadir"
	"go.etcd.io/etcd/server/v3/storage/wal"
	"go.etcd.io/etcd/server/v3/storage/wal/walpb"
	"go.etcd.io/raft/v3/raftpb"
	"go.uber.org/zap"
	"google.golang.org/protobuf/proto"

	"github.com/metapilot/metapilot/etcdagent/seed"
	"github.com/metapilot/metapilot/internal/contract/agentapi"
	"github.com/metapilot/metapilot/internal/testing/etcdtest"
	"github.com/metapilot/metapilot/internal/testing/testseed"
)

func TestSurvivorKeepsWhatOnlyItsWALHas(t *testing.T) {
	t.Parallel()
	etcdtest.EachVersion(t, survivorKeepsWhatOnlyItsWALHas)
}

func survivorKeepsWhatOnlyItsWALHas(t *testing.T, version string) {
	r := newRig(t, etcdtest.Options{Binary: etcdtest.Etcd(t, version), Members: 3, Flags: []string{"--backend-batch-interval=1h"}})
	revision := r.churn(rand.New(rand.NewPCG(testseed.Get(t), 0)), 20)
	survivor := r.etcd.Members[1]
	want := liveContent(t, r.etcd.Client(survivor.ClientURL), 0)
	dryRun := seed.Options{From: agentapi.FromSurvivor, DataDir: survivor.DataDir, DryRun: true}
	etcdtest.Eventually(t, func(ctx context.Context) error { // A compaction may still write to the database.
		result, err := seed.Run(ctx, dryRun, logger(t))
		if err == nil && result.Revision != revision {
			t.Fatalf("the dry run beside a running etcd: got %+v, want revision %d", result, revision)
		}
		return err
	})
	for _, m := range r.etcd.Members {
		m.Kill()
	}
	appendUncommittedPut(t, survivor.DataDir, "acknowledged", "by the leader")
	want["acknowledged"] = fmt.Sprintf(`"by the leader" created %d modified %[1]d version 1 lease 0`, revision+1)
	result := r.seedAndStart(survivor, seedOptions(survivor, agentapi.FromSurvivor, "quorum lost"), want)
	if result.Revision != revision+1 {
		t.Errorf("got %+v, want revision %d", result, revision+1)
	}

	// The new cluster must be able to grow.
	joining := r.etcd.NewMember("joining")
	_, err := r.MemberAddAsLearner(t.Context(), []string{joining.PeerURL})
	must(t, err)
	joining.Start("--initial-cluster-state=existing",
		"--initial-cluster="+survivor.Name+"="+survivor.PeerURL+",joining="+joining.PeerURL)
	learner := r.etcd.Client(joining.ClientURL)
	etcdtest.Eventually(t, func(ctx context.Context) error {
		response, err := learner.Get(ctx, "acknowledged", clientv3.WithSerializable())
		if err == nil && response.Count != 1 {
			err = errors.New("the learner lacks the key")
		}
		return err
	})
}

// appendUncommittedPut leaves the WAL as it is on a follower that has stored an entry but not heard of its commit.
func appendUncommittedPut(t *testing.T, dataDir, key, value string) {
	log, err := wal.Open(zap.NewNop(), datadir.ToWALDir(dataDir), &walpb.Snapshot{})
	must(t, err)
	defer log.Close()
	_, state, entries, err := log.ReadAll()
	must(t, err)
	request := &pb.InternalRaftRequest{Header: &pb.RequestHeader{ID: 1}, Put: &pb.PutRequest{Key: []byte(key), Value: []byte(value)}}
	data, err := proto.Marshal(request)
	must(t, err)
	must(t, log.Save(state, []*raftpb.Entry{{Term: state.Term, Index: new(entries[len(entries)-1].GetIndex() + 1), Data: data}}))
}

// replayRig has a killed member, a copy of its first database, and the content that it served last.
func replayRig(t *testing.T, version string, flags ...string) (r *rig, first []byte, content map[string]string) {
	r = newRig(t, etcdtest.Options{Binary: etcdtest.Etcd(t, version), Flags: flags})
	m, ctx := r.etcd.Members[0], t.Context()
	m.Stop()
	first, err := os.ReadFile(datadir.ToBackendFileName(m.DataDir))
	must(t, err)
	m.Start()
	m.WaitReady()
	r.Client = r.etcd.Client()

	_, err = r.Compact(ctx, r.churn(rand.New(rand.NewPCG(testseed.Get(t), 0)), 30))
	must(t, err)
	revoked, err := r.Grant(ctx, 1000)
	must(t, err)
	r.put("revoked", "value", clientv3.WithLease(revoked.ID))
	_, err = r.Revoke(ctx, revoked.ID)
	must(t, err)
	_, err = r.RoleAdd(ctx, "reader")
	must(t, err)
	_, err = pb.NewMaintenanceClient(r.ActiveConnection()).Alarm(ctx,
		&pb.AlarmRequest{Action: pb.AlarmRequest_ACTIVATE, MemberID: 1, Alarm: pb.AlarmType_NOSPACE})
	must(t, err)
	if _, err = r.Put(ctx, "rejected", "but in the WAL"); !errors.Is(err, rpctypes.ErrNoSpace) {
		t.Fatalf("a write during the alarm: %v", err)
	}
	content = liveContent(t, r.Client, 0)
	m.Kill()
	return r, first, content
}

func TestSurvivorReplaysEveryKindOfRequest(t *testing.T) {
	t.Parallel()
	etcdtest.EachVersion(t, func(t *testing.T, version string) {
		r, first, want := replayRig(t, version)
		m := r.etcd.Members[0]
		must(t, os.WriteFile(datadir.ToBackendFileName(m.DataDir), first, 0o600))
		r.seedAndStart(m, seedOptions(m, agentapi.FromSurvivor, "first"), want)
		_, err := r.RoleGet(t.Context(), "reader")
		must(t, err)

		r.put("after", "the recovery")
		want = liveContent(t, r.Client, 0)
		m.Kill()
		r.seedAndStart(m, seedOptions(m, agentapi.FromSurvivor, "second"), want)
	})
}

func TestSurvivorWhoseDatabaseIsOlderThanItsSnapshot(t *testing.T) {
	t.Parallel()
	etcdtest.EachVersion(t, func(t *testing.T, version string) {
		r, first, want := replayRig(t, version, "--snapshot-count=10")
		m := r.etcd.Members[0]
		path, o := datadir.ToBackendFileName(m.DataDir), seedOptions(m, agentapi.FromSurvivor, "id")
		must(t, os.Rename(path, path+".current"))
		must(t, os.WriteFile(path, first, 0o600))
		for _, o.DryRun = range []bool{true, false} {
			_, err := seed.Run(t.Context(), o, logger(t))
			wantReason(t, err, agentapi.ReasonNoSurvivorData)
		}

		// A follower keeps the leader's database under this name until it has installed it.
		snapshots, err := wal.ValidSnapshotEntries(zap.NewNop(), datadir.ToWALDir(m.DataDir))
		must(t, err)
		received := fmt.Sprintf("%016x.snap.db", snapshots[len(snapshots)-1].GetIndex())
		must(t, os.Rename(path+".current", filepath.Join(filepath.Dir(path), received)))
		r.seedAndStart(m, o, want)
	})
}

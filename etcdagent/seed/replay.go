package seed

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/client/pkg/v3/types"
	"go.etcd.io/etcd/server/v3/auth"
	"go.etcd.io/etcd/server/v3/etcdserver/api/membership"
	"go.etcd.io/etcd/server/v3/etcdserver/api/v3alarm"
	"go.etcd.io/etcd/server/v3/etcdserver/apply"
	"go.etcd.io/etcd/server/v3/lease"
	"go.etcd.io/etcd/server/v3/storage/backend"
	"go.etcd.io/etcd/server/v3/storage/datadir"
	"go.etcd.io/etcd/server/v3/storage/mvcc"
	"go.etcd.io/etcd/server/v3/storage/schema"
	"go.etcd.io/etcd/server/v3/storage/wal"
	"go.etcd.io/raft/v3/raftpb"
	"go.uber.org/zap"
	"go.uber.org/zap/zapcore"
	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/proto"
)

// raftLog is the part of a member's WAL after its last snapshot.
type raftLog struct {
	memberID      uint64
	snapshotIndex uint64
	entries       []*raftpb.Entry
	last          *raftpb.Entry
}

// readWAL takes no lock, and ignores a torn last record.
func readWAL(dataDir string) (raftLog, error) {
	dir := datadir.ToWALDir(dataDir)
	snapshots, err := wal.ValidSnapshotEntries(zap.NewNop(), dir)
	if err != nil || len(snapshots) == 0 {
		return raftLog{}, fmt.Errorf("its WAL is unreadable: %w", cmp.Or(err, wal.ErrSnapshotNotFound))
	}
	start := snapshots[len(snapshots)-1]
	file, err := wal.OpenForRead(zap.NewNop(), dir, start)
	if err != nil {
		return raftLog{}, err
	}
	defer file.Close()
	var member pb.Metadata
	metadata, _, entries, err := file.ReadAll()
	if err = errors.Join(err, proto.Unmarshal(metadata, &member)); err != nil {
		return raftLog{}, err
	}
	last := &raftpb.Entry{Term: start.Term, Index: start.Index}
	if len(entries) > 0 {
		last = entries[len(entries)-1]
	}
	return raftLog{memberID: member.GetNodeID(), snapshotIndex: start.GetIndex(), entries: entries, last: last}, nil
}

// removesMember reports whether the log takes its own member out of the cluster.
func (l raftLog) removesMember() bool {
	for _, entry := range l.entries {
		var change raftpb.ConfChange
		if entry.GetType() == raftpb.EntryConfChange && proto.Unmarshal(entry.Data, &change) == nil &&
			change.GetType() == raftpb.ConfChangeRemoveNode && change.GetNodeId() == l.memberID {
			return true
		}
	}
	return false
}

// replay applies the entries after the index applied to a database, including those not marked as committed. A follower
// learns only later that a write was acknowledged, so dropping them, as --force-new-cluster does, loses data.
//
// It runs etcd's state machine without its server, which would refuse the data of a later minor version.
func (l raftLog) replay(ctx context.Context, path string, applied uint64) (err error) {
	defer func() { // etcd panics on many kinds of damage, and on a request that it does not know.
		if cause := recover(); cause != nil {
			err = fmt.Errorf("replaying its WAL: %v", cause)
		}
	}()
	log := zap.NewNop().WithOptions(zap.WithFatalHook(zapcore.WriteThenPanic))
	db, cluster := backend.NewDefaultBackend(log, path), membership.NewCluster(log)
	leases := lease.NewLessor(log, db, cluster, lease.LessorConfig{MinLeaseTTL: 1})
	keys := mvcc.New(log, db, leases, mvcc.StoreConfig{})
	noTokens, tokenErr := auth.NewTokenProvider(log, "", nil, 0)
	alarms, alarmErr := v3alarm.NewAlarmStore(log, schema.NewAlarmBackend(log, db))
	if err = errors.Join(tokenErr, alarmErr); err == nil {
		const bcryptCost, noQuota = 10, -1
		users := auth.NewAuthStore(log, schema.NewAuthBackend(log, db), noTokens, bcryptCost)
		err = l.applyEntries(ctx, apply.NewUberApplier(apply.ApplierOptions{
			Logger: log, Backend: db, KV: keys, AlarmStore: alarms, AuthStore: users, Lessor: leases, Cluster: cluster,
			RaftStatus: noRaft{}, WarningApplyDuration: time.Minute, QuotaBackendBytesCfg: noQuota,
		}), applied)
	}
	// These are not deferred, because a panic leaves etcd's locks held.
	leases.Stop()
	return errors.Join(err, keys.Close(), db.Close())
}

// applyEntries applies the requests that change data. One that fails here has failed on every member.
func (l raftLog) applyEntries(ctx context.Context, applier apply.UberApplier, applied uint64) error {
	for _, entry := range l.entries {
		if entry.GetIndex() <= applied || entry.GetType() != raftpb.EntryNormal || len(entry.Data) == 0 || isV2(entry.Data) {
			continue
		}
		request := &pb.InternalRaftRequest{}
		if err := cmp.Or(ctx.Err(), proto.Unmarshal(entry.Data, request)); err != nil {
			return fmt.Errorf("replaying entry %d of its WAL: %w", entry.GetIndex(), err)
		}
		if changesData(request) {
			applier.Apply(&apply.InternalRaftRequestWrapper{InternalRaftRequest: request}, membership.ApplyBoth)
		}
	}
	return nil
}

// isV2 recognizes the v2 requests with which etcd 3.5 publishes members and versions. Their method follows their ID as
// field 2, which no v3 request has.
func isV2(request []byte) bool {
	_, _, idLength := protowire.ConsumeField(request)
	next, _, _ := protowire.ConsumeTag(request[max(idLength, 0):])
	return next == 2
}

// changesData is false for a request about the old cluster's members, versions or logins.
func changesData(r *pb.InternalRaftRequest) bool {
	return r.ClusterVersionSet == nil && r.ClusterMemberAttrSet == nil && r.DowngradeInfoSet == nil && r.Authenticate == nil
}

// noRaft is a stub for the raft status that etcd puts into response headers, which a replay discards.
type noRaft struct{}

func (noRaft) MemberID() types.ID     { return 0 }
func (noRaft) Leader() types.ID       { return 0 }
func (noRaft) CommittedIndex() uint64 { return 0 }
func (noRaft) AppliedIndex() uint64   { return 0 }
func (noRaft) Term() uint64           { return 0 }

package seed

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math"
	"os"
	"path/filepath"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/client/pkg/v3/types"
	"go.etcd.io/etcd/server/v3/config"
	"go.etcd.io/etcd/server/v3/etcdserver"
	"go.etcd.io/etcd/server/v3/features"
	"go.etcd.io/etcd/server/v3/storage/datadir"
	"go.etcd.io/etcd/server/v3/storage/wal"
	"go.etcd.io/etcd/server/v3/storage/wal/walpb"
	"go.etcd.io/raft/v3/raftpb"
	"go.uber.org/zap"
	"go.uber.org/zap/zapcore"

	"github.com/metapilot/metapilot/etcdagent/internal/database"
	"github.com/metapilot/metapilot/internal/contract/agentapi"
)

// describeSurvivor reads the end of the WAL. If etcd is running, it does not read the database.
func describeSurvivor(dataDir string) (Result, error) {
	path := datadir.ToBackendFileName(dataDir)
	if !exists(path) {
		return Result{}, noData(dataDir, errors.New("it has no database"))
	}
	log, err := readWAL(dataDir, wal.OpenForRead)
	if err != nil {
		return Result{}, noData(dataDir, err)
	}
	log.Close()
	result := Result{Done: true, SizeBytes: size(path), RaftTerm: log.last.Term, RaftIndex: log.last.Index}
	if isLocked(path) {
		return result, nil
	}
	if learner, _ := database.IsLearner(path, log.member.NodeID); learner { // If it is not listed, the WAL has it.
		return Result{}, noData(dataDir, errors.New("the member is a learner"))
	}
	if result.Revision, err = database.Revision(path); err != nil {
		return Result{}, noData(dataDir, err)
	}
	return result, nil
}

func noData(dataDir string, err error) error {
	return agentapi.Refuse(agentapi.ReasonNoSurvivorData,
		"cannot recover from %s: %v; choose another member or restore a backup", dataDir, err)
}

// raftLog is an open WAL that has been read to its end.
type raftLog struct {
	*wal.WAL
	member pb.Metadata
	state  raftpb.HardState
	last   raftpb.Entry
}

func readWAL(dataDir string, open func(*zap.Logger, string, walpb.Snapshot) (*wal.WAL, error)) (*raftLog, error) {
	dir := datadir.ToWALDir(dataDir)
	snapshots, err := wal.ValidSnapshotEntries(zap.NewNop(), dir)
	if err != nil || len(snapshots) == 0 {
		return nil, fmt.Errorf("its WAL is unreadable: %w", cmp.Or(err, wal.ErrSnapshotNotFound))
	}
	start := snapshots[len(snapshots)-1]
	file, err := open(zap.NewNop(), dir, start)
	if err != nil {
		return nil, err
	}
	metadata, state, entries, err := file.ReadAll()
	log := &raftLog{WAL: file, state: state, last: raftpb.Entry{Term: start.Term, Index: start.Index}}
	if err = errors.Join(err, log.member.Unmarshal(metadata)); err != nil {
		file.Close()
		return nil, err
	}
	if len(entries) > 0 {
		log.last = entries[len(entries)-1]
	}
	return log, nil
}

// recoverSurvivor applies the whole WAL to a copy of the database, and moves that to path.
func recoverSurvivor(ctx context.Context, v volume, path string) (Result, error) {
	result, err := describeSurvivor(v.data)
	if err != nil {
		return Result{}, err
	}
	need := size(v.data) + walBytes
	if err := v.removeOldIfShort(need); err != nil {
		return Result{}, err
	}
	if v.free() < need {
		return Result{}, v.noSpace(need, v.free())
	}
	work := filepath.Join(v.staging, "work")
	if err := os.CopyFS(datadir.ToMemberDir(work), os.DirFS(datadir.ToMemberDir(v.data))); err != nil {
		return Result{}, err
	}
	if err := replayWAL(ctx, work); err != nil {
		return Result{}, errors.Join(ctx.Err(), noData(v.data, err))
	}
	if err := errors.Join(os.Rename(datadir.ToBackendFileName(work), path), os.Chmod(path, 0o600), os.RemoveAll(work)); err != nil {
		return Result{}, err
	}
	// The replay has raised the versions to those of the embedded server, which an older etcd would refuse.
	if err := database.CopyVersions(path, datadir.ToBackendFileName(v.data)); err != nil {
		return Result{}, err
	}
	summary, err := database.Summarize(path, nil)
	result.Revision, result.Hash, result.Keys, result.SizeBytes = summary.Revision, summary.Hash, summary.Keys, summary.SizeBytes
	return result, err
}

// commitAll marks every entry as committed. A follower learns only later that an entry was committed and acknowledged,
// so etcd's --force-new-cluster, which drops the rest, can lose writes that the survivor has.
func commitAll(dataDir string) (lastIndex uint64, err error) {
	wal.Repair(zap.NewNop(), datadir.ToWALDir(dataDir)) // It cuts off a torn last record. Other damage fails below.
	log, err := readWAL(dataDir, wal.Open)
	if err != nil {
		return 0, err
	}
	log.state.Commit, log.state.Term = max(log.state.Commit, log.last.Index), max(log.state.Term, log.last.Term)
	return log.last.Index, errors.Join(log.Save(log.state, nil), log.Close())
}

// replayWAL runs etcd's own state machine as a single member without listeners.
func replayWAL(ctx context.Context, dataDir string) (err error) {
	defer func() { // etcd panics on many kinds of damage.
		if cause := recover(); cause != nil {
			err = fmt.Errorf("%v", cause)
		}
	}()
	lastIndex, err := commitAll(dataDir)
	if err != nil {
		return err
	}
	server, err := etcdserver.NewServer(replayConfig(dataDir))
	if err != nil {
		return err
	}
	server.Start()
	defer server.HardStop()
	for server.AppliedIndex() <= lastIndex {
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-server.StopNotify():
			return errors.New("etcd stopped during the replay, as it does on a member that was removed")
		case <-time.After(10 * time.Millisecond):
		}
	}
	return nil
}

func replayConfig(dataDir string) config.ServerConfig {
	log := zap.NewNop().WithOptions(zap.WithFatalHook(zapcore.WriteThenPanic))
	unused := types.MustNewURLs([]string{"http://localhost:0"})
	return config.ServerConfig{
		Name: "survivor", DataDir: dataDir, ForceNewCluster: true, ClientURLs: unused, PeerURLs: unused, Logger: log,
		TickMs: 10, ElectionTicks: 10, InitialElectionTickAdvance: true, PreVote: true,
		SnapshotCount: math.MaxInt32, SnapshotCatchUpEntries: etcdserver.DefaultSnapshotCatchUpEntries,
		QuotaBackendBytes: -1, MaxRequestBytes: 10 << 20, MaxTxnOps: math.MaxInt32, MaxLearners: math.MaxInt32,
		AuthToken: "simple", BcryptCost: 10, TokenTTL: 300, WarningApplyDuration: time.Minute,
		V2Deprecation: config.V2DeprDefault, ServerFeatureGate: features.NewDefaultServerFeatureGate("survivor", log),
	}
}

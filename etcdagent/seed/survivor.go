package seed

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"

	"go.etcd.io/etcd/server/v3/storage/datadir"

	"github.com/metapilot/metapilot/etcdagent/internal/blob"
	"github.com/metapilot/metapilot/etcdagent/internal/database"
	"github.com/metapilot/metapilot/etcdagent/internal/writeback"
	"github.com/metapilot/metapilot/internal/contract/agentapi"
)

// dryRunSurvivor recovers the data of a member that survived a loss of quorum into a scratch directory. It does not
// write to the volume, so etcd may be running.
func dryRunSurvivor(ctx context.Context, v volume, scratchDir string) (Result, error) {
	if err := v.checkSpaceForCopy(); err != nil {
		return Result{}, err
	}
	dir, err := os.MkdirTemp(scratchDir, "survivor")
	if err != nil {
		return Result{}, err
	}
	defer writeback.RemoveAll(dir)
	result, err := rebuildDatabase(ctx, v.data, filepath.Join(dir, "db"))
	return result, blob.ClassifyNoSpace(err)
}

func recoverSurvivor(ctx context.Context, v volume, path string) (Result, error) {
	if err := v.checkSpaceForCopy(); err != nil {
		return Result{}, err
	}
	if err := v.removeOldIfShort(v.copyBytes()); err != nil {
		return Result{}, err
	}
	return rebuildDatabase(ctx, v.data, path)
}

// rebuildDatabase writes a member's database to path, with its whole WAL applied.
func rebuildDatabase(ctx context.Context, dataDir, path string) (Result, error) {
	log, err := readWAL(dataDir)
	if err != nil {
		return Result{}, noData(dataDir, err)
	}
	if log.removesMember() {
		return Result{}, noData(dataDir, errors.New("the member was removed from its cluster"))
	}
	applied, err := copyDatabase(dataDir, log.snapshotIndex, path)
	if err != nil {
		return Result{}, err
	}
	if learner, _ := database.IsLearner(path, log.memberID); learner { // An unlisted member was added in the WAL.
		return Result{}, noData(dataDir, errors.New("the member is a learner"))
	}
	if err := log.replay(ctx, path, applied); ctx.Err() != nil {
		return Result{}, ctx.Err()
	} else if err != nil {
		return Result{}, noData(dataDir, err)
	}
	summary, err := database.Summarize(path, nil)
	return Result{
		Done: true, RaftTerm: log.last.GetTerm(), RaftIndex: log.last.GetIndex(),
		Revision: summary.Revision, Hash: summary.Hash, Keys: summary.Keys, SizeBytes: summary.SizeBytes,
		KMSPlugins: summary.KMSPlugins, HasCompactionKey: summary.HasCompactionKey,
	}, err
}

// copyDatabase copies the database that the WAL continues, and returns the index of its last entry. If the member
// stopped while it was installing a snapshot from the leader, it copies that snapshot.
func copyDatabase(dataDir string, snapshotIndex uint64, path string) (applied uint64, err error) {
	received := filepath.Join(datadir.ToSnapDir(dataDir), fmt.Sprintf("%016x.snap.db", snapshotIndex))
	for _, source := range []string{datadir.ToBackendFileName(dataDir), received} {
		if !exists(source) {
			continue
		}
		if err := copyUnchanged(source, path); err != nil {
			return 0, err
		}
		if applied, err = database.AppliedIndex(path); err != nil {
			return 0, noData(dataDir, err)
		}
		if applied >= snapshotIndex {
			return applied, nil
		}
	}
	return 0, noData(dataDir, errors.New("its database is missing, or older than the start of its WAL"))
}

// copyUnchanged copies a file, and fails if the file changes meanwhile. Without quorum, etcd does not write to it.
func copyUnchanged(source, target string) error {
	from, err := os.Open(source)
	if err != nil {
		return err
	}
	defer from.Close()
	to, err := os.OpenFile(target, os.O_WRONLY|os.O_CREATE|os.O_TRUNC, 0o600)
	if err != nil {
		return err
	}
	before, beforeErr := from.Stat()
	_, err = io.Copy(writeback.NewWriter(to), from)
	after, afterErr := from.Stat()
	if err := errors.Join(beforeErr, err, afterErr, to.Close()); err != nil {
		return err
	}
	if !before.ModTime().Equal(after.ModTime()) {
		return fmt.Errorf("etcd wrote to %s while it was copied, so the member still has quorum and clients", source)
	}
	return nil
}

func noData(dataDir string, err error) error {
	return agentapi.Refuse(agentapi.ReasonNoSurvivorData,
		"cannot recover from %s: %v; choose another member or restore a backup", dataDir, err)
}

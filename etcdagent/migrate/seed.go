package migrate

import (
	"context"
	"errors"
	"io"
	"os"
	"path/filepath"
	"sync/atomic"

	"github.com/metapilot/metapilot/etcdagent/internal/blob"
	"github.com/metapilot/metapilot/etcdagent/internal/database"
	"github.com/metapilot/metapilot/etcdagent/internal/writeback"
	"github.com/metapilot/metapilot/internal/contract/agentapi"
)

// A seed is a database file, built from the source, from which the target cluster starts. If it cannot keep the
// source's revisions (state.Exact), revisionBump raises its revision above the source's. The bump is small, because a
// rollback has to raise the source by the same amount with one write per revision.
const revisionBump = 10_000

// The file names are fixed, so that a restarted container reuses the space.
func (a *agent) snapshotPath() string { return filepath.Join(a.ScratchDir, "snapshot.db") }
func (a *agent) seedPath() string     { return filepath.Join(a.ScratchDir, "seed.db") }

func (a *agent) currentSeed() agentapi.Result {
	a.mu.Lock()
	defer a.mu.Unlock()
	return a.seed
}

func (a *agent) dropSeed() {
	a.mu.Lock()
	a.seed = agentapi.Result{}
	a.mu.Unlock()
	if a.Seed {
		_, _ = writeback.RemoveAll(a.seedPath()), writeback.RemoveAll(a.snapshotPath()) // Leftovers only take space.
	}
}

// offerSeed builds the seed database unless it exists, and waits for the operator to install it in the target.
// unreachable is the error from connecting to the target, which is expected while the target is being seeded.
func (a *agent) offerSeed(ctx context.Context, unreachable error) error {
	if !a.currentSeed().Done {
		a.setPhase(agentapi.MigrateSnapshotting)
		a.dropSeed()
		result, err := a.buildSeed(ctx)
		if err != nil {
			return blob.ClassifyNoSpace(err)
		}
		a.mu.Lock()
		a.seed = result
		a.mu.Unlock()
	}
	a.setPhase(agentapi.MigrateAwaitingSeed)
	a.update(func(s *agentapi.MigrateStatus) { s.Refusal = agentapi.AsRefusal(unreachable) })
	return errAwaitingSeed
}

func (a *agent) buildSeed(ctx context.Context) (agentapi.Result, error) {
	defer writeback.RemoveAll(a.snapshotPath())
	s := state{Prefix: a.Prefix, Exact: a.Prefix == "" && !a.FromV2}
	e := database.Extraction{Keep: scope(a.Prefix).Contains, Key: stateKey(a.ID)}
	if a.FromV2 {
		store, err := connectV2(ctx, a.Source)
		if err != nil {
			return agentapi.Result{}, err
		}
		s.Source, e.Revision = store.id, store.firstIndex
	} else {
		var err error
		if s.Source, e.Revision, err = a.takeSnapshot(ctx); err != nil {
			return agentapi.Result{}, err
		}
		e.Snapshot = a.snapshotPath()
	}
	e.Value = s.encode()
	if !s.Exact {
		e.Revision += revisionBump
	}
	if err := a.writeSeed(ctx, e, s.Exact); err != nil {
		return agentapi.Result{}, err
	}
	info, err := os.Stat(a.seedPath())
	if err != nil {
		return agentapi.Result{}, err
	}
	return agentapi.Result{Done: true, Revision: e.Revision, KeepRevision: true, SizeBytes: info.Size()}, nil
}

// writeSeed keeps the history only in an exact copy. In another, no client can read it, and preflight has not counted it.
func (a *agent) writeSeed(ctx context.Context, e database.Extraction, exact bool) error {
	if err := database.Extract(ctx, a.seedPath(), e); err != nil || exact {
		return err
	}
	if err := writeback.RemoveAll(a.snapshotPath()); err != nil { // The compaction needs its space.
		return err
	}
	summary, err := database.Summarize(a.seedPath(), nil)
	if err == nil {
		_, err = database.Compact(ctx, a.seedPath(), summary)
	}
	return err
}

func (a *agent) takeSnapshot(ctx context.Context) (clusterID string, revision int64, err error) {
	c, err := connect(ctx, "source", a.Source)
	if err != nil {
		return "", 0, err
	}
	defer c.Close()
	file, err := os.OpenFile(a.snapshotPath(), os.O_WRONLY|os.O_CREATE|os.O_TRUNC, 0o600)
	if err != nil {
		return "", 0, err
	}
	_, err = c.Snapshot(ctx, io.MultiWriter(writeback.NewWriter(file), byteCounter{&a.processed}))
	if err = errors.Join(err, file.Close()); err != nil {
		return "", 0, err
	}
	revision, err = database.Revision(a.snapshotPath())
	return c.Initial.ClusterID, revision, err
}

type byteCounter struct{ total *atomic.Int64 }

func (c byteCounter) Write(p []byte) (int, error) {
	c.total.Add(int64(len(p)))
	return len(p), nil
}

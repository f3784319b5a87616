package backup

import (
	"cmp"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"time"

	"github.com/metapilot/metapilot/etcdagent/internal/database"
	"github.com/metapilot/metapilot/etcdagent/internal/format"
	"github.com/metapilot/metapilot/etcdagent/restore"
	"github.com/metapilot/metapilot/internal/contract/agentapi"
)

// catchUpTimeout is how long the deltas get to reach a snapshot, besides their interval.
const catchUpTimeout = time.Minute

// compareOrDefer returns the snapshot's hash if the comparison is left to a drill: the agent cannot read the chain, or
// someone is waiting for a snapshot that was only requested.
func (s *session) compareOrDefer(ctx context.Context, latest format.Manifest, snapshot database.Summary) (string, error) {
	if s.store.Keys.WriteOnly() || !s.chainIsOver(latest) {
		return snapshot.Hash, nil
	}
	return "", s.compareWithChain(ctx, snapshot)
}

// compareWithChain refuses a snapshot that differs from the last one with all changes since. The stored objects have
// checksums and etcd's file has none, so it is the member that is damaged, and the chain goes on instead.
func (s *session) compareWithChain(ctx context.Context, snapshot database.Summary) error {
	replayed, err := s.replayChain(ctx, snapshot.Revision)
	switch {
	case ctx.Err() != nil:
		return ctx.Err()
	case err != nil: // The new snapshot is then needed all the more.
		s.metrics.failures.WithLabelValues("ComparisonFailed").Inc()
		s.log.Warn("cannot compare the snapshot with the previous chain", "error", err)
	case replayed.Hash != snapshot.Hash:
		return agentapi.Refuse(agentapi.ReasonHashMismatch, "at revision %d the data of %s differs from the last snapshot with "+
			"all changes since, so the member is probably damaged; changes are still stored, but no snapshot is. Restore the "+
			"cluster, or choose another prefix to back up its present data", snapshot.Revision, s.member.Endpoint())
	}
	return nil
}

func (s *session) replayChain(ctx context.Context, revision int64) (restore.Result, error) {
	if err := s.awaitRevision(ctx, revision); err != nil {
		return restore.Result{}, err
	}
	chain, err := restore.Open(s.options.Storage)
	if err != nil {
		return restore.Result{}, err
	}
	// The name is fixed, so that what a killed agent has left is removed.
	owner := sha256.Sum256([]byte(s.options.Owner))
	dir := filepath.Join(cmp.Or(s.options.ScratchDir, os.TempDir()), fmt.Sprintf("etcd-compare-%x", owner[:8]))
	defer os.RemoveAll(dir)
	if err := errors.Join(os.RemoveAll(dir), os.Mkdir(dir, 0o700)); err != nil {
		return restore.Result{}, err
	}
	return chain.Restore(ctx, restore.Request{Revision: revision, Owner: s.options.Owner}, filepath.Join(dir, "db"))
}

func (s *session) awaitRevision(ctx context.Context, revision int64) error {
	ctx, cancel := context.WithTimeout(ctx, catchUpTimeout+2*s.options.DeltaInterval)
	defer cancel()
	for head, _ := s.state(); head.Revision < revision; head, _ = s.state() {
		if err := sleep(ctx, maintenanceInterval); err != nil {
			return fmt.Errorf("the deltas have not reached revision %d: %w", revision, err)
		}
	}
	return nil
}

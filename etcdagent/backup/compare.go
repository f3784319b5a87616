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
	"github.com/metapilot/metapilot/etcdagent/internal/replica"
	"github.com/metapilot/metapilot/etcdagent/internal/writeback"
	"github.com/metapilot/metapilot/etcdagent/restore"
	"github.com/metapilot/metapilot/internal/contract/agentapi"
)

// catchUpTimeout is how long the deltas may take to reach a snapshot's revision, in addition to two delta intervals.
const catchUpTimeout = time.Minute

// verifySnapshot hashes a new snapshot and writes the digests of its keys to keys. It returns an error if the snapshot
// differs from the latest one plus all changes since. The member is then considered damaged, because the stored objects
// have checksums and etcd's database file has none.
func (s *session) verifySnapshot(ctx context.Context, file *os.File, m *format.Manifest, latest format.Manifest, keys *digestFile) error {
	summary, checkpoint, err := database.Fingerprint(pathOf(file), func(revision int64, key, encoded []byte) {
		keys.add(digestOf(revision, key, encoded))
	})
	m.Checkpoint = checkpoint
	if err != nil || m.Timeline == m.ID { // A snapshot that starts a timeline has no deltas that lead to it.
		return err
	}
	equal, err := s.compare(ctx, latest, summary, keys.sum)
	switch {
	case ctx.Err() != nil:
		return ctx.Err()
	case err != nil: // The old chain may be unusable, so the new snapshot must not be rejected.
		m.UncomparedHash = summary.Hash
		s.log.Warn("leaving the comparison of the snapshot with the previous chain to the next drill", "cause", err)
	case !equal:
		return agentapi.Refuse(agentapi.ReasonHashMismatch, "at revision %d the data of %s differs from the last snapshot with "+
			"all changes since, so the member is probably damaged; changes are still stored, but no snapshot is. Restore the "+
			"cluster, or choose another prefix to back up its present data", summary.Revision, s.member.Endpoint())
	}
	return nil
}

// compare reports whether a new snapshot equals the latest chain (a snapshot and its deltas) at the same revision. It
// prefers to replay the chain, which also proves that it can be restored. It uses the faster digestLog, a local file of
// hashes, if the agent cannot decrypt the chain, or if the snapshot was requested and someone is waiting for it.
func (s *session) compare(ctx context.Context, latest format.Manifest, snapshot database.Summary, sum uint64) (bool, error) {
	inDigestLog, _ := s.digestLog.covers(latest.ID)
	if !s.store.Keys.WriteOnly() && (s.needsNewChain(latest) || !inDigestLog) {
		replayed, err := s.replayChain(ctx, snapshot.Revision)
		if err == nil {
			return replayed.Hash == snapshot.Hash, nil
		}
		s.metrics.failures.WithLabelValues("ComparisonFailed").Inc()
		if !inDigestLog {
			return false, err
		}
	}
	err := s.await(ctx, snapshot.Revision, func() bool {
		covered, last := s.digestLog.covers(latest.ID)
		return !covered || last >= snapshot.Revision
	})
	if err != nil {
		return false, err
	}
	expected, err := s.digestLog.checksum(latest.ID, snapshot.Revision)
	return expected == sum, err
}

func (s *session) replayChain(ctx context.Context, revision int64) (restore.Result, error) {
	stored := func() bool {
		head, _ := s.headAndManifest()
		return head.Revision >= revision
	}
	if err := s.await(ctx, revision, stored); err != nil {
		return restore.Result{}, err
	}
	chain, err := restore.Open(s.options.Storage)
	if err != nil {
		return restore.Result{}, err
	}
	// The directory's name is fixed, so that the leftovers of a killed agent are removed.
	owner := sha256.Sum256([]byte(s.options.Owner))
	dir := filepath.Join(cmp.Or(s.options.ScratchDir, os.TempDir()), fmt.Sprintf("etcd-compare-%x", owner[:8]))
	defer writeback.RemoveAll(dir)
	if err := errors.Join(writeback.RemoveAll(dir), os.Mkdir(dir, 0o700)); err != nil {
		return restore.Result{}, err
	}
	request := restore.Request{Revision: revision, Owner: s.options.Owner, KeepHistory: true}
	return chain.Restore(ctx, request, filepath.Join(dir, "db"))
}

func (s *session) await(ctx context.Context, revision int64, reached func() bool) error {
	ctx, cancel := context.WithTimeout(ctx, catchUpTimeout+2*s.options.DeltaInterval)
	defer cancel()
	for !reached() {
		if err := replica.Sleep(ctx, maintenanceInterval); err != nil {
			return fmt.Errorf("the deltas have not reached revision %d: %w", revision, err)
		}
	}
	return nil
}

package backup

import (
	"context"
	"encoding/hex"
	"errors"
	"fmt"
	"hash"
	"strings"
	"time"

	"github.com/metapilot/metapilot/etcdagent/internal/replica"
	"github.com/metapilot/metapilot/etcdagent/internal/store"
	"github.com/metapilot/metapilot/internal/contract/agentapi"
)

// historyRelation is the result of comparing etcd's revision history with the one in the backup.
type historyRelation int

const (
	// historyMatches means that etcd has the backup's last revision, with the same content.
	historyMatches historyRelation = iota
	// historyContinues means that etcd has all changes after that revision, but the content cannot be compared.
	historyContinues
	// historyUnknown means that deltas cannot continue the backup, so it needs a new snapshot.
	historyUnknown
	// historyDiffers means that etcd's data contradicts the backup.
	historyDiffers
)

const (
	overlapTimeout = time.Minute
	// maxBacklog is the number of revisions that the backup may lag before it takes a snapshot instead of catching up.
	// etcd decodes the whole backlog for every thousand revisions that it sends, and blocks writes meanwhile.
	maxBacklog = 20_000
)

// admit checks that etcd is the cluster that the backup came from, and makes this agent the store's writer. It reports
// whether deltas can continue the current timeline; if not, a new snapshot is needed.
func (s *session) admit(ctx context.Context, catalog *store.Catalog, mark replica.Mark) (bool, error) {
	if problem := s.checkIdentity(catalog, mark); problem != "" {
		return false, mismatch(problem)
	}
	if s.head.Timeline == "" || s.head.ClusterID != mark.ClusterID {
		return false, s.claim(ctx, s.head.Diverged)
	}
	relation, err := s.compareHistory(ctx, catalog, mark)
	if err != nil {
		return false, err
	}
	// A member that restarts without data keeps its cluster ID. The divergence is recorded in the head, because it can
	// no longer be detected once the new history is longer than the backup's and has been compacted.
	diverged := relation == historyDiffers || s.head.Diverged && relation != historyMatches
	if !diverged || !s.head.Diverged {
		if err := s.claim(ctx, diverged); err != nil {
			return false, err
		}
	}
	if diverged {
		return false, mismatch(fmt.Sprintf("etcd is at revision %d, and its history is not the one that was backed up "+
			"to revision %d", mark.Revision, s.head.Revision))
	}
	return relation != historyUnknown && mark.Revision-s.head.Revision <= maxBacklog, nil
}

func mismatch(problem string) error {
	return agentapi.Refuse(agentapi.ReasonClusterMismatch,
		"%s; restore the cluster, or choose another prefix to back up its present data", problem)
}

// checkIdentity describes why etcd's cluster ID or revision is not acceptable for this backup, or returns "".
func (s *session) checkIdentity(catalog *store.Catalog, mark replica.Mark) string {
	want := s.options.ClusterID
	switch {
	case want != "" && mark.ClusterID != want:
		return fmt.Sprintf("etcd has the cluster ID %s instead of %s", mark.ClusterID, want)
	case mark.Revision < s.options.MinRevision:
		return fmt.Sprintf("etcd is at revision %d, but had reached %d", mark.Revision, s.options.MinRevision)
	case s.head.Timeline == "" || mark.ClusterID == s.head.ClusterID:
		return ""
	// A new cluster ID is valid only after a restore, which always raises the revision. A match with the expected ID
	// proves nothing: a meta cluster that was rebuilt elsewhere still expects its old ID, even after retention has
	// removed the snapshots that the loop below needs.
	case mark.Revision <= s.head.Revision:
		return fmt.Sprintf("etcd has the cluster ID %s and revision %d, but the backup has %s and %d",
			mark.ClusterID, mark.Revision, s.head.ClusterID, s.head.Revision)
	}
	for _, snapshot := range catalog.Snapshots {
		if snapshot.ClusterID == mark.ClusterID && snapshot.ID < s.head.Snapshot {
			return fmt.Sprintf("etcd has the cluster ID %s, which %s has replaced", mark.ClusterID, s.head.ClusterID)
		}
	}
	return ""
}

func (s *session) compareHistory(ctx context.Context, catalog *store.Catalog, mark replica.Mark) (historyRelation, error) {
	if mark.Revision < catalog.End(s.head.Timeline).Revision {
		return historyDiffers, nil
	}
	latest, found := catalog.Find(s.head.Snapshot)
	compacted, err := s.member.Compacted(ctx, s.head.Revision)
	if err != nil || compacted || !found || latest.KeyID != s.store.Keys.ID() {
		return historyUnknown, err
	}
	if digest := s.store.Keys.DigestFor(s.head.Digest); s.head.Digest != "" && digest != nil {
		return s.compareDigest(ctx, digest)
	}
	return s.compareHash(ctx)
}

// compareDigest reads the events of the backup's last revision from etcd again, and compares their digest.
func (s *session) compareDigest(ctx context.Context, digest hash.Hash) (historyRelation, error) {
	watchCtx, cancel := context.WithTimeout(ctx, overlapTimeout)
	defer cancel()
	errComplete := errors.New("complete")
	// A compaction at exactly this revision removes some of its events, or all of them.
	if compacted, err := s.member.Compacted(ctx, s.head.Revision-1); err != nil || compacted {
		return historyContinues, err
	}
	err := s.member.Watch(watchCtx, replica.Watch{After: s.head.Revision - 1}, func(r replica.Revision) error {
		for _, event := range r.Events {
			record, err := eventRecord(event)
			if err = errors.Join(err, record.Encode(digest)); err != nil {
				return err
			}
		}
		if r.Partial {
			return nil
		}
		return errComplete
	})
	if errors.Is(err, errComplete) && strings.HasPrefix(hex.EncodeToString(digest.Sum(nil)), s.head.Digest) {
		return historyMatches, nil
	}
	if compacted, readErr := s.member.Compacted(ctx, s.head.Revision-1); compacted || readErr != nil {
		return historyUnknown, errRestart
	}
	if !errors.Is(err, errComplete) && !errors.Is(err, replica.ErrCompacted) { // Here, ErrCompacted means etcd never had it.
		return historyUnknown, err
	}
	return historyDiffers, nil
}

// compareHash compares etcd's HashKV with the head's checkpoint. It is used if the head has no usable digest.
func (s *session) compareHash(ctx context.Context) (historyRelation, error) {
	recorded := s.head.Checkpoint
	if recorded.Revision != s.head.Revision {
		return historyContinues, nil
	}
	live, err := s.member.Hash(ctx, recorded.Revision)
	switch {
	case errors.Is(err, replica.ErrCompacted):
		return historyContinues, nil
	case err != nil || live.CompactRevision != recorded.CompactRevision:
		return historyContinues, err
	case live != recorded:
		return historyDiffers, nil
	}
	return historyMatches, nil
}

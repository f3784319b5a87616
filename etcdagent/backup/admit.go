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

// history is how etcd's history relates to the backup's.
type history int

const (
	// historyMatches: etcd has the backup's last revision, with the same content.
	historyMatches history = iota
	// historyContinues: etcd has everything after that revision, but its content cannot be compared.
	historyContinues
	// historyUnknown: the backup cannot be continued, and needs a new snapshot.
	historyUnknown
	historyDiffers
)

const (
	overlapTimeout = time.Minute
	// maxBacklog is the number of revisions beyond which a snapshot replaces catching up. etcd decodes the whole backlog
	// for every thousand revisions that it sends, and blocks writes meanwhile.
	maxBacklog = 20_000
)

// admit refuses a cluster that contradicts the backup, and otherwise claims the store. It reports whether the
// timeline can be continued.
func (s *session) admit(ctx context.Context, catalog *store.Catalog, mark replica.Mark) (bool, error) {
	if problem := s.checkIdentity(catalog, mark); problem != "" {
		return false, mismatch(problem)
	}
	if s.head.Timeline == "" || s.head.ClusterID != mark.ClusterID {
		return false, s.claim(ctx, s.head.Diverged)
	}
	found, err := s.compareHistory(ctx, catalog, mark)
	if err != nil {
		return false, err
	}
	// A member that starts empty has the same cluster ID. The head remembers that, because the evidence is gone once
	// the new history is longer than the backup's and has been compacted.
	diverged := found == historyDiffers || s.head.Diverged && found != historyMatches
	if !diverged || !s.head.Diverged {
		if err := s.claim(ctx, diverged); err != nil {
			return false, err
		}
	}
	if diverged {
		return false, mismatch(fmt.Sprintf("etcd is at revision %d, and its history is not the one that was backed up "+
			"to revision %d", mark.Revision, s.head.Revision))
	}
	return found != historyUnknown && mark.Revision-s.head.Revision <= maxBacklog, nil
}

func mismatch(problem string) error {
	return agentapi.Refuse(agentapi.ReasonClusterMismatch,
		"%s; restore the cluster, or choose another prefix to back up its present data", problem)
}

func (s *session) checkIdentity(catalog *store.Catalog, mark replica.Mark) string {
	want := s.options.ClusterID
	switch {
	case want != "" && mark.ClusterID != want:
		return fmt.Sprintf("etcd has the cluster ID %s instead of %s", mark.ClusterID, want)
	case mark.Revision < s.options.MinRevision:
		return fmt.Sprintf("etcd is at revision %d, but had reached %d", mark.Revision, s.options.MinRevision)
	case s.head.Timeline == "" || mark.ClusterID == s.head.ClusterID:
		return ""
	// Every restore raises the revision. The expected ID proves nothing here, because a meta cluster that was rebuilt
	// elsewhere still expects its old one, also after retention has removed the snapshots that the loop below needs.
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

func (s *session) compareHistory(ctx context.Context, catalog *store.Catalog, mark replica.Mark) (history, error) {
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

// compareDigest reads the backup's last revision from etcd again.
func (s *session) compareDigest(ctx context.Context, digest hash.Hash) (history, error) {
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
	if !errors.Is(err, errComplete) && !errors.Is(err, replica.ErrCompacted) { // The latter: etcd never had the revision.
		return historyUnknown, err
	}
	return historyDiffers, nil
}

// compareHash is for a backup that ends with a snapshot.
func (s *session) compareHash(ctx context.Context) (history, error) {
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

package backup

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"time"

	"github.com/metapilot/metapilot/etcdagent/internal/blob"
	"github.com/metapilot/metapilot/etcdagent/internal/database"
	"github.com/metapilot/metapilot/etcdagent/internal/format"
	"github.com/metapilot/metapilot/etcdagent/internal/replica"
	"github.com/metapilot/metapilot/etcdagent/internal/store"
	"github.com/metapilot/metapilot/etcdagent/internal/writeback"
	"github.com/metapilot/metapilot/internal/contract/agentapi"
)

// snapshotWithBackoff takes a snapshot, after a delay if the previous attempt failed. If startTimeline is not nil, the
// snapshot starts a new timeline: a run of revisions without a gap. The function is called before the upload, so that
// the watch starts before etcd can compact the changes that follow the snapshot.
func (s *session) snapshotWithBackoff(ctx context.Context, startTimeline func(format.Position)) error {
	if err := replica.Sleep(ctx, min(time.Until(s.snapshotAfter), s.snapshotDelay)); err != nil {
		return err
	}
	s.snapshotting.Store(true)
	err := blob.ClassifyNoSpace(s.snapshot(ctx, startTimeline))
	s.snapshotting.Store(false)
	if err != nil {
		s.snapshotDelay = min(max(2*s.snapshotDelay, time.Second), maxSnapshotDelay)
		s.snapshotAfter = time.Now().Add(s.snapshotDelay)
		if agentapi.AsRefusal(err).Reason == agentapi.ReasonHashMismatch {
			s.snapshotAfter = time.Now().Add(mismatchDelay)
		}
		if ctx.Err() == nil && !errors.Is(err, errRestart) {
			s.locked(func() { s.snapshotRefusal = agentapi.AsRefusal(err) })
		}
		return err
	}
	s.snapshotDelay, s.snapshotAfter, s.hashedAt = 0, time.Time{}, time.Now()
	s.chainBytes.Store(0)
	s.locked(func() { s.snapshotRefusal = nil })
	s.reportProgress()
	return s.prune(ctx)
}

func (s *session) snapshot(ctx context.Context, startTimeline func(format.Position)) error {
	request := s.pendingRequest()
	file, err := s.scratchFile()
	if err != nil {
		return err
	}
	defer writeback.Release(file)
	manifest, err := s.receiveSnapshot(ctx, file)
	if err != nil {
		return err
	}
	head, latest := s.headAndManifest()
	manifest.Timeline = head.Timeline
	if startTimeline != nil {
		manifest.Timeline, manifest.Previous = manifest.ID, head.Position
		startTimeline(manifest.Position)
	}
	keys, err := s.newDigestFile()
	if err != nil {
		return err
	}
	defer keys.close()
	if err := s.verifySnapshot(ctx, file, &manifest, latest, keys); err != nil {
		return err
	}
	if err := s.upload(ctx, file, &manifest); err != nil {
		return err
	}
	writeback.Release(file) // The agent may be stopped as soon as it reports the snapshot.
	s.log.Info("stored a snapshot", "id", manifest.ID, "revision", manifest.Revision, "bytes", manifest.SizeBytes)
	s.digestLog.rebase(manifest, keys)
	s.locked(func() { s.status.History = withSnapshot(*s.status.History, manifest) })
	return s.commitSnapshot(ctx, manifest, request)
}

func (s *session) commitSnapshot(ctx context.Context, manifest format.Manifest, request string) error {
	_, previous := s.headAndManifest()
	err := s.updateHead(ctx, func(head *format.Head) {
		if head.Timeline != manifest.Timeline {
			head.Origin, head.Position, head.Diverged = manifest.Origin, manifest.Position, false
		}
		if request != "" {
			head.Request = request
		}
		head.Snapshot, head.Checkpoint, s.latest = manifest.ID, manifest.Checkpoint, manifest
	})
	if err != nil {
		s.headMu.Lock()
		defer s.headMu.Unlock()
		s.latest = previous
	}
	return err
}

// pathOf returns a path by which a scratch file can be opened again, although it is unlinked.
func pathOf(scratch *os.File) string { return fmt.Sprint("/dev/fd/", scratch.Fd()) }

// receiveSnapshot downloads etcd's snapshot to a file instead of streaming it to the storage. That reveals its exact
// revision, and keeps etcd's read transaction short.
func (s *session) receiveSnapshot(ctx context.Context, file *os.File) (format.Manifest, error) {
	mark, err := s.member.Mark(ctx)
	if err != nil {
		return format.Manifest{}, err
	}
	head, _ := s.headAndManifest()
	if mark.ClusterID != s.origin.ClusterID || mark.ClusterID == head.ClusterID && mark.Revision < head.Revision {
		return format.Manifest{}, errRestart // The next session reports the mismatch.
	}
	received, err := s.member.Snapshot(ctx, writeback.NewWriter(file))
	if err != nil {
		return format.Manifest{}, err
	}
	revision, err := database.Revision(pathOf(file))
	if err != nil {
		return format.Manifest{}, err
	}
	if revision < mark.Revision {
		return format.Manifest{}, fmt.Errorf("etcd's snapshot has revision %d, but it had reached %d", revision, mark.Revision)
	}
	s.lastID = store.NextID(s.lastID)
	return format.Manifest{
		ID: s.lastID, Origin: s.origin, Revision: revision, Until: mark.Time,
		Time: received.Time, EtcdVersion: received.EtcdVersion, DatabaseBytes: received.Size,
		KeyID: s.store.Keys.ID(),
	}, nil
}

// upload stores the snapshot, reads it back, and then stores its manifest. Retention relies on that verification.
func (s *session) upload(ctx context.Context, file *os.File, manifest *format.Manifest) (err error) {
	if err := s.storeBundle(ctx); err != nil {
		return err
	}
	name := store.SnapshotName(manifest.ID)
	manifest.SizeBytes, err = s.store.PutObject(ctx, name, manifest.Owner, io.NewSectionReader(file, 0, manifest.DatabaseBytes))
	if err == nil {
		err = s.store.ReadObject(ctx, name, manifest.Owner, nil)
	}
	if err == nil {
		err = s.confirmWriter(ctx) // Another agent may have taken over during the upload.
	}
	if err != nil {
		_, _ = s.store.Delete(ctx, []string{name}) // If this fails too, retention removes it.
		return err
	}
	s.metrics.uploaded.WithLabelValues("snapshot").Add(float64(manifest.SizeBytes))
	return s.store.PutManifest(ctx, *manifest)
}

// prune applies retention. Its failure does not stop the backup: a bucket may forbid deletion on purpose.
func (s *session) prune(ctx context.Context) error {
	s.bundle = storedBundle{} // Upload it again, so that lifecycle rules do not expire it before the snapshot.
	switch err := s.applyRetention(ctx); {
	case errors.Is(err, store.ErrDeleteRefused):
		s.metrics.failures.WithLabelValues("DeleteRefused").Inc()
		s.log.Info("a lock or a policy protects expired objects; retrying after the next snapshot")
	case err != nil && ctx.Err() == nil:
		s.metrics.failures.WithLabelValues("RetentionFailed").Inc()
		s.log.Warn("cannot remove old chains; retrying after the next snapshot", "error", err)
	}
	return s.reaudit(ctx)
}

// applyRetention records in the head what is kept before it deletes the rest, so that audits do not report data loss.
func (s *session) applyRetention(ctx context.Context) error {
	catalog, err := s.store.Catalog(ctx)
	if err != nil {
		return err
	}
	retention, now := s.retention(), time.Now()
	if retained := retention.Outcome(catalog, now); retained != catalog.Head.Retained {
		if err := s.updateHead(ctx, func(head *format.Head) { head.Retained = retained }); err != nil {
			return err
		}
	}
	_, latest := s.headAndManifest()
	recordFirstChain := func(id string) error { return s.updateHead(ctx, func(head *format.Head) { head.FirstChain = id }) }
	return s.store.Prune(ctx, retention, latest.ID, now, recordFirstChain)
}

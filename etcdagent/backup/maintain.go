package backup

import (
	"bytes"
	"context"
	"errors"
	"io/fs"
	"os"
	"time"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/etcdagent/internal/blob"
	"github.com/metapilot/metapilot/etcdagent/internal/format"
	"github.com/metapilot/metapilot/etcdagent/internal/replica"
)

const maintenanceInterval = 250 * time.Millisecond

// storedBundle is the credentials bundle that the agent has stored last.
type storedBundle struct {
	name, keyID string
	content     []byte
}

// maintain runs everything except the delta stream, one task at a time: snapshots, credentials, hashes and audits. It
// retries while the storage is unreachable, because ending the session would discard the spooled deltas.
func (s *session) maintain(ctx context.Context) error {
	failed := false
	for delay := time.Duration(0); replica.Sleep(ctx, delay) == nil; {
		delay = maintenanceInterval
		if s.storageUnreachable.Load() {
			continue
		}
		err := s.runDueTasks(ctx)
		if err == nil {
			err = s.auditIfDue(ctx)
		}
		switch {
		case blob.IsUnreachable(err):
			s.reportFailure(err)
			delay = maxRetryDelay
		case err != nil:
			return err
		case failed || s.options.DeltaInterval == 0:
			s.reportProgress()
		}
		failed = err != nil
	}
	return ctx.Err()
}

func (s *session) runDueTasks(ctx context.Context) error {
	if keys, err := format.LoadKeys(s.options.Storage.KeyFile); err != nil {
		return err
	} else if keys.ID() != s.store.Keys.ID() {
		s.log.Info("the encryption key has changed; a new snapshot follows")
		return errRestart
	}
	if err := s.storeBundle(ctx); err != nil {
		return err
	}
	if s.snapshotIsDue() {
		var startTimeline func(format.Position)
		if s.options.DeltaInterval == 0 { // Nothing connects one snapshot to the next.
			startTimeline = func(format.Position) {}
		}
		return s.snapshotWithBackoff(ctx, startTimeline)
	}
	if every := s.options.HashInterval; every > 0 && s.options.DeltaInterval > 0 && time.Since(s.hashedAt) > every {
		return s.recordHash(ctx)
	}
	return nil
}

func (s *session) snapshotIsDue() bool {
	head, latest := s.headAndManifest()
	request, now := s.pendingRequest(), time.Now()
	requested := request != "" && request != head.Request
	return (requested || s.needsNewChain(latest)) && now.After(s.snapshotAfter)
}

// storeBundle uploads the credentials bundle if it has changed. If the file disappears, the stored bundle is kept.
func (s *session) storeBundle(ctx context.Context) error {
	if s.options.BundleFile == "" || !s.store.Keys.CanEncrypt() {
		return nil
	}
	bundle, err := os.ReadFile(s.options.BundleFile)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	if len(bundle) == 0 || s.hasStored(bundle) {
		return nil
	}
	name, err := s.store.PutBundle(ctx, s.origin.Owner, bundle)
	if err != nil {
		return err
	}
	if err := s.updateHead(ctx, func(head *format.Head) { head.Credentials, head.Bundle = true, name }); err != nil {
		return err
	}
	s.bundle = storedBundle{name, s.store.Keys.ID(), bundle}
	s.locked(func() { s.status.CredentialsDigest = v1alpha1.CredentialsDigest(bundle) })
	return nil
}

func (s *session) hasStored(bundle []byte) bool {
	head, _ := s.headAndManifest()
	return head.Credentials && head.Bundle == s.bundle.name && s.bundle.keyID == s.store.Keys.ID() &&
		bytes.Equal(bundle, s.bundle.content)
}

// recordHash gets etcd's HashKV at the last stored revision, and records it in the head and in the next delta.
func (s *session) recordHash(ctx context.Context) error {
	s.hashedAt = time.Now()
	head, _ := s.headAndManifest()
	if head.Checkpoint.Revision >= head.Revision {
		return nil
	}
	checkpoint, err := s.member.Hash(ctx, head.Revision)
	if errors.Is(err, replica.ErrCompacted) {
		return nil
	} else if err != nil {
		return err
	}
	s.liveHash.Store(&checkpoint)
	return s.updateHead(ctx, func(head *format.Head) { head.Checkpoint = checkpoint })
}

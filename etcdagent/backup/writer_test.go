package backup

import (
	"bytes"
	"context"
	"io"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"filippo.io/age"

	"github.com/metapilot/metapilot/etcdagent/internal/blob"
	"github.com/metapilot/metapilot/etcdagent/internal/format"
	"github.com/metapilot/metapilot/etcdagent/internal/store"
	"github.com/metapilot/metapilot/internal/contract/agentapi"
	"github.com/metapilot/metapilot/internal/testing/require"
)

// newWriter returns the session of a new agent that has claimed the store. It has no connection to etcd.
func newWriter(t *testing.T, o Options) *session {
	t.Helper()
	o.Owner, o.Endpoints = "tenant-a", []string{"unused"}
	agent, err := New(o, slog.New(slog.DiscardHandler))
	require.NoError(t, err)
	s := &session{Agent: agent, origin: format.Origin{Owner: o.Owner}}
	_, _, err = s.openStore(t.Context())
	require.NoError(t, err)
	require.NoError(t, s.claim(t.Context(), false))
	return s
}

func inDirectory(t *testing.T) Options { return Options{Storage: agentapi.Storage{Dir: t.TempDir()}} }

func writeFile(t *testing.T, text string) string {
	path := filepath.Join(t.TempDir(), "file")
	require.NoError(t, os.WriteFile(path, []byte(text), 0o600))
	return path
}

func wantReason(t *testing.T, err error, reason string) {
	t.Helper()
	if err == nil || agentapi.AsRefusal(err).Reason != reason {
		t.Errorf("got %v, want %s", err, reason)
	}
}

func TestDisplacedAgentWaitsUntilTheOtherStopsWriting(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		o := inDirectory(t)
		o.IdleInterval = 2 * time.Minute
		displaced, current := newWriter(t, o), newWriter(t, o)
		reopen := func() error {
			_, _, err := displaced.openStore(t.Context())
			return err
		}
		wantReason(t, displaced.updateHead(t.Context(), func(*format.Head) {}), agentapi.ReasonConflict)
		wantReason(t, displaced.reaudit(t.Context()), agentapi.ReasonConflict)
		for range 3 { // The clock is that of synctest.
			require.NoError(t, current.updateHead(t.Context(), func(*format.Head) {}))
			wantReason(t, reopen(), agentapi.ReasonConflict)
			time.Sleep(o.IdleInterval)
			wantReason(t, reopen(), agentapi.ReasonConflict)
		}
		time.Sleep(takeoverDelay)
		require.NoError(t, reopen())
	})
}

// damagingStore reports success for uploads that it has altered.
type damagingStore struct{ blob.Store }

func (s damagingStore) Put(ctx context.Context, name string, content io.Reader, size int64) error {
	data, err := io.ReadAll(content)
	if err != nil {
		return err
	}
	data[0]++
	return s.Store.Put(ctx, name, bytes.NewReader(data), size)
}

// Retention removes older chains once a snapshot has a manifest.
func TestSnapshotIsCommittedOnlyIntactAndByTheWriter(t *testing.T) {
	for reason, change := range map[string]func(*session){
		agentapi.ReasonCorrupt:  func(s *session) { s.store.Store = damagingStore{s.store.Store} },
		agentapi.ReasonConflict: func(s *session) { newWriter(t, s.options) },
	} {
		s := newWriter(t, inDirectory(t))
		change(s)
		file, err := os.Open(writeFile(t, "database"))
		require.NoError(t, err)
		manifest := &format.Manifest{ID: store.NextID(""), Origin: s.origin, DatabaseBytes: int64(len("database"))}
		wantReason(t, s.upload(t.Context(), file, manifest), reason)
		left, err := s.store.List(t.Context(), "snapshots", "", "")
		require.NoError(t, err, file.Close())
		if len(left) > 0 {
			t.Errorf("after %s, the store has %v", reason, left)
		}
	}
}

func TestCredentialsAreStoredOnlyEncryptedAndOutliveTheirFile(t *testing.T) {
	o := inDirectory(t)
	o.BundleFile = writeFile(t, "CAs and keys")
	s := newWriter(t, o)
	require.NoError(t, s.storeBundle(t.Context()))
	if stored, err := s.store.List(t.Context(), "credentials", "", ""); err != nil || len(stored) > 0 || s.head.Credentials {
		t.Fatalf("without a key, the store has %v, %v", stored, err)
	}

	key, err := age.GenerateX25519Identity()
	require.NoError(t, err)
	o.Storage.KeyFile = writeFile(t, key.String())
	s = newWriter(t, o)
	require.NoError(t, s.storeBundle(t.Context()))
	name := s.head.Bundle
	stored, err := os.ReadFile(filepath.Join(o.Storage.Dir, name))
	require.NoError(t, err)
	if !strings.Contains(string(stored), "age-encryption.org") || strings.Contains(string(stored), "CAs and keys") {
		t.Errorf("the bundle is not encrypted: %q", stored)
	}

	require.NoError(t, os.Truncate(o.BundleFile, 0), s.storeBundle(t.Context()), os.Remove(o.BundleFile), s.storeBundle(t.Context()))
	if head, _, err := s.store.Head(t.Context()); head.Bundle != name || !head.Credentials {
		t.Errorf("the head is %+v, %v, want the bundle %s", head, err, name)
	}
}

func TestLostCredentialsAreStoredAgain(t *testing.T) {
	key, err := age.GenerateX25519Identity()
	require.NoError(t, err)
	o := inDirectory(t)
	o.BundleFile, o.Storage.KeyFile = writeFile(t, "CAs and keys"), writeFile(t, key.String())
	s := newWriter(t, o)
	require.NoError(t, s.storeBundle(t.Context()))
	require.NoError(t, os.Remove(filepath.Join(o.Storage.Dir, s.head.Bundle)))
	_ = s.reaudit(t.Context()) // It also finds that there is no snapshot.
	require.NoError(t, s.storeBundle(t.Context()))
	require.NoError(t, s.store.ReadObject(t.Context(), s.head.Bundle, s.origin.Owner, nil))
}

func TestFailedAuditStaysDue(t *testing.T) {
	o := inDirectory(t)
	s := newWriter(t, o)
	s.audits.statTime = time.Time{}
	require.NoError(t, os.RemoveAll(o.Storage.Dir), os.WriteFile(o.Storage.Dir, nil, 0o600))
	for attempt := range 2 {
		if s.auditIfDue(t.Context()) == nil {
			t.Errorf("attempt %d succeeds, although the storage cannot be read", attempt+1)
		}
	}
}

package s3server_test

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/minio/minio-go/v7"

	"github.com/metapilot/metapilot/e2e/scenario/s3server"
	"github.com/metapilot/metapilot/etcdagent/backup"
	"github.com/metapilot/metapilot/etcdagent/restore"
	"github.com/metapilot/metapilot/internal/contract/agentapi"
	"github.com/metapilot/metapilot/internal/testing/etcdtest"
	"github.com/metapilot/metapilot/internal/testing/require"
)

var must = require.NoError

func verify(t *testing.T, storage agentapi.Storage) (restore.Result, error) {
	b, err := restore.Open(storage)
	must(t, err)
	return b.Verify(t.Context(), restore.Request{}, t.TempDir())
}

func wantRefusal(t *testing.T, storage agentapi.Storage, reason string) {
	t.Helper()
	if _, err := verify(t, storage); err == nil || agentapi.AsRefusal(err).Reason != reason {
		t.Errorf("got %v, want %s", err, reason)
	}
}

func waitFor(t *testing.T, agent *backup.Agent, done func(backup.Status) bool) {
	t.Helper()
	etcdtest.Eventually(t, func(context.Context) error {
		if status := agent.Status(); !done(status) {
			return fmt.Errorf("status %+v, refusal %w", status, status.Refusal)
		}
		return nil
	})
}

func TestBackupInABucket(t *testing.T) {
	s3, err := s3server.Start(t.Context(), t.TempDir(), "127.0.0.1:0")
	if errors.Is(err, s3server.ErrNotInstalled) {
		t.Skip(err)
	}
	must(t, err)
	defer s3.Stop()
	etcd, storage := etcdtest.Start(t, etcdtest.Options{}), s3.Storage("fleet/a b+c")
	client, value := etcd.Client(), make([]byte, 1<<20)
	put := func(key string) int64 {
		_, _ = rand.Read(value)
		response, err := client.Put(t.Context(), key, string(value))
		must(t, err)
		return response.Header.Revision
	}
	for i := range 20 { // More than one part.
		put(fmt.Sprint("large/", i))
	}
	wantRefusal(t, storage, agentapi.ReasonNoBackup)
	agent, stop := startAgent(t, storage, etcd)
	defer stop()
	waitFor(t, agent, func(s backup.Status) bool { return s.LastSnapshot != nil })
	agent.RequestSnapshot("second")
	waitFor(t, agent, func(s backup.Status) bool { return s.HandledRequest == "second" })

	s3.Stop()
	revision := put("during the outage")
	waitFor(t, agent, func(s backup.Status) bool { return s.Refusal != nil })
	if status := agent.Status(); status.Revision >= revision || status.Refusal.Reason != agentapi.ReasonStorageUnreachable {
		t.Errorf("during the outage: %+v, %v", status, status.Refusal)
	}
	wantRefusal(t, storage, agentapi.ReasonStorageUnreachable)
	must(t, s3.Resume(t.Context()))
	waitFor(t, agent, func(s backup.Status) bool { return s.Revision == revision && s.Refusal == nil })
	stop()
	if result, err := verify(t, storage); err != nil || result.Revision != revision || result.Keys != 21 {
		t.Fatalf("got %+v, %v, want 21 keys at revision %d", result, err, revision)
	}
	checkRefusals(t, s3, storage)
}

func startAgent(t *testing.T, storage agentapi.Storage, etcd *etcdtest.Cluster) (*backup.Agent, func()) {
	agent, err := backup.New(backup.Options{
		Storage: storage, Owner: "a", Endpoints: etcd.Endpoints(), DeltaInterval: 200 * time.Millisecond, Chains: 1,
	}, slog.New(slog.NewTextHandler(t.Output(), nil)))
	must(t, err)
	ctx, cancel := context.WithCancel(t.Context())
	done := make(chan struct{})
	go func() {
		defer close(done)
		if err := agent.Run(ctx); err != nil {
			t.Error(err)
		}
	}()
	return agent, func() { cancel(); <-done }
}

func checkRefusals(t *testing.T, s3 *s3server.Server, storage agentapi.Storage) {
	noBucket, denied := storage, storage
	noBucket.Bucket, denied.CredentialsDir = "missing", t.TempDir()
	must(t, os.WriteFile(filepath.Join(denied.CredentialsDir, agentapi.AccessKeyIDFile), []byte(s3.AccessKeyID), 0o600))
	must(t, os.WriteFile(filepath.Join(denied.CredentialsDir, agentapi.SecretAccessKeyFile), []byte("wrong"), 0o600))
	wantRefusal(t, noBucket, agentapi.ReasonBucketNotFound)
	wantRefusal(t, denied, agentapi.ReasonAccessDenied)

	deltas := minio.ListObjectsOptions{Prefix: storage.Prefix + "/deltas/"}
	for object := range s3.Client.ListObjectsIter(t.Context(), s3server.Bucket, deltas) {
		must(t, s3.Client.RemoveObject(t.Context(), s3server.Bucket, object.Key, minio.RemoveObjectOptions{}))
	}
	wantRefusal(t, storage, agentapi.ReasonMissingDelta)
}

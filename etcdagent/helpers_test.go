package etcdagent_test

import (
	"context"
	"flag"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"testing"
	"time"

	"filippo.io/age"
	"github.com/google/go-cmp/cmp"
	bolt "go.etcd.io/bbolt"
	"go.etcd.io/etcd/api/v3/mvccpb"
	clientv3 "go.etcd.io/etcd/client/v3"
	"google.golang.org/protobuf/proto"

	"github.com/metapilot/metapilot/etcdagent/backup"
	"github.com/metapilot/metapilot/etcdagent/restore"
	"github.com/metapilot/metapilot/internal/contract/agentapi"
	"github.com/metapilot/metapilot/internal/testing/etcdtest"
	"github.com/metapilot/metapilot/internal/testing/require"
)

var record = flag.Bool("record", false, "record the fixture of the current format, if there is none")

var must = require.NoError

func wantReason(t *testing.T, err error, reason string) {
	t.Helper()
	if err == nil || agentapi.AsRefusal(err).Reason != reason {
		t.Fatalf("got %v, want %s", err, reason)
	}
}

func logger(t *testing.T) *slog.Logger { return slog.New(slog.NewTextHandler(t.Output(), nil)) }

func writeFile(t *testing.T, path, text string) string {
	t.Helper()
	must(t, os.WriteFile(path+".new", []byte(text), 0o600))
	must(t, os.Rename(path+".new", path))
	return path
}

func postQuantumKey(t *testing.T) string {
	key, err := age.GenerateHybridIdentity()
	must(t, err)
	return key.String()
}

func newKey(t *testing.T) string {
	key, err := age.GenerateX25519Identity()
	must(t, err)
	return key.String() + "\n"
}

// rig is an etcd cluster with the options to back it up.
type rig struct {
	*clientv3.Client
	t       *testing.T
	etcd    *etcdtest.Cluster
	options backup.Options
}

func newRig(t *testing.T, o etcdtest.Options) *rig {
	etcd := etcdtest.Start(t, o)
	return &rig{Client: etcd.Client(), t: t, etcd: etcd, options: backup.Options{
		Storage: agentapi.Storage{Dir: t.TempDir()}, Owner: "tenant-a", Cluster: "fleet/a", ScratchDir: t.TempDir(),
		Endpoints: etcd.Endpoints(), EtcdCredentialsDir: etcd.CredentialsDir, DeltaInterval: 50 * time.Millisecond,
	}}
}

func (r *rig) encrypt() {
	r.options.Storage.KeyFile = writeFile(r.t, filepath.Join(r.t.TempDir(), "key"), newKey(r.t))
	r.options.BundleFile = writeFile(r.t, filepath.Join(r.t.TempDir(), "bundle"), "CAs and keys")
}

// put retries, because a member may have just been restarted.
func (r *rig) put(key, value string, options ...clientv3.OpOption) (revision int64) {
	r.t.Helper()
	etcdtest.Eventually(r.t, func(ctx context.Context) error {
		response, err := r.Put(ctx, key, value, options...)
		if err == nil {
			revision = response.Header.Revision
		}
		return err
	})
	return revision
}

func (r *rig) backup() *restore.Backup {
	b, err := restore.Open(r.options.Storage)
	must(r.t, err)
	return b
}

func (r *rig) verify(request restore.Request) (restore.Result, error) {
	return r.backup().Verify(r.t.Context(), request, r.t.TempDir())
}

func (r *rig) chains() []restore.Chain {
	r.t.Helper()
	chains, err := r.backup().List(r.t.Context())
	must(r.t, err)
	return chains
}

// wantRestored restores a point, and compares it with what etcd has at the expected revision.
func (r *rig) wantRestored(request restore.Request, revision int64) restore.Result {
	r.t.Helper()
	path := filepath.Join(r.t.TempDir(), "db")
	result, err := r.backup().Restore(r.t.Context(), request, path)
	must(r.t, err)
	if result.Revision != revision {
		r.t.Fatalf("restored revision %d, want %d", result.Revision, revision)
	}
	if diff := cmp.Diff(liveContent(r.t, r.Client, revision), fileContent(r.t, path)); diff != "" {
		r.t.Fatalf("revision %d differs (-live +restored):\n%.2000s", revision, diff)
	}
	return result
}

func describe(kv *mvccpb.KeyValue) string {
	return fmt.Sprintf("%q created %d modified %d version %d lease %x", kv.Value, kv.CreateRevision, kv.ModRevision, kv.Version, kv.Lease)
}

func liveContent(t *testing.T, client *clientv3.Client, revision int64) map[string]string {
	t.Helper()
	response, err := client.Get(t.Context(), "", clientv3.WithPrefix(), clientv3.WithRev(revision))
	must(t, err)
	content := map[string]string{}
	for _, kv := range response.Kvs {
		content[string(kv.Key)] = describe(kv)
	}
	return content
}

func fileContent(t *testing.T, path string) map[string]string {
	db, err := bolt.Open(path, 0o600, &bolt.Options{ReadOnly: true})
	must(t, err)
	defer db.Close()
	content := map[string]string{}
	must(t, db.View(func(tx *bolt.Tx) error {
		return tx.Bucket([]byte("key")).ForEach(func(k, v []byte) error {
			var kv mvccpb.KeyValue
			err := proto.Unmarshal(v, &kv)
			if content[string(kv.Key)] = describe(&kv); len(k) > 17 || len(v) == 0 {
				delete(content, string(kv.Key))
			}
			return err
		})
	}))
	return content
}

// background runs a function until stop is called or the test ends.
func background(t *testing.T, run func(context.Context) error) (stop func()) {
	ctx, cancel := context.WithCancel(t.Context())
	done := make(chan struct{})
	go func() {
		defer close(done)
		if err := run(ctx); err != nil {
			t.Error(err)
		}
	}()
	stop = func() { cancel(); <-done }
	t.Cleanup(stop)
	return stop
}

type runningAgent struct {
	*backup.Agent
	t    *testing.T
	stop func()
}

func (r *rig) startAgent() *runningAgent {
	agent, err := backup.New(r.options, logger(r.t))
	must(r.t, err)
	return &runningAgent{agent, r.t, background(r.t, agent.Run)}
}

func (a *runningAgent) waitFor(done func(backup.Status) bool) (status backup.Status) {
	a.t.Helper()
	etcdtest.Eventually(a.t, func(context.Context) error {
		if status = a.Status(); !done(status) {
			return fmt.Errorf("status %+v, refusal %w", status, status.Refusal)
		}
		return nil
	})
	return status
}

// catchUp waits until the agent reports that everything up to now is stored.
func (a *runningAgent) catchUp() backup.Status {
	a.t.Helper()
	now := time.Now()
	return a.waitFor(func(s backup.Status) bool { return s.BackedUpUntil.After(now) && s.Refusal == nil })
}

func (a *runningAgent) waitRefusal(reason string) backup.Status {
	a.t.Helper()
	return a.waitFor(func(s backup.Status) bool { return s.Refusal != nil && s.Refusal.Reason == reason })
}

func (a *runningAgent) snapshot(request string) {
	a.t.Helper()
	a.RequestSnapshot(request)
	a.waitFor(func(s backup.Status) bool { return s.HandledRequest == request })
}

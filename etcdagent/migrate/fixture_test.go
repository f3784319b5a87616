package migrate

import (
	"context"
	"fmt"
	"log/slog"
	"maps"
	"sync"
	"testing"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/metapilot/metapilot/etcdagent/seed"
	"github.com/metapilot/metapilot/internal/contract/agentapi"
	"github.com/metapilot/metapilot/internal/credentials/pki"
	"github.com/metapilot/metapilot/internal/testing/etcdtest"
	"github.com/metapilot/metapilot/internal/testing/require"
)

const pods = "/registry/pods/"

// fixture is an agent in the test's process, between two real clusters.
type fixture struct {
	Options
	*agentapi.Client
	t              *testing.T
	targetMember   *etcdtest.Member
	source, target *clientv3.Client
	stop           func()
}

var must = require.NoError

func wantReason(t *testing.T, err error, reason string) {
	t.Helper()
	if err == nil || agentapi.AsRefusal(err).Reason != reason {
		t.Errorf("got %v, want %s", err, reason)
	}
}

func newFixture(t *testing.T, targetFlags ...string) *fixture {
	source, target := etcdtest.Start(t, etcdtest.Options{TLS: true}), etcdtest.Start(t, etcdtest.Options{Flags: targetFlags})
	f := &fixture{t: t, targetMember: target.Members[0], source: source.Client(), target: target.Client()}
	f.ID, f.ScratchDir = "first", t.TempDir()
	f.Source = agentapi.Etcd{Endpoints: source.Endpoints(), CredentialsDir: source.CredentialsDir}
	f.Target = agentapi.Etcd{Endpoints: target.Endpoints()}
	ca, err := pki.NewAuthority("agent", time.Now(), 24*time.Hour)
	must(t, err)
	dir, pair := etcdtest.IssueDir(t, ca, agentapi.ServerName)
	f.Server = agentapi.Server{Listen: etcdtest.Address(t), TLSDir: dir}
	f.Client, err = agentapi.NewClient("https://"+f.Server.Listen, ca.Cert, pair.Cert, pair.Key)
	must(t, err)
	return f
}

func (f *fixture) log() *slog.Logger { return slog.New(slog.NewTextHandler(f.t.Output(), nil)) }

// done checks the error of a call whose result does not matter.
func (f *fixture) done(_ any, err error) {
	f.t.Helper()
	must(f.t, err)
}

func (f *fixture) start() {
	ctx, cancel := context.WithCancel(f.t.Context())
	stopped, o := make(chan error, 1), f.Options
	go func() {
		_, err := Run(ctx, o, f.log())
		stopped <- err
	}()
	f.stop = sync.OnceFunc(func() {
		cancel()
		must(f.t, <-stopped)
	})
	f.t.Cleanup(f.stop)
}

func (f *fixture) await(done func(agentapi.MigrateStatus) bool) (status agentapi.MigrateStatus) {
	f.t.Helper()
	etcdtest.Eventually(f.t, func(ctx context.Context) (err error) {
		if status, err = f.MigrateStatus(ctx); err == nil && !done(status) {
			err = fmt.Errorf("the status is %+v", status)
		}
		return err
	})
	return status
}

func (f *fixture) awaitPhase(phase agentapi.MigratePhase) agentapi.MigrateStatus {
	f.t.Helper()
	return f.await(func(s agentapi.MigrateStatus) bool { return s.Phase == phase })
}

// startSeeded starts the agent, and seeds the target from it.
func (f *fixture) startSeeded() {
	f.Seed = true
	f.start()
	f.awaitPhase(agentapi.MigrateAwaitingSeed)
	m := f.targetMember
	m.Kill()
	f.done(seed.Run(f.t.Context(), seed.Options{
		From: agentapi.FromPrepare, PrepareURL: "https://" + f.Server.Listen, TLSDir: f.Server.TLSDir, RestoreID: f.ID,
		DataDir: m.DataDir, Name: m.Name, PeerURL: m.PeerURL, MinRevision: 1 << 40,
	}, f.log()))
	m.Start()
	f.awaitPhase(agentapi.MigrateReady)
}

func (f *fixture) mustSeal(fence string) (seal agentapi.Seal) {
	f.t.Helper()
	etcdtest.Eventually(f.t, func(ctx context.Context) (err error) {
		seal, err = f.Seal(ctx, fence)
		return err
	})
	return seal
}

func (f *fixture) put(c *clientv3.Client, key, value string, options ...clientv3.OpOption) int64 {
	f.t.Helper()
	response, err := c.Put(f.t.Context(), key, value, options...)
	must(f.t, err)
	return response.Header.Revision
}

// fill writes keys to the source, 100 in each revision.
func (f *fixture) fill(prefix string, keys int, options ...clientv3.OpOption) {
	var puts []clientv3.Op
	for i := range keys {
		if puts = append(puts, clientv3.OpPut(fmt.Sprint(prefix, i), fmt.Sprint(i), options...)); len(puts) == 100 || i == keys-1 {
			f.done(f.source.Txn(f.t.Context()).Then(puts...).Commit())
			puts = nil
		}
	}
}

func (f *fixture) grant(ttl int64) clientv3.LeaseID {
	lease, err := f.source.Grant(f.t.Context(), ttl)
	must(f.t, err)
	return lease.ID
}

// content reads with clientv3, not with the agent's code.
func (f *fixture) content(c *clientv3.Client, prefix string, withRevisions bool) map[string]string {
	response, err := c.Get(f.t.Context(), prefix, clientv3.WithPrefix())
	must(f.t, err)
	content := map[string]string{}
	for _, kv := range response.Kvs {
		if content[string(kv.Key)] = fmt.Sprint(string(kv.Value), " ", kv.Lease); withRevisions {
			content[string(kv.Key)] = kv.String()
		}
	}
	maps.DeleteFunc(content, func(key, _ string) bool { return isState([]byte(key)) })
	return content
}

func (f *fixture) wantEqual(withRevisions bool) {
	f.t.Helper()
	want, got := f.content(f.source, f.Prefix, withRevisions), f.content(f.target, f.Prefix, withRevisions)
	if !maps.Equal(got, want) || len(want) == 0 {
		f.t.Errorf("the target's %d keys are not the source's %d", len(got), len(want))
	}
}

func (f *fixture) cleanup(discard bool) (agentapi.Result, error) {
	return Cleanup(f.t.Context(), agentapi.CleanupOptions{Migration: f.Migration, Defragment: !discard, Discard: discard}, f.log())
}

// reverse turns the fixture into that of the rollback.
func (f *fixture) reverse() {
	f.stop()
	f.Source, f.Target, f.source, f.target = f.Target, f.Source, f.target, f.source
	f.ID, f.Seed, f.Overwrite = "back", false, true
}

package migrate

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/runtime"

	"github.com/metapilot/metapilot/internal/contract/agentapi"
	"github.com/metapilot/metapilot/internal/testing/etcdtest"
)

func TestExactReplay(t *testing.T) {
	t.Parallel()
	f, ctx := newFixture(t), t.Context()
	events := f.grant(600)
	f.fill("/registry/events/", 1500, clientv3.WithLease(events))
	compacted := f.put(f.source, pods+"a", "1")
	f.done(f.source.Compact(ctx, compacted))
	first := f.put(f.source, pods+"a", "2")
	f.startSeeded()

	f.stop() // These changes are replayed in windows.
	for i := range 200 {
		f.put(f.source, fmt.Sprint(pods, i%7), fmt.Sprint(i))
	}
	f.done(f.source.Revoke(ctx, events))
	ended := f.grant(600)
	f.put(f.source, "/ended", "", clientv3.WithLease(ended))
	f.done(f.source.Revoke(ctx, ended))
	f.put(f.source, "/leased", "", clientv3.WithLease(f.grant(600)))
	f.done(f.source.Compact(ctx, first))
	last := f.put(f.source, "/large", strings.Repeat("x", 1400<<10))
	f.start()
	f.awaitPhase(agentapi.MigrateReady)
	etcdtest.Eventually(t, func(ctx context.Context) error {
		if _, err := f.target.Get(ctx, pods+"a", clientv3.WithRev(compacted)); !errors.Is(err, rpctypes.ErrCompacted) {
			return errors.Join(errors.New("the target has not followed the compaction"), err)
		}
		return nil
	})
	unused := f.grant(700)

	seal := f.mustSeal("a")
	if want := (agentapi.Seal{Fence: "a", SourceRevision: last, TargetRevision: last + 1}); seal != want {
		t.Fatalf("got %+v, want %+v", seal, want)
	}
	f.wantEqual(true)
	if lease, err := f.target.TimeToLive(ctx, unused); err != nil || lease.GrantedTTL != 700 {
		t.Errorf("the lease without keys is %+v: %v", lease, err)
	}
	if old, err := f.target.Get(ctx, pods+"a", clientv3.WithRev(first)); err != nil || string(old.Kvs[0].Value) != "2" {
		t.Errorf("reading the history: %v, %v", old, err)
	}

	f.stop()
	f.put(f.source, "/late", "")
	f.start()
	status := f.await(func(s agentapi.MigrateStatus) bool { return s.Refusal != nil })
	wantReason(t, status.Refusal, agentapi.ReasonSourceWritten)
	_, err := f.Seal(ctx, "b")
	wantReason(t, err, agentapi.ReasonSealed)
	if f.mustSeal("a") != seal || len(f.content(f.target, "/late", false)) > 0 {
		t.Error("the seal has not survived the restart")
	}
}

func TestExactTargetFallsBack(t *testing.T) {
	t.Parallel()
	for name, disturb := range map[string]func(*fixture){
		"compacted": func(f *fixture) {
			f.stop()
			f.done(f.source.Delete(f.t.Context(), pods+"1"))
			f.put(f.source, pods+"2", "x")
			f.done(f.source.Compact(f.t.Context(), f.put(f.source, pods+"2", "y")))
			f.start()
		},
		"changed in the target": func(f *fixture) { f.put(f.target, pods+"1", "another value") },
		"given up": func(f *fixture) {
			f.mustSeal("first")
			f.put(f.source, pods+"1", "x")
			must(f.t, f.Unseal(f.t.Context(), "other"))
			f.mustSeal("first")
			must(f.t, f.Unseal(f.t.Context(), "first"))
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			f := newFixture(t)
			f.fill(pods, 10)
			f.startSeeded()
			disturb(f)
			status := f.await(func(s agentapi.MigrateStatus) bool { return s.Phase == agentapi.MigrateReady && !s.Exact })
			if seal := f.mustSeal("a"); !strings.Contains(status.Notice, name) || seal.MinRevision <= seal.SourceRevision {
				t.Errorf("got the notice %q and %+v", status.Notice, seal)
			}
			f.wantEqual(false)
		})
	}
}

func TestVerificationComparesContent(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	f.fill(pods, 10)
	f.startSeeded()
	f.stop()
	// Both clusters get one revision, with the same key and another value, and the target's looks like the agent's.
	state, err := f.target.Get(t.Context(), string(stateKey(f.ID)))
	must(t, err)
	f.put(f.source, pods+"1", "a")
	f.done(f.target.Txn(t.Context()).Then(
		clientv3.OpPut(string(stateKey(f.ID)), string(state.Kvs[0].Value)), clientv3.OpPut(pods+"1", "b")).Commit())
	f.start()
	if status := f.awaitPhase(agentapi.MigrateReady); !strings.Contains(status.Notice, "another value") {
		t.Errorf("got %+v", status)
	}
	f.wantEqual(false)
}

func TestLeasesEndOnlyInTheSource(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	f.fill(pods, 1)
	f.startSeeded()
	const ttl = 5
	kept := f.grant(ttl)
	f.done(f.source.KeepAlive(t.Context(), kept))
	f.put(f.source, "/kept", "", clientv3.WithLease(kept))
	f.put(f.source, "/expires", "", clientv3.WithLease(f.grant(ttl+1)))
	etcdtest.Eventually(t, func(context.Context) error {
		if len(f.content(f.source, "/expires", false)) > 0 {
			return errors.New("the lease has not expired")
		}
		return nil
	})
	if seal := f.mustSeal("a"); seal.MinRevision != 0 {
		t.Error("a lease has expired in the target")
	}
	f.wantEqual(true)
}

func TestSplitAndCleanup(t *testing.T) {
	t.Parallel()
	f, ctx := newFixture(t), t.Context()
	f.Prefix = pods
	f.fill(pods, 300, clientv3.WithLease(f.grant(600)))
	f.fill("/registry/podtemplates/", 10)
	f.startSeeded()
	_, err := f.cleanup(false)
	wantReason(t, err, agentapi.ReasonNotSealed)
	f.done(f.source.Delete(ctx, pods+"1", clientv3.WithPrefix()))
	last := f.put(f.source, pods+"2", "x", clientv3.WithLease(f.grant(600)))

	seal := f.mustSeal("a")
	f.wantEqual(false)
	if seal.SourceRevision != last || seal.MinRevision < last+revisionLead || len(f.content(f.target, "", false)) != 189 {
		t.Errorf("got %+v after the revision %d, or keys of other resources", seal, last)
	}
	if key := pods + "299"; f.content(f.target, key, true)[key] != f.content(f.source, key, true)[key] {
		t.Error("the seed has changed a revision")
	}
	f.put(f.target, pods+"new", "")
	_, err = f.cleanup(true)
	wantReason(t, err, agentapi.ReasonTargetInUse)
	if err := f.Unseal(ctx, "a"); !strings.Contains(fmt.Sprint(err), agentapi.ReasonTargetInUse) {
		t.Errorf("unsealing a target in use: %v", err)
	}

	f.put(f.source, pods+"z", "")
	_, err = f.cleanup(false)
	wantReason(t, err, agentapi.ReasonSourceWritten)
	f.done(f.source.Delete(ctx, pods+"z"))
	for _, want := range []int64{189, 0} {
		if result, err := f.cleanup(false); err != nil || result.Keys != want || len(f.content(f.source, "", false)) != 10 {
			t.Errorf("cleanup deleted %d keys, want %d: %v", result.Keys, want, err)
		}
	}
}

// A cluster that was a migration's target has the gateway's outcome, and may have a filler key. Neither is JSON.
func TestCleanupOfAFormerTarget(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	f.Prefix = pods
	f.put(f.source, agentapi.MigrationKeyPrefix+"fences/earlier-1", "Switched")
	f.put(f.source, agentapi.MigrationKeyPrefix+"earlier"+fillerSuffix, "")
	f.put(f.source, agentapi.MigrationKeyPrefix+"damaged", "{")
	f.fill(pods, 10)
	f.start()
	f.mustSeal("a")
	_, err := f.cleanup(false)
	wantReason(t, err, agentapi.ReasonInvalidConfig)
	f.done(f.source.Delete(t.Context(), agentapi.MigrationKeyPrefix+"damaged"))
	if result, err := f.cleanup(false); err != nil || result.Keys != 10 {
		t.Errorf("cleanup deleted %d keys, want 10: %v", result.Keys, err)
	}
}

func TestRollbackOfASplit(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	f.Prefix = pods
	f.fill(pods, 10)
	other := f.put(f.source, "/registry/minions/a", "")
	f.start()
	f.mustSeal("a")
	f.done(f.target.Delete(t.Context(), pods+"1"))
	last := f.put(f.target, pods+"2", "x")
	forward := f.Migration

	f.reverse()
	f.start()
	if seal := f.mustSeal("b"); seal.MinRevision <= last {
		t.Errorf("got %+v after the revision %d", seal, last)
	}
	f.wantEqual(false)
	if response, err := f.target.Get(t.Context(), "/registry/minions/a", clientv3.WithRev(other)); err != nil || response.Count != 1 {
		t.Errorf("the rollback has touched other keys or their history: %v", err)
	}
	f.Migration = forward
	_, err := f.cleanup(false)
	wantReason(t, err, agentapi.ReasonSourceWritten)
}

func TestRollbackFromAnEmptiedCluster(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	f.fill(pods, 10)
	f.start()
	f.mustSeal("a")
	f.reverse()
	f.done(f.source.Delete(t.Context(), "", clientv3.WithPrefix()))
	f.start()
	status := f.await(func(s agentapi.MigrateStatus) bool { return s.Refusal != nil || s.Phase == agentapi.MigrateReady })
	if left := len(f.content(f.target, pods, false)); left != 10 {
		t.Fatalf("the rollback has left %d of 10 keys", left)
	}
	wantReason(t, status.Refusal, agentapi.ReasonNotSealed)
}

func TestRollbackNamesADamagedState(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	f.fill(pods, 10)
	f.start()
	f.mustSeal("a")
	f.reverse()
	f.done(f.source.Delete(t.Context(), agentapi.MigrationKeyPrefix, clientv3.WithPrefix()))
	f.put(f.source, agentapi.MigrationKeyPrefix+"a", "{")
	f.start()
	status := f.await(func(s agentapi.MigrateStatus) bool { return s.Refusal != nil || s.Phase == agentapi.MigrateReady })
	wantReason(t, status.Refusal, agentapi.ReasonInvalidConfig)
}

func TestDiscard(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	// Small keys make the pages grow, until one is too large for the values that follow.
	f.fill("/a/", 100)
	for i := range 14 {
		f.put(f.source, fmt.Sprint("/b/", i), strings.Repeat("x", 1<<20))
	}
	f.start()
	if v := f.awaitPhase(agentapi.MigrateReady).Verification; v.Keys != 114 {
		t.Errorf("got %+v", v)
	}
	f.wantEqual(false)
	f.done(f.cleanup(true))
	f.put(f.source, "/c", "")
	f.await(func(s agentapi.MigrateStatus) bool {
		return s.Refusal != nil && strings.Contains(s.Refusal.Message, "discarded")
	})
	if left := f.content(f.target, "", false); len(left) > 0 {
		t.Errorf("%d keys are left", len(left))
	}
}

func TestPreflight(t *testing.T) {
	t.Parallel()
	f, ctx := newFixture(t, "--quota-backend-bytes=1048576"), t.Context()
	f.fill(pods, 3)
	revision := f.put(f.source, "/large", strings.Repeat("x", 1<<20))
	check := func(change func(*Options)) (agentapi.Result, error) {
		o := f.Options
		o.Preflight, o.Prefix = true, pods
		change(&o)
		return Run(ctx, o, f.log())
	}
	if result, err := check(func(*Options) {}); err != nil || result.Keys != 3 || result.Revision != revision ||
		result.StoredBytes <= result.SizeBytes {
		t.Errorf("got %+v: %v", result, err)
	}
	for reason, change := range map[string]func(*Options){
		agentapi.ReasonInsufficientQuota: func(o *Options) { o.Prefix = "" },
		agentapi.ReasonClusterMismatch:   func(o *Options) { o.Target = o.Source },
		agentapi.ReasonEtcdUnreachable:   func(o *Options) { o.Target.Endpoints = []string{"http://" + etcdtest.Address(t)} },
		agentapi.ReasonInvalidConfig:     func(o *Options) { o.Seed, o.Overwrite = true, true },
		agentapi.ReasonVersionMismatch:   func(o *Options) { o.FromV2 = true },
		agentapi.ReasonTargetNotEmpty:    func(o *Options) { o.Source, o.Target = o.Target, o.Source },
	} {
		_, err := check(change)
		wantReason(t, err, reason)
	}
	for client, want := range map[*clientv3.Client]int64{f.source: revision, f.target: 1} {
		if response, err := client.Get(ctx, "a"); err != nil || response.Header.Revision != want {
			t.Errorf("preflight has written: %v, %v", response, err)
		}
	}
	f.done(f.source.UserAdd(ctx, "root", "secret"))
	f.done(f.source.UserGrantRole(ctx, "root", "root"))
	f.done(f.source.AuthEnable(ctx))
	_, err := check(func(*Options) {})
	wantReason(t, err, agentapi.ReasonAuthMismatch)
}

func TestImportedClustersWithPasswords(t *testing.T) {
	t.Parallel()
	f, ctx := newFixture(t), t.Context()
	source := etcdtest.Start(t, etcdtest.Options{Members: 3})
	dir := t.TempDir()
	must(t, os.WriteFile(filepath.Join(dir, agentapi.UsernameFile), []byte("root"), 0o600),
		os.WriteFile(filepath.Join(dir, agentapi.PasswordFile), []byte("secret"), 0o600))
	login := func(c *clientv3.Client) *clientv3.Client {
		f.done(c.UserAdd(ctx, "root", "secret"))
		f.done(c.UserGrantRole(ctx, "root", "root"))
		f.done(c.AuthEnable(ctx))
		c, err := clientv3.New(clientv3.Config{Endpoints: c.Endpoints(), Username: "root", Password: "secret"})
		must(t, err)
		t.Cleanup(func() { c.Close() })
		return c
	}
	f.source, f.target = login(source.Client(source.Endpoints()[0])), login(f.target)
	f.Source, f.Target.CredentialsDir = agentapi.Etcd{Endpoints: source.Endpoints(), CredentialsDir: dir}, dir
	f.fill(pods, 10, clientv3.WithLease(f.grant(600)))
	o := f.Options
	o.Preflight = true
	f.done(Run(ctx, o, f.log()))
	f.start()
	f.awaitPhase(agentapi.MigrateReady)
	source.Members[1].Kill()
	etcdtest.Eventually(t, func(ctx context.Context) error {
		_, err := f.source.Put(ctx, pods+"1", "x")
		return err
	})
	f.mustSeal("a")
	f.wantEqual(false)
}

func TestIdentify(t *testing.T) {
	pod, err := (&corev1.Pod{Namespace: "ns", Name: "a", GenerateName: "x", UID: "1"}).Marshal()
	must(t, err)
	envelope, err := (&runtime.Unknown{APIVersion: "v1", Kind: "Pod", Raw: pod}).Marshal()
	must(t, err)
	for _, c := range []struct{ path, value, want string }{
		{"x/y", "k8s\x00" + string(envelope), "ns/a/1"},
		{"x/y", `{"metadata":{"name":"a","uid":"1"}}`, "/a/1"},
		{"ns/a", "k8s:enc:aescbc:v1:key:\xff", "ns/a/"},
		{"a", "k8s:enc:aescbc:v1:key:\xff", "/a/"},
		{"a", "k8s\x00\x12\xff", "//"},
	} {
		if namespace, name, uid := identify(c.path, []byte(c.value)); namespace+"/"+name+"/"+uid != c.want {
			t.Errorf("%q: got %s/%s/%s, want %s", c.value, namespace, name, uid, c.want)
		}
	}
}

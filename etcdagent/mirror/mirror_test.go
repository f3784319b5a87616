package mirror

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/metapilot/metapilot/etcdagent/internal/replica"
	"github.com/metapilot/metapilot/internal/contract/agentapi"
	"github.com/metapilot/metapilot/internal/testing/etcdtest"
)

func isLeader(s agentapi.MirrorStatus) bool   { return s.Leader }
func isPromoted(s agentapi.MirrorStatus) bool { return s.Promoted }

// churn writes pairs of keys that are always equal, and deletes others.
func (f *fixture) churn() (stop func()) {
	return background(f.t, func(ctx context.Context) error {
		for i := 0; replica.Sleep(ctx, 5*time.Millisecond) == nil; i++ {
			do(f.t, f.from, clientv3.OpPut("/a/pair", fmt.Sprint(i)), clientv3.OpPut("/z/pair", fmt.Sprint(i)),
				clientv3.OpPut(fmt.Sprint("/churn/", i%50), "x"), clientv3.OpDelete(fmt.Sprint("/churn/", (i+25)%50)))
		}
		return nil
	})
}

func TestResumesAfterFailures(t *testing.T) {
	f := newFixture(t)
	fill(t, f.from, "/registry/pods/ns/", 20)
	for i := range 6 { // These follow small values, so a page exceeds its limit.
		put(t, f.from, fmt.Sprint("/registry/pods/ns/large", i), strings.Repeat("v", 1200<<10))
	}
	for _, key := range []string{"\x00", "\xff\xff", "/registry/health", compactionKey, "/stable"} {
		put(t, f.from, key, "")
	}
	stopChurn := f.churn()
	first := f.start()
	base := awaitSynced(t, first).Revision
	second := f.start()
	first.stop()
	await(t, second, "a takeover", isLeader)
	f.target.Members[0].Kill()
	f.target.Members[0].Start()
	awaitSynced(t, second)
	stopChurn()
	f.requireEqual(second)
	if s := second.Status(); s.CopiedKeys != 0 || s.Revision <= base {
		t.Errorf("the second replica has copied keys, or not advanced: %+v", s)
	}
	f.requireWholeRevisions()

	f.link.cut(true)
	awaitRefusal(t, second, agentapi.ReasonSourceUnreachable, "the source")
	put(t, f.from, "/registry/pods/ns/0-0", "changed")
	deleted := do(t, f.from, clientv3.OpDelete("/registry/pods/ns/1", clientv3.WithPrefix())).Header.Revision
	_, err := f.from.Compact(t.Context(), deleted)
	must(t, err)
	f.link.cut(false)
	f.requireEqual(second)
	if version := get(t, f.to, "/stable").Kvs[0].Version; version != 1 || second.Status().CopiedKeys == 0 {
		t.Errorf("after a compaction, an unchanged key has version %d, or nothing was copied", version)
	}
}

// requireWholeRevisions looks at every recent state of the target for half of a transaction.
func (f *fixture) requireWholeRevisions() {
	now := get(f.t, f.to, "/a/pair").Header.Revision
	for revision := now - 10; revision <= now; revision++ {
		s, z := get(f.t, f.to, "/a/pair", clientv3.WithRev(revision)), get(f.t, f.to, "/z/pair", clientv3.WithRev(revision))
		if len(s.Kvs)+len(z.Kvs) == 2 && string(s.Kvs[0].Value) != string(z.Kvs[0].Value) {
			f.t.Errorf("at revision %d the pair is %s and %s", revision, s.Kvs[0].Value, z.Kvs[0].Value)
		}
	}
}

func TestLeasesAndPromotionWithoutSource(t *testing.T) {
	f := newFixture(t)
	revoked, kept := grant(t, f.from, 600), grant(t, f.from, 700)
	fill(t, f.from, "/events/revoked/", 3, clientv3.WithLease(revoked))
	a := f.start()
	f.requireEqual(a)
	fill(t, f.from, "/events/kept/", 2, clientv3.WithLease(kept))
	_, err := f.from.Revoke(t.Context(), revoked) // One revision with more deletions than a transaction takes.
	must(t, err)
	f.requireEqual(a)
	a.stop()
	a = f.start() // A new leader collects leases at once.
	f.awaitLeases(kept)

	short := grant(t, f.from, 10)
	keepAlive, err := f.from.KeepAlive(t.Context(), short)
	must(t, err)
	<-keepAlive
	mirrored := put(t, f.from, "/session", "x", clientv3.WithLease(short))
	f.requireEqual(a)
	f.link.cut(true)
	lost := put(t, f.from, "/lost", "x")
	awaitRefusal(t, a, agentapi.ReasonSourceUnreachable, "")
	a.Promote(false)
	s := await(t, a, "the promotion", isPromoted)
	if s.SourceReachable || s.Revision != mirrored || s.SyncedUntil.IsZero() {
		t.Errorf("got %+v, want an unreachable source and revision %d", s, mirrored)
	}
	f.requireHigherRevisions(lost)
	f.awaitLeases(kept) // The short one expires.
	lease, err := f.to.TimeToLive(t.Context(), kept, clientv3.WithAttachedKeys())
	if must(t, err); lease.GrantedTTL != 700 || len(lease.Keys) != 200 || len(content(t, f.to)) != 200 {
		t.Errorf("the lease has TTL %d and %d keys, and the target %d keys", lease.GrantedTTL, len(lease.Keys), len(content(t, f.to)))
	}

	f.link.cut(false)
	await(t, f.start(), "a replica that returns to see the promotion", isPromoted)
	if get(t, f.to, "/lost").Count != 0 {
		t.Error("a replica has written to the promoted target")
	}
}

func (f *fixture) awaitLeases(only clientv3.LeaseID) {
	f.t.Helper()
	etcdtest.Eventually(f.t, func(ctx context.Context) error {
		list, err := f.to.Leases(ctx)
		if err == nil && (len(list.Leases) != 1 || list.Leases[0].ID != only) {
			err = fmt.Errorf("the target has the leases %v, want only %d", list.Leases, only)
		}
		return err
	})
}

// requireHigherRevisions checks what a client of the source sees in the target.
func (f *fixture) requireHigherRevisions(seen int64) {
	f.t.Helper()
	for _, kv := range get(f.t, f.to, "\x00", clientv3.WithFromKey()).Kvs {
		if kv.ModRevision <= seen {
			f.t.Errorf("key %q has revision %d, and the source has served %d", kv.Key, kv.ModRevision, seen)
		}
	}
	ctx, cancel := context.WithTimeout(f.t.Context(), etcdtest.Timeout)
	defer cancel()
	if response := <-f.to.Watch(ctx, "/", clientv3.WithPrefix(), clientv3.WithRev(seen+1)); !errors.Is(response.Err(), rpctypes.ErrCompacted) {
		f.t.Errorf("a watch that resumes got %v, want to be told to list again", response.Err())
	}
}

func TestDelayedWriteOfStaleReplicaIsFenced(t *testing.T) {
	f := newFixture(t)
	direct, slow := f.options.Target.Endpoints, newLink(t, f.target.Members[0].ClientURL)
	f.options.Target.Endpoints = []string{slow.url}
	stale := f.start()
	awaitSynced(t, stale)
	f.options.Target.Endpoints = direct
	slow.hold(true)
	put(t, f.from, "/key", "outdated")
	slow.awaitHeld(t, "outdated")
	next := f.start()
	await(t, next, "a takeover", isLeader)
	put(t, f.from, "/key", "current")
	f.requireEqual(next)
	slow.hold(false)
	await(t, stale, "the stale replica to follow", func(s agentapi.MirrorStatus) bool {
		return !s.Leader && s.Revision == next.Status().Revision
	})
	f.requireEqual(next)
}

func TestPromotionIsResumedInTheMiddleOfALease(t *testing.T) {
	f := newFixture(t)
	lease := grant(t, f.from, 900)
	fill(t, f.from, "/leased/", 1, clientv3.WithLease(lease))
	a := f.start()
	f.requireEqual(a)
	a.stop()
	// The state that a replica leaves if it is killed after it has parked one key.
	target, err := a.target.Connect(t.Context())
	must(t, err)
	defer target.Close()
	s, err := load(t.Context(), target, 0)
	must(t, err, target.Grant(t.Context(), int64(lease)^parkedMask, parkedTTL+900))
	put(t, f.to, "/leased/0-0", "", clientv3.WithIgnoreValue(), clientv3.WithLease(lease^parkedMask))
	s.owner.Phase = promoting
	_, err = writer{target, s.epoch}.writeOwner(t.Context(), s.owner, nil)
	must(t, err)

	await(t, f.start(), "the promotion", isPromoted)
	f.awaitLeases(lease)
	got, err := f.to.TimeToLive(t.Context(), lease, clientv3.WithAttachedKeys())
	if must(t, err); got.GrantedTTL != 900 || len(got.Keys) != 100 {
		t.Errorf("the lease has TTL %d and %d keys", got.GrantedTTL, len(got.Keys))
	}
}

func TestSourceThatWentBackIsNotFollowed(t *testing.T) {
	f := newFixture(t)
	fill(t, f.from, "/old/", 3)
	a := f.start()
	f.requireEqual(a)
	f.source.Members[0].Wipe() // It returns with the same cluster ID.
	f.source.Members[0].Start()
	awaitRefusal(t, a, agentapi.ReasonClusterMismatch, "went back from revision 4 to 1")
	fill(t, f.from, "/new/", 5)
	a.stop()
	a = f.start()
	awaitRefusal(t, a, agentapi.ReasonClusterMismatch, "went back")
	a.Promote(false)
	if s := await(t, a, "the promotion", isPromoted); s.SourceReachable || len(content(t, f.to)) != 300 {
		t.Errorf("got %+v and %d keys, want the old data and an unknown loss", s, len(content(t, f.to)))
	}
}

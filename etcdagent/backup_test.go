package etcdagent_test

import (
	"context"
	"fmt"
	"io"
	"math/rand/v2"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/etcdagent/backup"
	"github.com/metapilot/metapilot/etcdagent/restore"
	"github.com/metapilot/metapilot/internal/contract/agentapi"
	"github.com/metapilot/metapilot/internal/credentials/pki"
	"github.com/metapilot/metapilot/internal/testing/etcdtest"
	"github.com/metapilot/metapilot/internal/testing/testseed"
)

// churn makes every kind of change, and returns the last revision.
func (r *rig) churn(random *rand.Rand, n int) int64 {
	ctx, key := r.t.Context(), func() string { return fmt.Sprintf("/registry/%d/%d", random.IntN(4), random.IntN(8)) }
	for i := range n {
		var err error
		switch random.IntN(8) {
		case 0:
			_, err = r.Delete(ctx, key())
		case 1:
			_, err = r.Delete(ctx, fmt.Sprint("/registry/", random.IntN(4)), clientv3.WithPrefix())
		case 2:
			_, err = r.Txn(ctx).Then(clientv3.OpPut("\xff\x00z", ""), clientv3.OpDelete(key()), clientv3.OpPut("\x00", "a")).Commit()
		case 3:
			lease, grantErr := r.Grant(ctx, 3600)
			must(r.t, grantErr)
			r.put(key(), "leased", clientv3.WithLease(lease.ID))
			if r.put(key(), "leased", clientv3.WithLease(lease.ID)); random.IntN(2) == 0 {
				_, err = r.Revoke(ctx, lease.ID)
			}
		default:
			r.put(key(), fmt.Sprint("value ", i))
		}
		must(r.t, err)
	}
	return r.put("last", "write")
}

func TestEveryRevisionIsRestoredExactly(t *testing.T) {
	t.Parallel()
	r, random := newRig(t, etcdtest.Options{TLS: true}), rand.New(rand.NewPCG(testseed.Get(t), 0))
	r.encrypt()
	r.options.HashInterval = time.Millisecond
	first := r.churn(random, 10)
	agent := r.startAgent()
	agent.catchUp()
	r.churn(random, 25)
	agent.snapshot("second")
	last := r.churn(random, 25)
	agent.catchUp()
	for revision := first; revision <= last; revision++ {
		r.wantRestored(restore.Request{Revision: revision}, revision)
	}
	for _, revision := range []int64{first - 1, last + 1} {
		_, err := r.verify(restore.Request{Revision: revision})
		wantReason(t, err, agentapi.ReasonOutOfRange)
	}
	// The replayed data must have etcd's own hash, also after a compaction that the backup knows nothing of.
	for range 3 {
		_, err := r.Compact(t.Context(), last-random.Int64N(3))
		must(t, err)
		last = r.churn(random, 10)
		agent.catchUp()
		r.waitVerified(last)
	}
}

func (r *rig) waitVerified(revision int64) {
	etcdtest.Eventually(r.t, func(context.Context) error {
		if result := r.wantRestored(restore.Request{}, revision); result.VerifiedRevision != revision {
			return fmt.Errorf("verified revision %d of %d", result.VerifiedRevision, revision)
		}
		return nil
	})
}

func TestRevisionsThatEtcdSplitsStayWhole(t *testing.T) {
	t.Parallel()
	r := newRig(t, etcdtest.Options{Flags: []string{"--max-request-bytes=200000"}})
	agent := r.startAgent()
	agent.catchUp()
	agent.stop()
	for i := range 20 {
		r.put(fmt.Sprint("large/", i, strings.Repeat("k", 100_000)), "v")
	}
	agent = r.startAgent()
	deleted, err := r.Delete(t.Context(), "large/", clientv3.WithPrefix())
	must(t, err)
	agent.catchUp()
	agent.stop()
	r.startAgent().catchUp() // It compares the split revision with etcd's.
	r.wantRestored(restore.Request{}, deleted.Header.Revision)
	r.wantRestored(restore.Request{Revision: deleted.Header.Revision - 1}, deleted.Header.Revision-1)
	if chains := r.chains(); len(chains) != 1 {
		t.Errorf("the agent did not resume its chain: %+v", chains)
	}
}

func TestRestoreByTime(t *testing.T) {
	t.Parallel()
	r, before := newRig(t, etcdtest.Options{}), time.Now()
	agent := r.startAgent()
	agent.catchUp() // The first time that it reports can precede the snapshot, and so cannot be restored.
	times := map[int64]time.Time{1: agent.catchUp().BackedUpUntil}
	for i := range 3 {
		revision := r.put("key", fmt.Sprint(i))
		agent.catchUp()
		times[revision] = agent.catchUp().BackedUpUntil
	}
	for revision, at := range times {
		r.wantRestored(restore.Request{Time: at}, revision)
	}
	for _, at := range []time.Time{before, time.Now().Add(time.Hour)} {
		_, err := r.verify(restore.Request{Time: at})
		wantReason(t, err, agentapi.ReasonOutOfRange)
	}
}

func TestCompactionGapStartsANewChain(t *testing.T) {
	t.Parallel()
	r := newRig(t, etcdtest.Options{})
	agent := r.startAgent()
	agent.catchUp()
	stored := r.put("key", "stored")
	agent.catchUp()
	agent.stop()
	lost := r.put("key", "in the gap")
	_, err := r.Compact(t.Context(), r.put("key", "after the gap"))
	must(t, err)
	agent = r.startAgent()
	agent.catchUp()
	last := r.put("other", "value")
	agent.catchUp()
	r.wantRestored(restore.Request{}, last)
	_, err = r.verify(restore.Request{Revision: lost})
	wantReason(t, err, agentapi.ReasonOutOfRange)
	if result, err := r.verify(restore.Request{Revision: stored}); err != nil || result.HighestRevision != last {
		t.Errorf("before the gap: %+v, %v", result, err)
	}
}

func TestEmptiedClusterNeverReplacesTheBackup(t *testing.T) {
	t.Parallel()
	for name, writes := range map[string]int{"lower revision": 0, "same keys and a higher revision": 4} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			r := newRig(t, etcdtest.Options{})
			r.options.Chains = 1
			agent := r.startAgent()
			agent.catchUp()
			r.put("key", "precious")
			agent.catchUp()
			agent.stop()
			want, err := r.verify(restore.Request{})
			must(t, err)

			r.etcd.Members[0].Wipe()
			r.etcd.Members[0].Start()
			r.etcd.WaitReady()
			r.Client = r.etcd.Client()
			for range writes {
				r.put("key", "worthless")
			}
			agent = r.startAgent()
			agent.waitRefusal(agentapi.ReasonClusterMismatch)
			agent.stop()
			r.put("key", "worthless")
			_, err = r.Compact(t.Context(), r.put("key", "the evidence is gone"))
			must(t, err)
			r.startAgent().waitRefusal(agentapi.ReasonClusterMismatch)
			if got, err := r.verify(restore.Request{}); err != nil || got.Hash != want.Hash {
				t.Errorf("got %+v, %v, want the hash %s", got, err, want.Hash)
			}
		})
	}
}

func TestStoreHasOneOwnerAndOneWriter(t *testing.T) {
	t.Parallel()
	r := newRig(t, etcdtest.Options{})
	first := r.startAgent()
	first.catchUp()
	stranger := *r
	stranger.options.Owner = "tenant-b"
	stranger.startAgent().waitRefusal(agentapi.ReasonForeign)
	stranger.options.Owner, stranger.options.ClusterID = r.options.Owner, "abc"
	stranger.startAgent().waitRefusal(agentapi.ReasonClusterMismatch)
	first.catchUp()

	second := r.startAgent()
	var winner *runningAgent
	first.waitFor(func(s backup.Status) bool {
		for status, other := range map[*agentapi.Refusal]*runningAgent{s.Refusal: second, second.Status().Refusal: first} {
			if status != nil && status.Reason == agentapi.ReasonConflict {
				winner = other
			}
		}
		return winner != nil
	})
	revision := r.put("key", "value")
	winner.catchUp()
	r.wantRestored(restore.Request{}, revision)
}

func TestBackedUpUntilNeedsAQuorum(t *testing.T) {
	t.Parallel()
	r := newRig(t, etcdtest.Options{Members: 3})
	agent := r.startAgent()
	agent.catchUp()
	r.etcd.Members[0].Kill() // The agent starts with this member.
	r.put("key", "two of three")
	agent.catchUp()
	r.etcd.Members[2].Kill()
	lostAt := time.Now()
	if status := agent.waitRefusal(agentapi.ReasonEtcdUnreachable); status.BackedUpUntil.After(lostAt) {
		t.Errorf("backed up until %v, but the quorum was lost at %v", status.BackedUpUntil, lostAt)
	}
	r.etcd.Members[0].Start()
	revision := r.put("key", "again")
	agent.catchUp()
	r.wantRestored(restore.Request{}, revision)
	if chains := r.chains(); len(chains) != 1 {
		t.Errorf("member failures started a new chain: %+v", chains)
	}
}

func TestFailedUploadIsNotReportedAsStored(t *testing.T) {
	t.Parallel()
	r := newRig(t, etcdtest.Options{})
	agent := r.startAgent()
	agent.catchUp()
	obstacle := writeFile(t, filepath.Join(r.options.Storage.Dir, "deltas"), "not a folder")
	revision := r.put("key", "value")
	acknowledged := time.Now()
	if s := agent.waitRefusal(agentapi.ReasonStorageUnreachable); s.Revision >= revision || s.BackedUpUntil.After(acknowledged) {
		t.Errorf("revision %d is not stored, but the status is %+v", revision, s)
	}
	must(t, os.Remove(obstacle))
	agent.catchUp()
	r.wantRestored(restore.Request{}, revision)
}

func TestRetentionCountsOnlyGoodChains(t *testing.T) {
	t.Parallel()
	r := newRig(t, etcdtest.Options{})
	r.options.Chains = 2
	agent := r.startAgent()
	agent.catchUp()
	var revisions []int64
	for i := range 3 {
		revisions = append(revisions, r.put("key", fmt.Sprint(i)))
		agent.catchUp()
		agent.snapshot(fmt.Sprint(i))
		if chains := r.chains(); i == 1 {
			must(t, os.Truncate(filepath.Join(r.options.Storage.Dir, "snapshots", chains[len(chains)-1].ID+".snapshot"), 100))
		}
	}
	agent.catchUp()
	agent.stop()
	r.wantRestored(restore.Request{}, revisions[2])
	_, err := r.verify(restore.Request{Revision: 1})
	wantReason(t, err, agentapi.ReasonOutOfRange)

	r.options.MaxAge = time.Nanosecond
	agent = r.startAgent()
	agent.snapshot("everything has expired")
	agent.waitFor(func(backup.Status) bool {
		left, _ := filepath.Glob(filepath.Join(r.options.Storage.Dir, "snapshots", "*"))
		return len(left) == 2 && r.deltas() == 0
	})
	r.wantRestored(restore.Request{}, revisions[2])
}

func TestDamagedChainIsReplaced(t *testing.T) {
	t.Parallel()
	r := newRig(t, etcdtest.Options{})
	r.startAgent().catchUpAndStop()
	for _, pattern := range []string{"deltas/*", "snapshots/*.snapshot", "snapshots/*.json", "heads/*", "*"} {
		revision := r.put("key", pattern)
		r.startAgent().catchUpAndStop()
		paths, _ := filepath.Glob(filepath.Join(r.options.Storage.Dir, pattern))
		for _, path := range paths {
			must(t, os.RemoveAll(path))
		}
		r.startAgent().catchUpAndStop()
		r.wantRestored(restore.Request{}, revision)
	}
}

func (a *runningAgent) catchUpAndStop() {
	a.t.Helper()
	a.catchUp()
	a.stop()
}

func TestScheduleWithoutDeltas(t *testing.T) {
	t.Parallel()
	r := newRig(t, etcdtest.Options{})
	r.options.DeltaInterval, r.options.Schedule = 0, "@every 1s"
	agent := r.startAgent()
	agent.catchUp()
	revision := r.put("key", "value")
	agent.catchUpAndStop()
	r.wantRestored(restore.Request{}, revision)
	if chains := r.chains(); len(chains) < 2 || chains[0].Deltas != 0 || chains[0].Problem != nil {
		t.Errorf("got %+v, want several snapshots without deltas", chains)
	}
}

func TestCredentialsAreReloaded(t *testing.T) {
	t.Parallel()
	r := newRig(t, etcdtest.Options{TLS: true})
	r.encrypt()
	otherCA, err := pki.NewAuthority("other", time.Now(), time.Hour)
	must(t, err)
	r.options.EtcdCredentialsDir, _ = etcdtest.IssueDir(t, otherCA)
	agent := r.startAgent()
	agent.waitRefusal(agentapi.ReasonEtcdUnreachable)
	for name, data := range map[string][]byte{"ca.crt": r.etcd.CA.Cert, "tls.crt": r.etcd.ClientPair.Cert, "tls.key": r.etcd.ClientPair.Key} {
		writeFile(t, filepath.Join(r.options.EtcdCredentialsDir, name), string(data))
	}
	first := agent.catchUp().LastSnapshot.Time

	writeFile(t, r.options.BundleFile, "renewed")
	writeFile(t, r.options.Storage.KeyFile, newKey(t))
	agent.waitFor(func(s backup.Status) bool { return s.LastSnapshot != nil && s.LastSnapshot.Time.After(first) })
	agent.waitFor(func(s backup.Status) bool {
		return s.CredentialsDigest == v1alpha1.CredentialsDigest([]byte("renewed"))
	})
	r.wantRestored(restore.Request{}, 1)
	if bundle, _, err := r.backup().Bundle(t.Context(), restore.Request{}); string(bundle) != "renewed" {
		t.Errorf("got the bundle %q, %v", bundle, err)
	}
}

func TestPassword(t *testing.T) {
	t.Parallel()
	r := newRig(t, etcdtest.Options{Flags: []string{"--bcrypt-cost=4"}})
	revision := r.put("key", "value")
	_, err := r.UserAdd(t.Context(), "root", "pass word")
	must(t, err)
	_, err = r.UserGrantRole(t.Context(), "root", "root")
	must(t, err)
	_, err = r.AuthEnable(t.Context())
	must(t, err)
	r.options.EtcdCredentialsDir = t.TempDir()
	agent := r.startAgent()
	agent.waitRefusal(agentapi.ReasonAccessDenied)
	writeFile(t, filepath.Join(r.options.EtcdCredentialsDir, "password"), "pass word\r\n")
	writeFile(t, filepath.Join(r.options.EtcdCredentialsDir, "username"), "root")
	agent.catchUp()
	if status := agent.catchUp(); status.Revision != revision {
		t.Errorf("got %+v, want revision %d", status, revision)
	}
}

func TestAPIAndMetrics(t *testing.T) {
	t.Parallel()
	r := newRig(t, etcdtest.Options{})
	server, client, _ := newServer(t)
	server.MetricsListen = etcdtest.Address(t)
	r.options.Server = server
	agent := r.startAgent()
	etcdtest.Eventually(t, func(ctx context.Context) error {
		if err := client.RequestSnapshot(ctx, "a&b =c"); err != nil {
			return err
		}
		if status, err := client.Status(ctx); err != nil || status.HandledRequest != "a&b =c" {
			return fmt.Errorf("status %+v: %w", status, err)
		}
		return nil
	})
	response, err := http.Get("http://" + server.MetricsListen + agentapi.MetricsPath)
	must(t, err)
	defer response.Body.Close()
	if text, _ := io.ReadAll(response.Body); !strings.Contains(string(text), `_stored_revision{etcd_cluster="fleet/a"} 1`) {
		t.Errorf("the metrics lack the revision:\n%s", text)
	}

	ca, err := os.ReadFile(filepath.Join(server.TLSDir, agentapi.CAFile))
	must(t, err)
	otherCA, err := pki.NewAuthority("other", time.Now(), time.Hour)
	must(t, err)
	_, pair := etcdtest.IssueDir(t, otherCA)
	stranger, err := agentapi.NewClient("https://"+server.Listen, ca, pair.Cert, pair.Key)
	must(t, err)
	if _, err := stranger.Status(t.Context()); err == nil {
		t.Error("a client of another CA got the status")
	}
	agent.stop()
	r.startAgent().waitFor(func(s backup.Status) bool { return s.HandledRequest == "a&b =c" })
}

// newServer returns options for an agent's API, a client, and a directory with the client's certificate.
func newServer(t *testing.T) (agentapi.Server, *agentapi.Client, string) {
	ca, err := pki.NewAuthority("agent", time.Now(), 24*time.Hour)
	must(t, err)
	server := agentapi.Server{Listen: etcdtest.Address(t)}
	server.TLSDir, _ = etcdtest.IssueDir(t, ca, agentapi.ServerName)
	dir, pair := etcdtest.IssueDir(t, ca)
	client, err := agentapi.NewClient("https://"+server.Listen, ca.Cert, pair.Cert, pair.Key)
	must(t, err)
	return server, client, dir
}

package etcdagent_test

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"os"
	"path/filepath"
	"testing"

	"github.com/google/go-cmp/cmp"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"
	"go.etcd.io/etcd/etcdutl/v3/snapshot"
	"go.etcd.io/etcd/server/v3/storage/datadir"
	"go.uber.org/zap"

	"github.com/metapilot/metapilot/etcdagent/prepare"
	"github.com/metapilot/metapilot/etcdagent/restore"
	"github.com/metapilot/metapilot/etcdagent/seed"
	"github.com/metapilot/metapilot/internal/contract/agentapi"
	"github.com/metapilot/metapilot/internal/testing/etcdtest"
	"github.com/metapilot/metapilot/internal/testing/testseed"
)

func seedOptions(m *etcdtest.Member, from, id string) seed.Options {
	return seed.Options{From: from, RestoreID: id, DataDir: m.DataDir, Name: m.Name, PeerURL: m.PeerURL}
}

// seedAndStart seeds a stopped member, and checks that it starts as the announced cluster with the given content.
func (r *rig) seedAndStart(m *etcdtest.Member, o seed.Options, want map[string]string) seed.Result {
	t := r.t
	t.Helper()
	result, err := seed.Run(t.Context(), o, logger(t))
	must(t, err)
	m.Start()
	m.WaitReady()
	r.Client = r.etcd.Client(m.ClientURL)
	members, err := r.MemberList(t.Context())
	must(t, err)
	response, err := r.Get(t.Context(), "any")
	must(t, err)
	if h := response.Header; len(members.Members) != 1 || h.Revision != result.NewRevision || fmt.Sprintf("%x", h.ClusterId) != result.ClusterID {
		t.Fatalf("etcd has %v and %v, but seed reported %+v", h, members.Members, result)
	}
	if want = maps.Clone(want); want["compact_rev_key"] == "" && (o.Kubernetes || o.From != agentapi.FromEmpty) {
		want["compact_rev_key"] = fmt.Sprintf(`"0" created %d modified %[1]d version 1 lease 0`, result.NewRevision)
	}
	if diff := cmp.Diff(want, liveContent(t, r.Client, 0)); diff != "" {
		t.Fatalf("the content differs (-want +got):\n%s", diff)
	}
	watched := <-r.Watch(t.Context(), "", clientv3.WithPrefix(), clientv3.WithRev(result.NewRevision-seed.RevisionBump))
	if !errors.Is(watched.Err(), rpctypes.ErrCompacted) {
		t.Fatalf("a watch from before the restore got %v, want a compaction", watched.Err())
	}
	return result
}

func (r *rig) startPrepare(o prepare.Options) (url, clientDir string, client *agentapi.Client) {
	o.Storage, o.ScratchDir = r.options.Storage, r.t.TempDir()
	o.Server, client, clientDir = newServer(r.t)
	background(r.t, func(ctx context.Context) error {
		_, err := prepare.Run(ctx, o, logger(r.t))
		return err
	})
	etcdtest.Eventually(r.t, func(ctx context.Context) error {
		if result, err := client.Result(ctx); !result.Done {
			return fmt.Errorf("result %+v: %w", result, err)
		}
		return nil
	})
	return "https://" + o.Server.Listen, clientDir, client
}

func TestRestoreAndBackUpAgain(t *testing.T) {
	t.Parallel()
	r, random := newRig(t, etcdtest.Options{}), rand.New(rand.NewPCG(testseed.Get(t), 0))
	r.encrypt()
	r.options.Chains, r.options.HashInterval = 1, 1
	member, agent := r.etcd.Members[0], r.startAgent()
	for round := range 2 { // The second round starts from data that has been restored.
		agent.catchUp()
		r.churn(random, 15)
		lease, err := r.Grant(t.Context(), 1234)
		must(t, err)
		point := r.put("leased", "value", clientv3.WithLease(lease.ID))
		last := r.churn(random, 5)
		agent.catchUp()
		r.waitVerified(last)
		want := liveContent(t, r.Client, point)

		o := seedOptions(member, agentapi.FromPrepare, fmt.Sprint("restore-", round))
		var client *agentapi.Client
		o.PrepareURL, o.TLSDir, client = r.startPrepare(prepare.Options{Owner: r.options.Owner, Revision: point})
		if bundle, err := client.Bundle(t.Context()); string(bundle) != "CAs and keys" {
			t.Errorf("got the bundle %q, %v", bundle, err)
		}
		_, err = seed.Run(t.Context(), o, logger(t))
		wantReason(t, err, agentapi.ReasonFailed) // etcd is still running.
		member.Kill()
		result := r.seedAndStart(member, o, want)
		if result.Revision != point || result.NewRevision != last+seed.RevisionBump {
			t.Errorf("got %+v, want revision %d and a bump from %d", result, point, last)
		}
		r.wantLease(lease.ID, 1234)
		agent.catchUp()
		if _, err := r.verify(restore.Request{Revision: last}); err != nil {
			t.Errorf("retention has removed the chain from before the restore: %v", err)
		}
	}
}

func (r *rig) wantLease(id clientv3.LeaseID, ttl int64) {
	lease, err := r.TimeToLive(r.t.Context(), id, clientv3.WithAttachedKeys())
	must(r.t, err)
	if lease.GrantedTTL != ttl || len(lease.Keys) != 1 {
		r.t.Errorf("got the lease %+v, want one key and the TTL %d", lease, ttl)
	}
}

func TestExportIsAcceptedByEtcdutl(t *testing.T) {
	t.Parallel()
	r := newRig(t, etcdtest.Options{})
	agent := r.startAgent()
	agent.catchUp()
	revision := r.churn(rand.New(rand.NewPCG(testseed.Get(t), 0)), 20)
	agent.catchUpAndStop()
	path := filepath.Join(t.TempDir(), "snapshot.db")
	_, err := r.backup().Export(t.Context(), restore.Request{}, path)
	must(t, err)
	other := etcdtest.New(t, etcdtest.Options{})
	m, etcdutl := other.NewMember("restored"), snapshot.NewV3(zap.NewNop())
	if status, err := etcdutl.Status(path); err != nil || status.Revision != revision {
		t.Fatalf("etcdutl snapshot status: %+v, %v", status, err)
	}
	must(t, etcdutl.Restore(snapshot.RestoreConfig{
		SnapshotPath: path, Name: m.Name, OutputDataDir: m.DataDir, PeerURLs: []string{m.PeerURL}, InitialCluster: other.InitialCluster(),
	}))
	m.Start()
	m.WaitReady()
	if diff := cmp.Diff(liveContent(t, r.Client, 0), liveContent(t, other.Client(), 0)); diff != "" {
		t.Errorf("the content differs (-want +got):\n%s", diff)
	}
}

func TestEmptySeedOverDamagedData(t *testing.T) {
	t.Parallel()
	r := newRig(t, etcdtest.Options{})
	r.put("key", "value")
	m := r.etcd.Members[0]
	m.Stop()
	must(t, os.Truncate(datadir.ToBackendFileName(m.DataDir), int64(2*os.Getpagesize())))
	result, err := seed.Run(t.Context(), seedOptions(m, agentapi.FromSurvivor, "first"), logger(t))
	if wantReason(t, err, agentapi.ReasonNoSurvivorData); result.VolumeChanged {
		t.Error("a refusal has changed the volume")
	}
	o := seedOptions(m, agentapi.FromEmpty, "second")
	o.MinRevision = 1_800_000_000_000_000
	if result = r.seedAndStart(m, o, map[string]string{}); result.NewRevision != o.MinRevision+seed.RevisionBump {
		t.Errorf("got %+v", result)
	}
	r.put("key", "after the restore")
	want := liveContent(t, r.Client, 0)
	m.Stop()
	if again, err := seed.Run(t.Context(), o, logger(t)); err != nil || again.ClusterID != result.ClusterID {
		t.Errorf("the second run: %+v, %v", again, err)
	}
	m.Start()
	m.WaitReady()
	if diff := cmp.Diff(want, liveContent(t, r.etcd.Client(), 0)); diff != "" {
		t.Errorf("the second run has changed the data:\n%s", diff)
	}
}

// A kube-apiserver that has seen compact_rev_key panics at its next compaction if the key is gone.
func TestEmptySeedKeepsAPIServersAlive(t *testing.T) {
	t.Parallel()
	r := newRig(t, etcdtest.Options{})
	m := r.etcd.Members[0]
	m.Stop()
	o := seedOptions(m, agentapi.FromEmpty, "events")
	o.Kubernetes = true
	r.seedAndStart(m, o, map[string]string{})
}

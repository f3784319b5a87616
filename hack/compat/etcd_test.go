package compat

import (
	"bytes"
	"fmt"
	"io"
	"path/filepath"
	"strings"
	"testing"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/mvccpb"
	clientv3 "go.etcd.io/etcd/client/v3"
	"go.etcd.io/etcd/etcdutl/v3/snapshot"
	"go.uber.org/zap"

	"github.com/metapilot/metapilot/etcdagent/seed"
	"github.com/metapilot/metapilot/internal/contract/agentapi"
	"github.com/metapilot/metapilot/internal/testing/etcdtest"
)

const (
	podKeys, eventKeys = "/registry/pods/", "/registry/events/"
	// Agents store the source's cluster ID, which etcd derives from the name, the peer URL and the token. A single
	// member never connects to its peer URL.
	peerURL, clusterToken = "http://member.invalid:2380", "compat"
)

// etcd is a real cluster of one member, whose ID depends only on its name.
type etcd struct {
	*clientv3.Client
	t      *testing.T
	member *etcdtest.Member
}

func newEtcd(t *testing.T, name string) etcd {
	cluster := etcdtest.New(t, etcdtest.Options{Flags: []string{
		"--initial-advertise-peer-urls=" + peerURL, "--initial-cluster=" + name + "=" + peerURL,
		"--initial-cluster-token=" + clusterToken,
	}})
	member := cluster.NewMember(name)
	return etcd{cluster.Client(), t, member}
}

func (e etcd) start() etcd {
	e.member.Start()
	e.member.WaitReady()
	return e
}

// seed starts the member with a new data directory, as an EtcdRestore does.
func (e etcd) seed(o seed.Options) etcd {
	e.member.Kill()
	o.DataDir, o.Name, o.PeerURL = e.member.DataDir, e.member.Name, peerURL
	_, err := seed.Run(e.t.Context(), o, quiet)
	must(e.t, err)
	return e.start()
}

// restoreEtcd starts a cluster from a database.
func restoreEtcd(t *testing.T, name string, database []byte) etcd {
	e, path := newEtcd(t, name), filepath.Join(t.TempDir(), "db")
	writeFile(t, path, database)
	must(t, snapshot.NewV3(zap.NewNop()).Restore(snapshot.RestoreConfig{
		SnapshotPath: path, SkipHashCheck: true, OutputDataDir: e.member.DataDir,
		Name: name, PeerURLs: []string{peerURL}, InitialCluster: name + "=" + peerURL, InitialClusterToken: clusterToken,
	}))
	return e.start()
}

func (e etcd) database() []byte {
	stream, err := e.Snapshot(e.t.Context())
	must(e.t, err)
	defer stream.Close()
	var database bytes.Buffer
	_, err = io.Copy(&database, stream)
	must(e.t, err)
	return database.Bytes()
}

func (e etcd) access() agentapi.Etcd { return agentapi.Etcd{Endpoints: e.Endpoints()} }

// commit applies operations in one revision, and returns it.
func (e etcd) commit(ops ...clientv3.Op) int64 {
	e.t.Helper()
	response, err := e.Txn(e.t.Context()).Then(ops...).Commit()
	must(e.t, err)
	return response.Header.Revision
}

// lease grants a lease that outlasts any test.
func (e etcd) lease(id int64) clientv3.OpOption {
	e.t.Helper()
	_, err := pb.NewLeaseClient(e.ActiveConnection()).LeaseGrant(e.t.Context(), &pb.LeaseGrantRequest{ID: id, TTL: 86400})
	must(e.t, err)
	return clientv3.WithLease(clientv3.LeaseID(id))
}

// writeFirstKeys writes revisions 2 and 3.
func (e etcd) writeFirstKeys() {
	e.commit(clientv3.OpPut(podKeys+"kept", "first"), clientv3.OpPut(podKeys+"changed", "first"),
		clientv3.OpPut(podKeys+"deleted", "first"))
	e.commit(clientv3.OpPut(eventKeys+"leased", "first", e.lease(0x11)), clientv3.OpPut("/other", "\x00\xff"))
}

// writeLaterKeys writes two more revisions, which leave the events alone.
func (e etcd) writeLaterKeys() {
	e.commit(clientv3.OpPut(podKeys+"changed", "later"), clientv3.OpDelete(podKeys+"deleted"))
	e.commit(clientv3.OpPut(podKeys+"added", "later", e.lease(0x22)))
}

// contentFacts describes the clients' keys and their leases.
func (e etcd) contentFacts(path string, withRevisions bool) (facts []string) {
	e.t.Helper()
	response, err := e.Get(e.t.Context(), "", clientv3.WithPrefix())
	must(e.t, err)
	for _, kv := range response.Kvs {
		if strings.HasPrefix(string(kv.Key), "/metapilot.io/") || string(kv.Key) == "compact_rev_key" { // The agents write these.
			continue
		}
		facts = append(facts, path+": "+describeKey(kv, withRevisions))
		if kv.Lease != 0 {
			lease, err := e.TimeToLive(e.t.Context(), clientv3.LeaseID(kv.Lease))
			must(e.t, err)
			facts[len(facts)-1] += fmt.Sprintf(", TTL %d", lease.GrantedTTL)
		}
	}
	return append(facts, fmt.Sprintf("%s: %d keys", path, len(facts)))
}

func describeKey(kv *mvccpb.KeyValue, withRevisions bool) string {
	text := fmt.Sprintf("%s = %q, lease %x", kv.Key, kv.Value, kv.Lease)
	if withRevisions {
		text += fmt.Sprintf(", created %d, modified %d, version %d", kv.CreateRevision, kv.ModRevision, kv.Version)
	}
	return text
}

// withoutField renames a JSON field wherever a database has it, and keeps the length of the values.
func withoutField(t *testing.T, database []byte, field string) []byte {
	t.Helper()
	return replaced(t, database, `"`+field+`":`, `"`+strings.Repeat("x", len(field))+`":`)
}

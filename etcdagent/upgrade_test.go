package etcdagent_test

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/metapilot/metapilot/etcdagent/internal/format"
	"github.com/metapilot/metapilot/etcdagent/internal/store"
	"github.com/metapilot/metapilot/etcdagent/restore"
	"github.com/metapilot/metapilot/internal/contract/agentapi"
	"github.com/metapilot/metapilot/internal/testing/etcdtest"
)

// continueFixture returns a copy of a fixture, and an etcd with its history. The last write has the given value.
func continueFixture(t *testing.T, folder, lastValue string) *fixture {
	f, r := copyFixture(t, folder), newRig(t, etcdtest.Options{})
	if r.options.Storage, f.rig = f.options.Storage, r; strings.HasSuffix(folder, "plain") {
		r.options.Storage.KeyFile = ""
	}
	r.put("a", "first")
	r.put("b", "second")
	lease, err := pb.NewLeaseClient(r.ActiveConnection()).LeaseGrant(t.Context(), &pb.LeaseGrantRequest{ID: 0x1234, TTL: 3600})
	must(t, err)
	r.put("c", "leased", clientv3.WithLease(0x1234))
	_, err = r.Txn(t.Context()).Then(clientv3.OpDelete("a"), clientv3.OpPut("b", "changed")).Commit()
	must(t, err)
	r.put("d", lastValue)
	f.editHead(func(h *format.Head) { h.ClusterID = fmt.Sprintf("%x", lease.Header.ClusterId) })
	return f
}

func TestFormat1BackupContinuesWithoutAGap(t *testing.T) {
	t.Parallel()
	for _, name := range []string{"plain", "encrypted", "public key"} {
		t.Run(name, func(t *testing.T) {
			f := continueFixture(t, "v1/"+strings.Replace(name, "public key", "encrypted", 1), "last")
			f.put("e", "written during the upgrade")
			writer := f.rig
			if name == "public key" {
				writer = f.withPublicKey()
			}
			agent := writer.startAgent()
			agent.catchUp()
			last := f.put("f", "written afterwards")
			agent.catchUpAndStop()

			for revision := int64(2); revision <= last; revision++ {
				f.wantRestored(restore.Request{Revision: revision}, revision)
			}
			if result, err := f.try(); err != nil || result.Revision != last || result.HasBundle != (name != "plain") {
				t.Errorf("got %+v, %v", result, err)
			}
			if chains := f.chains(); len(chains) != 2 || chains[1].Problem != nil {
				t.Errorf("the chain was not continued: %+v", chains)
			}
			// An older release must not take the deltas that it knows for the whole backup.
			_, err := os.Stat(filepath.Join(f.options.Storage.Dir, store.V1HeadName))
			if fence := f.read("snapshots/0000000000-*.json"); err == nil || !strings.Contains(string(fence), `"format": 2`) {
				t.Errorf("format 1 is still readable: %v, %s", err, fence)
			}
		})
	}
}

func TestFormat1DigestRevealsAnotherHistory(t *testing.T) {
	t.Parallel()
	continueFixture(t, "v1/encrypted", "another").startAgent().waitRefusal(agentapi.ReasonClusterMismatch)
}

func TestRetentionRemovesFormat1(t *testing.T) {
	t.Parallel()
	f := continueFixture(t, "v1/encrypted", "last")
	f.options.BundleFile = writeFile(t, filepath.Join(t.TempDir(), "bundle"), "renewed")
	f.options.Chains = 1
	agent := f.startAgent()
	for _, request := range []string{"first", "second", "third"} {
		agent.snapshot(request)
	}
	agent.catchUpAndStop()
	bundle, _, err := f.backup().Bundle(t.Context(), restore.Request{})
	_, oldErr := os.Stat(filepath.Join(f.options.Storage.Dir, store.V1BundleName))
	if string(bundle) != "renewed" || oldErr == nil || f.deltas() != 0 {
		t.Errorf("got the bundle %q (%v), the old one (%v) and %d deltas", bundle, err, oldErr, f.deltas())
	}
	f.wantRestored(restore.Request{}, 6)
}

func TestFormat2DetectsALostEnd(t *testing.T) {
	for pattern, reason := range map[string]string{
		"deltas/*":      agentapi.ReasonMissingDelta,
		"heads/*":       agentapi.ReasonTruncated,
		"credentials/*": agentapi.ReasonMissingBundle,
	} {
		f := copyFixture(t, "v2/encrypted")
		f.remove(pattern)
		_, err := f.try()
		wantReason(t, err, reason)
	}
}

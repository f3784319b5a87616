package etcdagent_test

import (
	"bytes"
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"filippo.io/age"

	"github.com/metapilot/metapilot/etcdagent/backup"
	"github.com/metapilot/metapilot/etcdagent/prepare"
	"github.com/metapilot/metapilot/etcdagent/restore"
	"github.com/metapilot/metapilot/internal/contract/agentapi"
	"github.com/metapilot/metapilot/internal/testing/etcdtest"
)

// withPublicKey returns a copy of the rig that lacks the private key.
func (r *rig) withPublicKey() *rig {
	text, err := os.ReadFile(r.options.Storage.KeyFile)
	must(r.t, err)
	keys, err := age.ParseIdentities(bytes.NewReader(text))
	must(r.t, err)
	public := *r
	recipient := keys[0].(*age.X25519Identity).Recipient()
	public.options.Storage.KeyFile = writeFile(r.t, filepath.Join(r.t.TempDir(), "recipient"), recipient.String())
	return &public
}

func (r *rig) drill(o prepare.Options) (restore.Result, error) {
	o.Storage, o.Drill = r.options.Storage, true
	return prepare.Run(r.t.Context(), o, logger(r.t))
}

func TestAgentNeedsOnlyThePublicKey(t *testing.T) {
	t.Parallel()
	r := newRig(t, etcdtest.Options{})
	r.encrypt()
	r.options.Chains = 1
	r.startAgent().catchUpAndStop()
	r.put("key", "stored with the private key")
	r.startAgent().catchUpAndStop()

	public := r.withPublicKey()
	agent := public.startAgent()
	if agent.catchUp(); len(r.chains()) != 1 || r.chains()[0].Revision != 1 {
		t.Errorf("the chain was not continued: %+v", r.chains())
	}
	retained := r.put("key", "in the snapshot")
	agent.snapshot("second")
	agent.waitFor(func(s backup.Status) bool { return s.OldestRevision == retained && s.IncludesCredentials })
	last := r.put("key", "in a delta")
	agent.catchUpAndStop()
	r.wantRestored(restore.Request{}, last)
	if bundle, _, err := r.backup().Bundle(t.Context(), restore.Request{}); string(bundle) != "CAs and keys" {
		t.Errorf("got the bundle %q, %v", bundle, err)
	}
	_, err := public.verify(restore.Request{})
	wantReason(t, err, agentapi.ReasonMissingKey)
}

func TestDrillComparesWhatTheAgentCannotRead(t *testing.T) {
	t.Parallel()
	r, start := newRig(t, etcdtest.Options{}), time.Now()
	r.encrypt()
	r.put("setting", "value-GOOD-0001")
	agent := r.withPublicKey().startAgent()
	agent.catchUp()
	r.put("other", "before the damage")
	agent.snapshot("good")
	agent.catchUp()
	_, err := r.drill(prepare.Options{CompareSince: start})
	must(t, err)

	agent.stop() // The next process has no digests of that snapshot.
	r.damage("GOOD", "BAD!")
	r.put("other", "after the damage")
	agent = r.withPublicKey().startAgent()
	agent.catchUp()
	agent.snapshot("damaged")
	r.put("other", "later")
	agent.snapshot("equally damaged")
	agent.catchUpAndStop()
	_, err = r.drill(prepare.Options{CompareSince: start})
	if wantReason(t, err, agentapi.ReasonHashMismatch); !strings.Contains(err.Error(), "restore revision 3,") {
		t.Errorf("%v does not name the last good revision", err)
	}
	_, err = r.drill(prepare.Options{CompareSince: time.Now()})
	must(t, err)
}

func TestExportReplacesOnlyASnapshot(t *testing.T) {
	t.Parallel()
	r := newRig(t, etcdtest.Options{})
	r.encrypt()
	r.startAgent().catchUpAndStop()
	if _, err := r.backup().Export(t.Context(), restore.Request{}, r.options.Storage.KeyFile); err == nil {
		t.Fatal("the export has replaced the key")
	}
	path := filepath.Join(t.TempDir(), "db")
	for range 2 {
		_, err := r.backup().Export(t.Context(), restore.Request{}, path)
		must(t, err)
	}
}

func TestLatestRevisionIsRefusedAfterAMigration(t *testing.T) {
	t.Parallel()
	r := newRig(t, etcdtest.Options{})
	r.encrypt()
	revision := r.put("key", "as of the cutover")
	agent := r.startAgent()
	agent.catchUp() // The first time that it reports can precede the snapshot, and so cannot be restored.
	status := agent.catchUp()
	agent.stop()

	r.etcd.Members[0].Stop() // The record does not depend on the old cluster.
	r.options.ClusterID, r.options.Moved = status.ClusterID, agentapi.Move{Cluster: "fleet/b", Backup: "EtcdBackup fleet/nightly"}
	agent = r.startAgent()
	etcdtest.Eventually(t, func(context.Context) error {
		_, err := r.drill(prepare.Options{})
		if err == nil || agentapi.AsRefusal(err).Reason != agentapi.ReasonDataMoved || !strings.Contains(err.Error(), "fleet/nightly") {
			return fmt.Errorf("not refused as moved: %w", err)
		}
		return nil
	})
	_, err := r.backup().Export(t.Context(), restore.Request{}, filepath.Join(t.TempDir(), "db"))
	wantReason(t, err, agentapi.ReasonDataMoved)
	for _, o := range []prepare.Options{{Revision: revision}, {Time: status.BackedUpUntil}, {CredentialsOnly: true}, {AllowMoved: true}} {
		if result, err := r.drill(o); err != nil || result.Moved != r.options.Moved {
			t.Errorf("with %+v: %+v, %v", o, result, err)
		}
	}
	agent.stop()

	r.etcd.Members[0].Start()
	r.options.Moved = agentapi.Move{} // A rollback.
	r.startAgent().catchUpAndStop()
	_, err = r.drill(prepare.Options{})
	must(t, err)
}

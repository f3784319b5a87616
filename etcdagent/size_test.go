package etcdagent_test

import (
	"fmt"
	"strings"
	"testing"

	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/metapilot/metapilot/etcdagent/backup"
	"github.com/metapilot/metapilot/etcdagent/prepare"
	"github.com/metapilot/metapilot/etcdagent/restore"
	"github.com/metapilot/metapilot/internal/contract/agentapi"
	"github.com/metapilot/metapilot/internal/testing/etcdtest"
)

func TestRestoredDatabaseHasNoHistory(t *testing.T) {
	t.Parallel()
	const keys, valueBytes = 40, 50_000
	r := newRig(t, etcdtest.Options{})
	agent := r.startAgent()
	agent.catchUp()
	for i := range 10 * keys {
		r.put(fmt.Sprint("/registry/leases/", i%keys), strings.Repeat(fmt.Sprint(i%7), valueBytes))
	}
	deleted, err := r.Delete(t.Context(), "/registry/leases/0")
	must(t, err)
	agent.catchUpAndStop()
	if size := r.wantRestored(restore.Request{}, deleted.Header.Revision).SizeBytes; size > keys*valueBytes*12/10 {
		t.Errorf("%d bytes of live data were restored as %d", keys*valueBytes, size)
	}
	member, want := r.etcd.Members[0], liveContent(t, r.Client, 0)
	o := seedOptions(member, agentapi.FromPrepare, "restore")
	o.PrepareURL, o.TLSDir, _ = r.startPrepare(prepare.Options{})
	member.Kill()
	r.seedAndStart(member, o, want)
}

func TestLargeValuesDoNotFragmentARestoredDatabase(t *testing.T) {
	t.Parallel()
	const keys, valueBytes = 128, 256 << 10
	r := newRig(t, etcdtest.Options{Flags: []string{"--unsafe-no-fsync"}})
	agent := r.startAgent()
	agent.catchUp()
	var last int64
	for i := range keys * 3 / 2 {
		last = r.put(fmt.Sprint("/registry/secrets/", i%keys), strings.Repeat(fmt.Sprint(i%7), valueBytes))
	}
	agent.catchUpAndStop()
	if size := r.wantRestored(restore.Request{}, last).SizeBytes; size > keys*valueBytes*12/10 {
		t.Errorf("%d bytes of live data were restored as %d", keys*valueBytes, size)
	}
}

func TestManyChangesStartANewChain(t *testing.T) {
	t.Parallel()
	r := newRig(t, etcdtest.Options{})
	agent := r.startAgent()
	first := agent.catchUp().LastSnapshot.Revision
	for i := range 140 {
		if revision := r.put("key", strings.Repeat("v", 1<<20)); i%10 == 0 {
			agent.catchUp()
			_, err := r.Compact(t.Context(), revision)
			must(t, err)
		}
	}
	agent.waitFor(func(s backup.Status) bool { return s.LastSnapshot != nil && s.LastSnapshot.Revision > first })
}

func TestLongBacklogIsReplacedByASnapshot(t *testing.T) {
	t.Parallel()
	r := newRig(t, etcdtest.Options{Flags: []string{"--unsafe-no-fsync"}})
	r.startAgent().catchUpAndStop()
	var last int64
	for range 20_001 {
		last = r.put("key", "", clientv3.WithPrevKV())
	}
	if status := r.startAgent().catchUp(); status.LastSnapshot.Revision != last {
		t.Errorf("got the snapshot %+v, want one of revision %d", status.LastSnapshot, last)
	}
	r.wantRestored(restore.Request{}, last)
}

func TestRequestedSnapshotsKeepTheRestoreWindow(t *testing.T) {
	t.Parallel()
	r := newRig(t, etcdtest.Options{})
	r.options.Chains, r.options.Schedule = 2, "@every 6h"
	before := r.put("key", "before the incident")
	agent := r.startAgent()
	agent.catchUp()
	for i := range 4 {
		r.put("key", fmt.Sprint(i))
		agent.snapshot(fmt.Sprint(i))
	}
	agent.catchUpAndStop()
	r.wantRestored(restore.Request{Revision: before}, before)
}

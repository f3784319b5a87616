package etcdagent_test

import (
	"bytes"
	"io"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/metapilot/metapilot/etcdagent/prepare"
	"github.com/metapilot/metapilot/etcdagent/restore"
	"github.com/metapilot/metapilot/internal/contract/agentapi"
	"github.com/metapilot/metapilot/internal/testing/etcdtest"
)

func TestSnapshotOfEtcdctlIsRestored(t *testing.T) {
	t.Parallel()
	r := newRig(t, etcdtest.Options{})
	r.put("/registry/a", "first")
	revision := r.put("/registry/a", "second")
	stream, err := r.Snapshot(t.Context()) // etcdctl writes this stream to its file.
	must(t, err)
	saved, err := io.ReadAll(stream)
	must(t, err)
	store := func(data []byte) { writeFile(t, filepath.Join(r.options.Storage.Dir, "snapshot.db"), string(data)) }

	damaged := bytes.Replace(saved, []byte("second"), []byte("SECOND"), 1)
	for _, tc := range []struct {
		data    []byte
		request restore.Request
		reason  string
	}{
		{saved, restore.Request{Owner: "tenant-a"}, agentapi.ReasonForeign},
		{saved, restore.Request{Revision: revision - 1}, agentapi.ReasonOutOfRange},
		{saved, restore.Request{Time: time.Now()}, agentapi.ReasonOutOfRange},
		{saved[:len(saved)-32], restore.Request{}, agentapi.ReasonTruncated},
		{nil, restore.Request{}, agentapi.ReasonTruncated},
		{damaged, restore.Request{}, agentapi.ReasonCorrupt},
	} {
		store(tc.data)
		_, err := r.verify(tc.request)
		wantReason(t, err, tc.reason)
	}

	store(saved)
	if result := r.wantRestored(restore.Request{Revision: revision}, revision); !strings.HasPrefix(result.EtcdVersion, etcdtest.Series(etcdtest.Version(t))+".") {
		t.Errorf("got the version %q", result.EtcdVersion)
	}
	member, want := r.etcd.Members[0], liveContent(t, r.Client, 0)
	r.put("/registry/a", "after the snapshot")
	o := seedOptions(member, agentapi.FromPrepare, "restore")
	o.PrepareURL, o.TLSDir, _ = r.startPrepare(prepare.Options{Owner: "tenant-a", AllowForeign: true})
	member.Kill()
	r.seedAndStart(member, o, want)
}

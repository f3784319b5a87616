package mirror

import (
	"strings"
	"testing"

	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/metapilot/metapilot/internal/contract/agentapi"
	"github.com/metapilot/metapilot/internal/testing/etcdtest"
)

func TestPreflightLeavesTheSourceUntouched(t *testing.T) {
	f := newFixture(t)
	put(t, f.from, "/large", strings.Repeat("v", 1<<20))
	f.source.Members[0].Stop() // The size in use is updated only when the database is committed.
	f.source.Members[0].Start()
	f.source.WaitReady()
	raftIndex := func() uint64 {
		status, err := f.source.Client().Status(t.Context(), f.source.Members[0].ClientURL)
		must(t, err)
		return status.RaftIndex
	}
	before := raftIndex()
	refuses := func(target *etcdtest.Cluster, reason, message string) {
		t.Helper()
		f.options.Target = agentapi.Etcd{Endpoints: target.Endpoints(), CredentialsDir: target.CredentialsDir}
		revision := get(t, target.Client(), "any").Header.Revision
		a := f.start()
		awaitRefusal(t, a, reason, message)
		a.Promote(true)
		if a.stop(); get(t, target.Client(), "any").Header.Revision != revision {
			t.Errorf("%s: the target was written to", reason)
		}
	}
	refuses(f.source, agentapi.ReasonInvalidConfig, "same cluster ID")
	refuses(etcdtest.Start(t, etcdtest.Options{Flags: []string{"--quota-backend-bytes=1100000"}}),
		agentapi.ReasonInsufficientQuota, "quota is 1 MiB")
	refuses(etcdtest.Start(t, etcdtest.Options{}), agentapi.ReasonMirrorRevisionTooLow, "--bump-revision 2000000000000")
	put(t, f.to, "/theirs", "x")
	refuses(f.target, agentapi.ReasonTargetNotEmpty, `"/theirs"`)

	do(t, f.to, clientv3.OpDelete("/theirs"))
	a := f.start()
	f.requireEqual(a)
	a.stop()
	f.options.Prefixes = []string{"/some/"}
	refuses(f.target, agentapi.ReasonTargetNotEmpty, "was mirrored with the prefixes")
	f.options.ID = "second"
	refuses(f.target, agentapi.ReasonTargetNotEmpty, `the mirror "test"`)
	if after := raftIndex(); after != before {
		t.Errorf("the source's raft index has changed from %d to %d", before, after)
	}
}

func TestVersions(t *testing.T) {
	for _, c := range []struct{ source, target, prefix, want string }{
		{"3.6.1", "3.6.14", "/a", ""},
		{"3.4.23", "3.4.23", "", ""},
		{"3.5.21", "3.6.14", "", "same minor version"},
		{"3.6.14", "3.5.21", "", "same minor version"},
		{"3.3.27", "3.3.27", "", "3.4 or later"},
		{"", "", "", "3.4 or later"},
		{"3.5.12", "3.5.21", "/a", "3.5.13 or later"},
	} {
		got := agentapi.AsRefusal(checkVersions(c.source, c.target, []string{c.prefix}))
		if (got == nil) != (c.want == "") || got != nil && (got.Reason != agentapi.ReasonVersionMismatch || !strings.Contains(got.Message, c.want)) {
			t.Errorf("%+v: got %v", c, got)
		}
	}
}

func TestInvalidOptions(t *testing.T) {
	etcd := agentapi.Etcd{Endpoints: []string{"unused"}}
	for want, o := range map[string]agentapi.MirrorOptions{
		"are required": {Source: etcd, Target: etcd},
		"overlap":      {ID: "a", Source: etcd, Target: etcd, Prefixes: []string{"/a/b", "/c", "/a"}},
	} {
		if _, err := New(o, logger(t)); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want %q", err, want)
		}
	}
}

package etcdcluster_test

import (
	"bytes"
	"context"
	"errors"
	"io"
	"os"
	"path/filepath"
	"testing"

	"github.com/metapilot/metapilot/internal/testing/etcdtest"
	"github.com/metapilot/metapilot/operators/etcdcluster/plan"
)

// exitOf starts a member that must not come up, and classifies its exit as the controller would.
func exitOf(t *testing.T, m *etcdtest.Member, flags ...string) (plan.Fault, string) {
	t.Helper()
	offset := len(m.Log())
	m.Start(append(flags, "--log-level=info")...)
	etcdtest.Eventually(t, func(context.Context) error {
		if m.Running() {
			return errors.New("the member is running")
		}
		return nil
	})
	message := terminationMessage(m.Log()[offset:])
	return plan.ClassifyExit("Error", message), message
}

// damageRecord changes a value within the WAL. etcd would take a damaged length for a torn write, and truncate there.
func damageRecord(t *testing.T, m *etcdtest.Member) {
	const segment = "wal/0000000000000000-0000000000000000.wal"
	file, err := os.Open(filepath.Join(m.DataDir, "member", segment))
	if err != nil {
		t.Fatal(err)
	}
	defer file.Close()
	start := make([]byte, 4096)
	if _, err := io.ReadFull(file, start); err != nil {
		t.Fatal(err)
	}
	overwrite(t, m, segment, int64(bytes.Index(start, []byte("value"))), 5)
}

func TestExitsOfRealMembers(t *testing.T) {
	t.Parallel()
	remove := func(path string) func(*testing.T, *etcdtest.Member) {
		return func(t *testing.T, m *etcdtest.Member) {
			if err := os.RemoveAll(filepath.Join(m.DataDir, path)); err != nil {
				t.Fatal(err)
			}
		}
	}
	garbage := func(pattern string, offset int64, length int) func(*testing.T, *etcdtest.Member) {
		return func(t *testing.T, m *etcdtest.Member) { overwrite(t, m, pattern, offset, length) }
	}
	for name, tc := range map[string]struct {
		damage func(*testing.T, *etcdtest.Member)
		flags  []string
		want   plan.Fault
	}{
		"empty volume":          {damage: remove(""), want: plan.EmptyVolume},
		"no WAL":                {damage: remove("member/wal"), want: plan.EmptyVolume},
		"no database":           {damage: remove("member/snap/db"), want: plan.DamagedData},
		"start of the WAL":      {damage: garbage("wal/*.wal", 0, 4096), want: plan.DamagedData},
		"record in the WAL":     {damage: damageRecord, want: plan.DamagedData},
		"start of the database": {damage: garbage("snap/db", 0, 16384), want: plan.DamagedData},
		"pages of the database": {damage: garbage("snap/db", 8192, 65536), want: plan.DamagedData},
		"unknown flag":          {damage: remove("nothing"), flags: []string{"--no-such-flag"}, want: plan.OtherFault},
		"invalid flag":          {damage: remove("nothing"), flags: []string{"--auto-compaction-mode=x"}, want: plan.OtherFault},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			etcd := etcdtest.Start(t, etcdtest.Options{Flags: []string{"--snapshot-count=5"}})
			m, c := etcd.Members[0], etcd.Client()
			for range 10 {
				put(t, c, "key", "value")
			}
			m.Stop()
			tc.damage(t, m)
			if got, message := exitOf(t, m, append(tc.flags, unexpanded)...); got != tc.want {
				t.Errorf("got %s, want %s for:\n%s", got, tc.want, message)
			}
		})
	}
}

// A voter that came back without its data could vote for a leader that lacks acknowledged writes.
func TestOnlyTheNamedLearnerStartsEmpty(t *testing.T) {
	t.Parallel()
	etcd := etcdtest.Start(t, etcdtest.Options{Members: 3})
	voter := etcd.Members[2]
	voter.Stop()
	voter.Start(unexpanded)
	voter.WaitReady()

	voter.Wipe()
	grantForAnother := "etcd-0=" + etcd.Members[0].PeerURL + ",b.existing=" + etcd.Members[1].PeerURL + ",c.existing=" + voter.PeerURL
	for name, flags := range map[string][]string{
		"without a ConfigMap":          {unexpanded},
		"with another member's grant":  {"--initial-cluster=" + grantForAnother, "--initial-cluster-state=existing"},
		"as a pod of an older release": {"--initial-cluster-state=new"},
	} {
		if got, message := exitOf(t, voter, flags...); got != plan.EmptyVolume {
			t.Errorf("%s: got %s for:\n%s", name, got, message)
		}
	}
}

package etcdagent_test

import (
	"bytes"
	"fmt"
	"os"
	"path/filepath"
	"testing"

	"go.etcd.io/etcd/server/v3/storage/datadir"

	"github.com/metapilot/metapilot/etcdagent/backup"
	"github.com/metapilot/metapilot/etcdagent/internal/format"
	"github.com/metapilot/metapilot/etcdagent/restore"
	"github.com/metapilot/metapilot/internal/contract/agentapi"
	"github.com/metapilot/metapilot/internal/testing/etcdtest"
)

// damage replaces bytes in the database file of the first member.
func (r *rig) damage(from, to string) {
	member := r.etcd.Members[0]
	member.Stop()
	path := datadir.ToBackendFileName(member.DataDir)
	data, err := os.ReadFile(path)
	must(r.t, err)
	must(r.t, os.WriteFile(path, bytes.ReplaceAll(data, []byte(from), []byte(to)), 0o600))
	member.Start()
	member.WaitReady()
}

func TestDamagedMemberDoesNotDisplaceTheGoodChain(t *testing.T) {
	t.Parallel()
	r := newRig(t, etcdtest.Options{})
	r.options.Chains, r.options.Schedule = 1, "@every 1s"
	stored := r.put("setting", "value-GOOD-0001")
	want := liveContent(t, r.Client, 0)["setting"]
	agent := r.startAgent()
	agent.catchUp()
	compared := r.put("other", "a snapshot with this write matches the chain")
	agent.waitFor(func(s backup.Status) bool { return s.LastSnapshot != nil && s.LastSnapshot.Revision == compared })

	r.damage("GOOD", "BAD!")
	r.put("other", "written after the damage")
	agent.waitRefusal(agentapi.ReasonHashMismatch)

	last := r.put("last", "still stored")
	if status := agent.waitFor(func(s backup.Status) bool { return s.Revision == last }); status.Refusal == nil {
		t.Errorf("the mismatch is no longer reported: %+v", status)
	}
	restored := filepath.Join(t.TempDir(), "db")
	result, err := r.backup().Restore(t.Context(), restore.Request{}, restored)
	must(t, err)
	if got := fileContent(t, restored)["setting"]; got != want || result.Revision != last {
		t.Errorf("revision %d has %s, want revision %d with %s from revision %d", result.Revision, got, last, want, stored)
	}
}

func TestDamageIsNoticedWithoutReadingTheBackup(t *testing.T) {
	t.Parallel()
	for name, damage := range map[string][2]string{"value": {"GOOD", "BAD!"}, "key": {"setting", "settinG"}} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			r := newRig(t, etcdtest.Options{})
			r.encrypt()
			r.options.Chains = 1
			r.put("setting", "value-GOOD-0001")
			r.put("doomed", "in the first snapshot")
			agent := r.withPublicKey().startAgent()
			agent.catchUp()
			for i := range 3 {
				_, err := r.Delete(t.Context(), "doomed")
				must(t, err)
				r.put("doomed", fmt.Sprint(i))
				r.put(fmt.Sprint("new", i), "added")
				agent.snapshot(fmt.Sprint("intact ", i))
			}
			want := liveContent(t, r.Client, 0)["setting"]

			r.damage(damage[0], damage[1])
			r.put("other", "after the damage")
			agent.catchUp()
			agent.RequestSnapshot("damaged")
			agent.waitRefusal(agentapi.ReasonHashMismatch)
			restored := filepath.Join(t.TempDir(), "db")
			_, err := r.backup().Restore(t.Context(), restore.Request{}, restored)
			must(t, err)
			if got := fileContent(t, restored)["setting"]; got != want {
				t.Errorf("restored %s, want %s", got, want)
			}
		})
	}
}

// The agent compares a backup that ends with a snapshot with etcd's own hash when it starts.
func TestOfflineHashIsThatOfEtcd(t *testing.T) {
	t.Parallel()
	r := newRig(t, etcdtest.Options{})
	r.put("a", "first")
	r.put("a", "second")
	for _, compact := range []bool{false, true} {
		_, err := r.Delete(t.Context(), "a")
		must(t, err)
		if revision := r.put("b", "live"); compact {
			_, err = r.Compact(t.Context(), revision-1)
			must(t, err)
		}
		r.put("a", "again")
		r.options.Storage.Dir = t.TempDir()
		r.startAgent().catchUpAndStop()
		r.startAgent().catchUpAndStop()
		hash, err := r.HashKV(t.Context(), r.Endpoints()[0], 0)
		must(t, err)
		(&fixture{rig: r}).editHead(func(h *format.Head) {
			if c := h.Checkpoint; c.Hash != hash.Hash || c.CompactRevision != hash.CompactRevision {
				t.Errorf("the agent has recorded %+v, and etcd has %+v", c, hash)
			}
		})
	}
}

package seed

import (
	"log/slog"
	"os"
	"strings"
	"testing"

	"go.etcd.io/etcd/server/v3/storage/datadir"
	"go.etcd.io/etcd/server/v3/storage/wal"
	"go.etcd.io/etcd/server/v3/storage/wal/walpb"
	"go.etcd.io/raft/v3/raftpb"
	"go.uber.org/zap"
	"google.golang.org/protobuf/proto"

	"github.com/metapilot/metapilot/internal/contract/agentapi"
)

// Such a member may lack acknowledged writes.
func TestMemberThatWasRemovedOrLostItsWALIsNoSurvivor(t *testing.T) {
	setCapacity(t, 1<<30)
	o, _, _ := oldVolume(t)
	_, err := Run(t.Context(), o, slog.New(slog.DiscardHandler))
	must(t, err)
	o.From, o.RestoreID = agentapi.FromSurvivor, "second"
	wantRefusal := func(message string) {
		t.Helper()
		result, err := Run(t.Context(), o, slog.New(slog.DiscardHandler))
		refusal := agentapi.AsRefusal(err)
		if err == nil || refusal.Reason != agentapi.ReasonNoSurvivorData ||
			!strings.Contains(refusal.Message, message) || result.VolumeChanged {
			t.Errorf("got %+v, %v, want a refusal with %q", result, err, message)
		}
	}

	member, err := readWAL(o.DataDir)
	must(t, err)
	removal, marshalErr := proto.Marshal(&raftpb.ConfChange{Type: raftpb.ConfChangeRemoveNode.Enum(), NodeId: &member.memberID})
	log, err := wal.Open(zap.NewNop(), datadir.ToWALDir(o.DataDir), &walpb.Snapshot{})
	must(t, marshalErr, err)
	_, state, _, err := log.ReadAll()
	must(t, err)
	entry := &raftpb.Entry{Type: raftpb.EntryConfChange.Enum(), Term: member.last.Term, Index: new(member.last.GetIndex() + 1), Data: removal}
	must(t, log.Save(state, []*raftpb.Entry{entry}), log.Close())
	wantRefusal("removed from its cluster")

	must(t, os.RemoveAll(datadir.ToWALDir(o.DataDir)))
	wantRefusal("its WAL is unreadable")
}

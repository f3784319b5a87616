package replica

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/mvccpb"
	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/metapilot/metapilot/internal/testing/etcdtest"
)

func TestAssembler(t *testing.T) {
	type responses = []*pb.WatchResponse
	events := func(fragment bool, revisions ...int64) *pb.WatchResponse {
		response := &pb.WatchResponse{Fragment: fragment}
		for _, revision := range revisions {
			response.Events = append(response.Events, &mvccpb.Event{Kv: &mvccpb.KeyValue{ModRevision: revision}})
		}
		return response
	}
	progress := func(revision int64) *pb.WatchResponse {
		return &pb.WatchResponse{Header: &pb.ResponseHeader{Revision: revision}}
	}
	for name, c := range map[string]struct {
		watch     Watch
		responses responses
		// want has the number and the events of each revision, and a plus for a part.
		want string
	}{
		"fragments": {Watch{}, responses{events(true, 1, 2), events(true, 2), events(false, 2, 3)}, "1:1 2:3 3:1"},
		"overlap":   {Watch{After: 4}, responses{events(true, 4), events(false, 4), events(false, 5)}, "5:1"},
		"parts":     {Watch{MaxBytes: eventOverhead}, responses{events(false, 1, 1, 1, 2, 2)}, "1:2+ 1:1 2:2"},
		"filtered":  {Watch{Keep: func([]byte) bool { return false }}, responses{events(false, 1, 2)}, "1:0 2:0"},
		"gap":       {Watch{}, responses{events(false, 1, 3)}, "1:1 compacted"},
		"progress":  {Watch{Prefix: "/", After: 2}, responses{progress(2), progress(4), events(false, 7)}, "4:0 7:1"},
		"progress between fragments": {
			Watch{Prefix: "/"}, responses{events(true, 3), progress(9), events(false, 3)}, "3:2",
		},
	} {
		var got []string
		a := assembler{Watch: c.watch, receive: func(r Revision) error {
			got = append(got, fmt.Sprint(r.Number, ":", len(r.Events), map[bool]string{true: "+"}[r.Partial]))
			return nil
		}}
		for _, response := range c.responses {
			if errors.Is(a.addResponse(response), ErrCompacted) {
				got = append(got, "compacted")
			}
		}
		if strings.Join(got, " ") != c.want {
			t.Errorf("%s: got %v, want %s", name, got, c.want)
		}
	}
}

func TestReplaySplitsARevisionAboveItsQueue(t *testing.T) {
	etcd := etcdtest.Start(t, etcdtest.Options{})
	m, err := (&Cluster{Endpoints: etcd.Endpoints()}).Connect(t.Context())
	must(t, err)
	defer m.Close()
	var puts []clientv3.Op
	for i := range 100 {
		puts = append(puts, clientv3.OpPut(fmt.Sprint(i), strings.Repeat("v", 1000)))
	}
	_, err = etcd.Client().Txn(t.Context()).Then(puts...).Commit()
	must(t, err)
	complete, parts, events := errors.New("complete"), 0, 0
	ctx, cancel := context.WithTimeout(t.Context(), etcdtest.Timeout)
	defer cancel()
	err = m.Replay(ctx, Watch{After: m.Initial.Revision, MaxBytes: 10_000}, func(_ context.Context, revisions []Revision) error {
		for _, r := range revisions {
			if parts, events = parts+1, events+len(r.Events); !r.Partial {
				return complete
			}
		}
		return nil
	})
	if !errors.Is(err, complete) || parts < 10 || events != len(puts) {
		t.Errorf("got %d events in %d parts: %v", events, parts, err)
	}
}

package seed

import (
	"slices"
	"strings"
	"testing"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/server/v3/etcdserver/api/membership"
	"go.etcd.io/etcd/server/v3/etcdserver/apply"
	"go.etcd.io/raft/v3/raftpb"
	"google.golang.org/protobuf/proto"
)

// putKeys records the keys of the puts that it is given.
type putKeys []string

func (k *putKeys) Apply(r *apply.InternalRaftRequestWrapper, _ membership.ShouldApplyV3) *apply.Result {
	*k = append(*k, string(r.GetPut().GetKey()))
	return nil
}

func TestReplaySkipsV2RequestsButNoWriteThatItCannotDecode(t *testing.T) {
	put := func(key string) []byte {
		data, err := proto.Marshal(&pb.InternalRaftRequest{Header: &pb.RequestHeader{ID: 1}, Put: &pb.PutRequest{Key: []byte(key)}})
		must(t, err)
		return data
	}
	const v2Version = "\x08\x01\x12\x03PUT\x1a\x0a/0/version\x22\x053.5.0" // ID, method, path and value
	var log raftLog
	for i, data := range [][]byte{put("applied"), []byte(v2Version), nil, put("new"), put("truncated")[:5], put("later")} {
		log.entries = append(log.entries, &raftpb.Entry{Index: new(uint64(i + 1)), Data: data})
	}
	var keys putKeys
	err := log.applyEntries(t.Context(), &keys, 1)
	if !slices.Equal(keys, putKeys{"new"}) || err == nil || !strings.Contains(err.Error(), "entry 5") {
		t.Errorf("got %q, %v, want the key new and an error about entry 5", keys, err)
	}
}

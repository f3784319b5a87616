package wire

import (
	"slices"
	"testing"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/mvccpb"
	"google.golang.org/protobuf/proto"
)

func writtenKeys(txn *pb.TxnRequest) (keys []string) {
	for _, op := range slices.Concat(txn.GetSuccess(), txn.GetFailure()) {
		if put := op.GetRequestPut(); put != nil {
			keys = append(keys, string(put.Key))
		}
		if del := op.GetRequestDeleteRange(); del != nil {
			keys = append(keys, string(del.Key))
		}
		keys = append(keys, writtenKeys(op.GetRequestTxn())...)
	}
	return keys
}

// A write that etcd sees and the gateway does not would pass a fence.
func FuzzParseFindsEveryWrite(f *testing.F) {
	put := &pb.RequestOp{Request: &pb.RequestOp_RequestPut{RequestPut: &pb.PutRequest{Key: []byte("a"), Lease: 7}}}
	del := &pb.RequestOp{Request: &pb.RequestOp_RequestDeleteRange{RequestDeleteRange: &pb.DeleteRangeRequest{Key: []byte("b")}}}
	inner := &pb.RequestOp{Request: &pb.RequestOp_RequestTxn{RequestTxn: &pb.TxnRequest{Failure: []*pb.RequestOp{del}}}}
	f.Add(Frame(&pb.TxnRequest{Compare: []*pb.Compare{{Key: []byte("c")}}, Success: []*pb.RequestOp{put, inner}})[PrefixSize:])
	f.Fuzz(func(t *testing.T, message []byte) {
		var counter KeyCounter
		counter.Begin(txnReply, len(message))
		counter.Feed(message)
		request, err := Parse("/etcdserverpb.KV/Txn", message)
		var txn pb.TxnRequest
		if err != nil || proto.Unmarshal(message, &txn) != nil {
			return
		}
		for _, key := range writtenKeys(&txn) {
			if !slices.ContainsFunc(request.Ops, func(op Op) bool { return op.Kind&Writes != 0 && string(op.Key) == key }) {
				t.Errorf("the write to %q is missing from %+v", key, request.Ops)
			}
		}
	})
}

func TestKeyCounterAcceptsAnyPieces(t *testing.T) {
	header := &pb.ResponseHeader{Revision: 300, RaftTerm: 9}
	ranged := &pb.ResponseOp{Response: &pb.ResponseOp_ResponseRange{ResponseRange: &pb.RangeResponse{
		Header: header, Kvs: []*mvccpb.KeyValue{{Value: make([]byte, 200), Version: 5}}, More: true, Count: 1000,
	}}}
	deleted := &pb.ResponseOp{Response: &pb.ResponseOp_ResponseDeleteRange{ResponseDeleteRange: &pb.DeleteRangeResponse{Deleted: 3}}}
	inner := &pb.ResponseOp{Response: &pb.ResponseOp_ResponseTxn{ResponseTxn: &pb.TxnResponse{Responses: []*pb.ResponseOp{ranged}}}}
	message := Frame(&pb.TxnResponse{Header: header, Succeeded: true, Responses: []*pb.ResponseOp{inner, deleted, ranged}})[PrefixSize:]
	for size := 1; size <= len(message); size++ {
		var counter KeyCounter
		counter.Begin(txnReply, len(message))
		for piece := range slices.Chunk(message, size) {
			counter.Feed(piece)
		}
		if counter.Keys != 2003 || counter.Returned != 2 {
			t.Fatalf("in pieces of %d: %d keys, %d returned", size, counter.Keys, counter.Returned)
		}
	}
}

func TestSpans(t *testing.T) {
	for _, c := range []struct {
		key, end, prefix string
		overlaps, within bool
	}{
		{"/a/", "", "/a/", true, true}, {"/a0", "", "/a/", false, false}, {"/a", "", "/a/", false, false},
		{"/a/", "/a0", "/a/", true, true}, {"/", "/a/", "/a/", false, false}, {"/a/x", "/b", "/a/", true, false},
		{"\x00", "\x00", "/a/", true, false}, {"/b", "\x00", "/a/", false, false}, {"", "", "", true, true},
		{"", "", "/a/", false, false}, {"\xff\xff", "\x00", "\xff", true, true}, {"b", "", "a\xff", false, false},
	} {
		s, prefix := Span{[]byte(c.key), []byte(c.end)}, PrefixSpan(c.prefix)
		if s.Overlaps(prefix) != c.overlaps || s.Within(prefix) != c.within {
			t.Errorf("%+v: overlaps %v, within %v", c, s.Overlaps(prefix), s.Within(prefix))
		}
	}
}

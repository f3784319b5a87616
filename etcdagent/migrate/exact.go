package migrate

import (
	"context"
	"errors"
	"io"
	"slices"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	"google.golang.org/grpc"

	"github.com/metapilot/metapilot/etcdagent/internal/replica"
)

const (
	// A window is a group of transactions that are sent without waiting for responses. These bound its size.
	minWindow, maxWindow = 4, 64
	// opsPerNestedTxn allows three levels of nesting: etcd adds up the operations of all levels, and allows 128.
	opsPerNestedTxn = 32
)

// applyWithSameRevisions writes each source revision to the target as one transaction, so that both clusters keep the
// same revision numbers. To keep up with a busy source, it sends a window of transactions at once. Each succeeds only
// directly after its predecessor, so if etcd reorders them, the rest of the window fails and is sent again.
func (s *session) applyWithSameRevisions(ctx context.Context, revisions []replica.Revision) error {
	for windowSize := 4 * minWindow; len(revisions) > 0; {
		if s.target.UsesPassword() {
			windowSize = 1 // Pipelining opens a gRPC stream per transaction, and each stream would log in again.
		}
		applied, err := s.sendWindow(ctx, revisions[:min(windowSize, len(revisions))])
		revisions, windowSize = revisions[applied:], min(max(2*applied, minWindow), maxWindow)
		switch {
		case errors.Is(err, rpctypes.ErrLeaseNotFound):
			err = s.leases.CopyFor(ctx, revisions[0].Ops())
		case errors.Is(err, replica.ErrTooLarge):
			err = diverged("the source's revision %d is too large for one transaction in the target", revisions[0].Number)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// sendWindow sends one transaction per revision. It returns how many were applied, and any error of the first failure.
func (s *session) sendWindow(ctx context.Context, revisions []replica.Revision) (applied int, err error) {
	ctx, cancel := replica.WithTimeout(ctx, replica.RequestTimeout)
	defer cancel()
	t, pipelined := s.target, len(revisions) > 1
	var pending []func() (*pb.TxnResponse, error)
	for _, r := range revisions {
		// Every transaction rewrites the migration's state key, and requires that the previous revision wrote it last.
		request := t.guardedTxn(r.Number-1, t.stateValue, nestInTxns(r.Ops()))
		pending = append(pending, t.startTxn(ctx, request, pipelined))
	}
	// All responses are awaited, so that no transaction of this window competes with the next.
	for i, awaitResponse := range pending {
		response, sendErr := awaitResponse()
		switch {
		case i > applied: // An earlier transaction failed, so this one is sent again.
		case sendErr != nil:
			err = t.Explain("writing to", sendErr)
		case !response.Succeeded && i == 0: // The first cannot have arrived too early, so the state key was changed.
			err = errStateChanged
		case !response.Succeeded: // etcd reordered it, which is no error: it is sent again.
		case response.Header.Revision != revisions[i].Number:
			err = diverged("the target has changes that are not the source's")
		default:
			applied++
			t.stateRevision, t.lastRevision = revisions[i].Number, revisions[i].Number
			s.applied.Store(revisions[i].Number)
		}
	}
	return applied, err
}

// startTxn starts a transaction, and returns a function that waits for the response. If pipelined is true, the request is
// sent before send returns; otherwise it is sent when the function is called.
func (t *target) startTxn(ctx context.Context, request *pb.TxnRequest, pipelined bool) func() (*pb.TxnResponse, error) {
	if !pipelined {
		return func() (*pb.TxnResponse, error) { return t.KV.Txn(ctx, request) }
	}
	stream, err := t.Conn.NewStream(ctx, &grpc.StreamDesc{}, "/etcdserverpb.KV/Txn")
	if err == nil {
		err = stream.SendMsg(request)
	}
	return func() (*pb.TxnResponse, error) {
		if err != nil && !errors.Is(err, io.EOF) { // After EOF, receiving reports the cause.
			return nil, err
		}
		response := &pb.TxnResponse{}
		return response, stream.RecvMsg(response)
	}
}

// nestInTxns groups operations into nested transactions, so that a large revision, such as the expiry of a lease with
// 1,000 keys, fits etcd's limit of 128 operations.
func nestInTxns(ops []*pb.RequestOp) []*pb.RequestOp {
	if len(ops) <= replica.MaxBatchOps {
		return ops
	}
	for len(ops) > opsPerNestedTxn {
		var groups []*pb.RequestOp
		for group := range slices.Chunk(ops, opsPerNestedTxn) {
			groups = append(groups, &pb.RequestOp{Request: &pb.RequestOp_RequestTxn{RequestTxn: &pb.TxnRequest{Success: group}}})
		}
		ops = groups
	}
	return ops
}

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
	// minWindow and maxWindow bound the transactions that are sent without waiting for a response.
	minWindow, maxWindow = 4, 64
	// nestedOps is the number of operations in a nested transaction. etcd limits the sum over all levels, so three fit.
	nestedOps = 32
)

// applyExactly writes each revision as one transaction, which has the same revision in the target. Sending one at a
// time would be slower than a source with many clients, so several are sent at once. Each requires its predecessor to
// be applied. If etcd reorders them, the one that comes too early and all later ones fail, and are sent again.
func (s *session) applyExactly(ctx context.Context, revisions []replica.Revision) error {
	for window := 4 * minWindow; len(revisions) > 0; {
		if s.target.UsesPassword() {
			window = 1
		}
		applied, err := s.sendWindow(ctx, revisions[:min(window, len(revisions))])
		revisions, window = revisions[applied:], min(max(2*applied, minWindow), maxWindow)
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

// sendWindow returns how many of the revisions were applied, and the error of the next one.
func (s *session) sendWindow(ctx context.Context, revisions []replica.Revision) (applied int, err error) {
	ctx, cancel := replica.WithTimeout(ctx, replica.RequestTimeout)
	defer cancel()
	t := s.target
	var responses []func() (*pb.TxnResponse, error)
	for _, r := range revisions {
		responses = append(responses, t.send(ctx, t.txn(r.Number-1, t.value, nest(r.Ops())), len(revisions) > 1))
	}
	// All responses are awaited, so that no transaction of this window competes with the next.
	for i, await := range responses {
		response, sendErr := await()
		switch {
		case i > applied: // An earlier transaction failed, so this one is sent again.
		case sendErr != nil:
			err = t.Explain("writing to", sendErr)
		case !response.Succeeded && i == 0:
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

// send starts a transaction, and returns a function that waits for the response. If pipelined is true, the request is
// sent before send returns; otherwise it is sent when the function is called.
func (t *target) send(ctx context.Context, request *pb.TxnRequest, pipelined bool) func() (*pb.TxnResponse, error) {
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

// nest groups operations into nested transactions, so that a large revision, such as the expiry of a lease with 1,000
// keys, fits etcd's limit of 128 operations.
func nest(ops []*pb.RequestOp) []*pb.RequestOp {
	if len(ops) <= replica.MaxBatchOps {
		return ops
	}
	for len(ops) > nestedOps {
		var groups []*pb.RequestOp
		for group := range slices.Chunk(ops, nestedOps) {
			groups = append(groups, &pb.RequestOp{Request: &pb.RequestOp_RequestTxn{RequestTxn: &pb.TxnRequest{Success: group}}})
		}
		ops = groups
	}
	return ops
}

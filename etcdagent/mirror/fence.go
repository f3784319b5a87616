package mirror

import (
	"context"
	"errors"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
)

var errFenced = errors.New("another replica has taken over")

// writer writes to the target for as long as the owner key has its epoch.
type writer struct {
	target *member
	epoch  int64
}

// commit applies the operations in one transaction.
func (w writer) commit(ctx context.Context, ops ...*pb.RequestOp) error {
	_, err := w.transact(ctx, nil, ops...)
	return err
}

// confirm proves that the writer is not fenced. The read makes the transaction linearizable.
func (w writer) confirm(ctx context.Context) error {
	return w.commit(ctx, &pb.RequestOp{Request: &pb.RequestOp_RequestRange{RequestRange: &pb.RangeRequest{Key: []byte(ownerKey)}}})
}

// succeed stores an owner, which fences w and all earlier writers, and returns the next writer.
func (w writer) succeed(ctx context.Context, o owner, conditions []*pb.Compare, ops ...*pb.RequestOp) (writer, error) {
	epoch, err := w.transact(ctx, conditions, append(ops, putJSON(ownerKey, o))...)
	return writer{w.target, epoch}, err
}

func (w writer) transact(ctx context.Context, conditions []*pb.Compare, ops ...*pb.RequestOp) (revision int64, _ error) {
	request := &pb.TxnRequest{Compare: append(conditions, modifiedAt(ownerKey, w.epoch)), Success: ops}
	response, err := call(ctx, w.target, "writing to", w.target.kv.Txn, request)
	if err != nil {
		return 0, err
	}
	if !response.Succeeded {
		return 0, errFenced
	}
	return response.Header.Revision, nil
}

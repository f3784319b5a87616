package mirror

import (
	"context"
	"errors"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"

	"github.com/metapilot/metapilot/etcdagent/internal/replica"
)

var errFenced = errors.New("another replica has taken over")

// writer writes to the target for one agent replica. Its writes succeed only while the ModRevision of the owner key,
// which names the leader, equals epoch. A new leader rewrites that key, and so locks out ("fences") all earlier
// writers.
type writer struct {
	target *replica.Member
	epoch  int64
}

// commit applies the operations in one transaction.
func (w writer) commit(ctx context.Context, ops ...*pb.RequestOp) error {
	_, err := w.transact(ctx, nil, ops...)
	return err
}

// confirm returns errFenced if the writer has been fenced. It includes a read, to make the transaction linearizable.
func (w writer) confirm(ctx context.Context) error {
	return w.commit(ctx, &pb.RequestOp{Request: &pb.RequestOp_RequestRange{RequestRange: &pb.RangeRequest{Key: []byte(ownerKey)}}})
}

// writeOwner writes the owner key, which fences w and all earlier writers. It returns the writer for the new epoch.
func (w writer) writeOwner(ctx context.Context, o owner, conditions []*pb.Compare, ops ...*pb.RequestOp) (writer, error) {
	epoch, err := w.transact(ctx, conditions, append(ops, putJSON(ownerKey, o))...)
	return writer{w.target, epoch}, err
}

func (w writer) transact(ctx context.Context, conditions []*pb.Compare, ops ...*pb.RequestOp) (revision int64, _ error) {
	request := &pb.TxnRequest{Compare: append(conditions, replica.ModifiedAt(ownerKey, w.epoch)), Success: ops}
	response, err := replica.Call(ctx, w.target, w.target.KV.Txn, request)
	if err != nil {
		return 0, err
	}
	if !response.Succeeded {
		return 0, errFenced
	}
	return response.Header.Revision, nil
}

package replica

import (
	"context"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/mvccpb"
	"google.golang.org/protobuf/proto"
)

// These limits keep a transaction within etcd's defaults of 128 operations and 1.5 MiB. One operation is reserved for
// the writer's state key.
const (
	MaxBatchOps   = 127
	maxBatchBytes = 1 << 20
)

// WriteFunc applies operations in one transaction.
type WriteFunc func(context.Context, []*pb.RequestOp) error

// Batch collects puts and deletions into transactions, in which a later change of a key replaces an earlier one.
type Batch struct {
	Write WriteFunc
	ops   []*pb.RequestOp
	index map[string]int
	bytes int
}

// Fits reports whether the current transaction can take all the operations.
func (b *Batch) Fits(ops ...*pb.RequestOp) bool {
	bytes := b.bytes
	for _, op := range ops {
		bytes += proto.Size(op)
	}
	return len(b.ops)+len(ops) <= MaxBatchOps && bytes <= maxBatchBytes
}

// Add adds operations to the batch. It writes the current transaction whenever the next operation does not fit.
func (b *Batch) Add(ctx context.Context, ops ...*pb.RequestOp) error {
	for _, op := range ops {
		if !b.Fits(op) {
			if err := b.Flush(ctx); err != nil {
				return err
			}
		}
		b.bytes += proto.Size(op)
		if b.index == nil {
			b.index = map[string]int{}
		}
		if i, found := b.index[string(KeyOf(op))]; found {
			b.ops[i] = op
		} else {
			b.index[string(KeyOf(op))], b.ops = len(b.ops), append(b.ops, op)
		}
	}
	return nil
}

// Flush writes the current transaction, unless it is empty.
func (b *Batch) Flush(ctx context.Context) error {
	ops := b.ops
	b.ops, b.index, b.bytes = nil, nil, 0
	if len(ops) == 0 {
		return nil
	}
	return b.Write(ctx, ops)
}

// WriteAll applies operations in as many transactions as they need.
func WriteAll(ctx context.Context, ops []*pb.RequestOp, write WriteFunc) error {
	b := Batch{Write: write}
	if err := b.Add(ctx, ops...); err != nil {
		return err
	}
	return b.Flush(ctx)
}

// Ops returns the puts and deletes that reproduce the revision's events.
func (r Revision) Ops() []*pb.RequestOp {
	ops := make([]*pb.RequestOp, len(r.Events))
	for i, event := range r.Events {
		ops[i] = CopyOp(event.Kv)
		if event.Type == mvccpb.DELETE {
			ops[i] = DeleteOp(event.Kv.Key)
		}
	}
	return ops
}

// PutOp wraps a put.
func PutOp(request *pb.PutRequest) *pb.RequestOp {
	return &pb.RequestOp{Request: &pb.RequestOp_RequestPut{RequestPut: request}}
}

// CopyOp puts a key with its value and its lease.
func CopyOp(kv *mvccpb.KeyValue) *pb.RequestOp {
	return PutOp(&pb.PutRequest{Key: kv.Key, Value: kv.Value, Lease: kv.Lease})
}

// DeleteOp deletes one key.
func DeleteOp(key []byte) *pb.RequestOp {
	return &pb.RequestOp{Request: &pb.RequestOp_RequestDeleteRange{RequestDeleteRange: &pb.DeleteRangeRequest{Key: key}}}
}

// KeyOf returns the key of a put or a deletion.
func KeyOf(op *pb.RequestOp) []byte {
	if put := op.GetRequestPut(); put != nil {
		return put.Key
	}
	return op.GetRequestDeleteRange().Key
}

// ModifiedAt is the condition that a key was last written at a revision or, for 0, does not exist.
func ModifiedAt(key string, revision int64) *pb.Compare {
	return &pb.Compare{Key: []byte(key), Target: pb.Compare_MOD, TargetUnion: &pb.Compare_ModRevision{ModRevision: revision}}
}

package migrate

import (
	"context"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
)

// The limits of a batch are below etcd's defaults of 128 operations and 1.5 MiB.
const maxBatchOps, maxBatchBytes = 100, 1 << 20

// batch collects changes into transactions, in which a later change of a key replaces an earlier one.
type batch struct {
	write func(context.Context, []*pb.RequestOp) error
	ops   []*pb.RequestOp
	index map[string]int
	bytes int
}

func (b *batch) add(ctx context.Context, key []byte, op *pb.RequestOp) error {
	size := op.Size()
	if len(b.ops) == maxBatchOps || b.bytes+size > maxBatchBytes {
		if err := b.flush(ctx); err != nil {
			return err
		}
	}
	if b.index == nil {
		b.index = map[string]int{}
	}
	b.bytes += size
	if i, found := b.index[string(key)]; found {
		b.ops[i] = op
	} else {
		b.index[string(key)], b.ops = len(b.ops), append(b.ops, op)
	}
	return nil
}

func (b *batch) flush(ctx context.Context) error {
	ops := b.ops
	if b.ops, b.index, b.bytes = nil, nil, 0; len(ops) == 0 {
		return nil
	}
	return b.write(ctx, ops)
}

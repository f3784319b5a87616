package mirror

import (
	"context"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/mvccpb"
)

// A transaction stays within etcd's default limits of 128 operations and 1.5 MiB, with room for the checkpoint.
const maxBatchOps, maxBatchBytes = 127, 1 << 20

// batch is a list of changes, in order.
type batch struct {
	events []*mvccpb.Event
	bytes  int
}

func batchOf(event *mvccpb.Event) batch { return batch{[]*mvccpb.Event{event}, event.Kv.Size()} }

// fits reports whether one transaction can take both batches. An empty batch takes anything.
func (b *batch) fits(other batch) bool {
	return len(b.events) == 0 || len(b.events)+len(other.events) <= maxBatchOps && b.bytes+other.bytes <= maxBatchBytes
}

func (b *batch) add(other batch) {
	b.events, b.bytes = append(b.events, other.events...), b.bytes+other.bytes
}

// operations has the last change of each key, because a transaction may name a key only once.
func (b *batch) operations() []*pb.RequestOp {
	last := make(map[string]*mvccpb.Event, len(b.events))
	for _, event := range b.events {
		last[string(event.Kv.Key)] = event
	}
	ops := make([]*pb.RequestOp, 0, len(last)+1)
	for _, event := range b.events {
		switch kv := event.Kv; {
		case last[string(kv.Key)] != event:
		case event.Type == mvccpb.DELETE:
			ops = append(ops, &pb.RequestOp{Request: &pb.RequestOp_RequestDeleteRange{
				RequestDeleteRange: &pb.DeleteRangeRequest{Key: kv.Key},
			}})
		default:
			ops = append(ops, putOp(&pb.PutRequest{Key: kv.Key, Value: kv.Value, Lease: kv.Lease}))
		}
	}
	return ops
}

// apply commits the batch together with further operations, and empties it.
func (t *term) apply(ctx context.Context, b *batch, further ...*pb.RequestOp) error {
	if len(b.events)+len(further) == 0 {
		return nil
	}
	if err := t.grantLeases(ctx, b.events); err != nil {
		return err
	}
	ops := append(b.operations(), further...)
	*b = batch{}
	return t.commit(ctx, ops...)
}

// applyAll commits changes in as many transactions as they need.
func (t *term) applyAll(ctx context.Context, events []*mvccpb.Event) error {
	var b batch
	for _, event := range events {
		next := batchOf(event)
		if !b.fits(next) {
			if err := t.apply(ctx, &b); err != nil {
				return err
			}
		}
		b.add(next)
	}
	return t.apply(ctx, &b)
}

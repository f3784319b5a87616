package source

import (
	"context"
	"errors"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/mvccpb"
	clientv3 "go.etcd.io/etcd/client/v3"
)

// Batch is a run of events in order.
type Batch struct {
	Events []*mvccpb.Event
	// Partial is true if the next batch may continue the last revision.
	Partial bool
}

// Watch passes all changes from a revision on to receive, until that or the watch fails. While receive blocks, flow
// control makes etcd hold the events back.
func (m *Member) Watch(ctx context.Context, from int64, receive func(Batch) error) error {
	ctx, cancel := context.WithCancel(clientv3.WithRequireLeader(ctx))
	defer cancel()
	stream, err := pb.NewWatchClient(m.conn).Watch(ctx)
	if err == nil {
		err = stream.Send(&pb.WatchRequest{RequestUnion: &pb.WatchRequest_CreateRequest{
			CreateRequest: &pb.WatchCreateRequest{Key: []byte{0}, RangeEnd: []byte{0}, StartRevision: from, Fragment: true},
		}})
	}
	if err != nil {
		return m.nameError("watching", err)
	}
	for {
		response, err := stream.Recv()
		switch {
		case err != nil:
			return m.nameError("watching", err)
		case response.CompactRevision != 0:
			return ErrCompacted
		case response.Canceled:
			return m.nameError("watching", errors.New(response.CancelReason))
		case len(response.Events) > 0:
			if err := receive(Batch{response.Events, response.Fragment}); err != nil {
				return err
			}
		}
	}
}

package replica

import (
	"cmp"
	"context"
	"errors"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/mvccpb"
	clientv3 "go.etcd.io/etcd/client/v3"
	"golang.org/x/sync/semaphore"
)

const (
	defaultWatchBytes = 2 << 20
	// eventOverhead is the memory of an event besides its key and value.
	eventOverhead      = 300
	maxQueuedRevisions = 1024
	progressInterval   = 400 * time.Millisecond
)

// Watch holds the options of a watch.
type Watch struct {
	// After is the last revision that the caller already has. The watch delivers the later ones.
	After int64
	// Prefix limits what etcd sends. Without one, every revision is received.
	Prefix string
	// Keep, if set, selects the events by their keys.
	Keep func(key []byte) bool
	// MaxBytes is the size above which a revision is split into parts, and that of Replay's queue. Default: 2 MiB.
	MaxBytes int64
}

// Revision holds the selected events of one revision, which may be none. Revisions are delivered in order.
type Revision struct {
	Number int64
	Events []*mvccpb.Event
	// Partial is true if more events of this revision follow.
	Partial bool
	bytes   int64
}

// Watch calls receive for each revision, until receive or the watch fails. While receive blocks, gRPC flow control
// makes etcd hold back further events. Watch returns ErrCompacted if a change may have been missed.
func (m *Member) Watch(ctx context.Context, w Watch, receive func(Revision) error) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	// Start one revision early, because some etcd releases omit the deletions of the revision at which they compacted.
	stream, err := m.openWatch(ctx, w.Prefix, max(w.After, 1))
	if err != nil {
		return err
	}
	if w.Prefix != "" { // Progress notifications let an idle prefix advance, so that it shows no lag and is not compacted.
		request := &pb.WatchRequest{RequestUnion: &pb.WatchRequest_ProgressRequest{ProgressRequest: &pb.WatchProgressRequest{}}}
		go func() {
			for Sleep(ctx, progressInterval) == nil {
				_ = stream.Send(request) // Recv returns the cause of a broken stream.
			}
		}()
	}
	for a := (assembler{Watch: w, receive: receive}); err == nil; {
		response, recvErr := stream.Recv()
		switch {
		case recvErr != nil:
			err = m.Explain("watching", recvErr)
		case response.CompactRevision != 0:
			err = ErrCompacted
		case response.Canceled:
			err = m.Explain("watching", errors.New(response.CancelReason))
		case !response.Created: // The first response has the current revision, not that of the delivered events.
			err = a.addResponse(response)
		}
	}
	return err
}

func (m *Member) openWatch(ctx context.Context, prefix string, from int64) (pb.Watch_WatchClient, error) {
	stream, err := pb.NewWatchClient(m.Conn).Watch(clientv3.WithRequireLeader(ctx))
	if err == nil {
		key, end := Span(prefix)
		create := &pb.WatchCreateRequest{Key: key, RangeEnd: end, StartRevision: from, Fragment: true}
		err = stream.Send(&pb.WatchRequest{RequestUnion: &pb.WatchRequest_CreateRequest{CreateRequest: create}})
	}
	return stream, m.Explain("watching", err)
}

// CompactedRevision returns the revision of the last compaction, or 0. etcd reports it only when it cancels a watch.
func (m *Member) CompactedRevision(ctx context.Context) (int64, error) {
	if compacted, err := m.Compacted(ctx, 1); !compacted {
		return 0, err
	}
	ctx, cancel := context.WithTimeout(ctx, RequestTimeout)
	defer cancel()
	stream, err := m.openWatch(ctx, "", 1)
	if err != nil {
		return 0, err
	}
	for {
		if response, err := stream.Recv(); err != nil || response.Canceled {
			return response.GetCompactRevision(), m.Explain("watching", err)
		}
	}
}

// assembler turns responses and their fragments into revisions. It advances After as it completes them.
type assembler struct {
	Watch
	receive func(Revision) error
	// open is the revision that may still get further events. Its Number is 0 if there is none.
	open Revision
}

func (a *assembler) addResponse(response *pb.WatchResponse) error {
	for _, event := range response.Events {
		if err := a.addEvent(event); err != nil {
			return err
		}
	}
	switch {
	case len(response.Events) > 0 && !response.Fragment:
		return a.complete()
	case len(response.Events) == 0 && a.Prefix != "" && a.open.Number == 0: // A progress notification.
		a.open.Number = response.Header.Revision
		return a.complete()
	}
	return nil
}

func (a *assembler) addEvent(event *mvccpb.Event) (err error) {
	number := event.Kv.ModRevision
	if number != a.open.Number {
		if err := a.complete(); err != nil || number <= a.After {
			return err
		}
		if a.Prefix == "" && number != a.After+1 {
			return ErrCompacted
		}
		a.open.Number = number
	}
	if a.Keep != nil && !a.Keep(event.Kv.Key) {
		return nil
	}
	if a.open.bytes > cmp.Or(a.MaxBytes, defaultWatchBytes) {
		a.open.Partial = true
		err, a.open = a.receive(a.open), Revision{Number: number}
	}
	a.open.Events, a.open.bytes = append(a.open.Events, event), a.open.bytes+SizeOf(event.Kv)+eventOverhead
	return err
}

func (a *assembler) complete() error {
	r := a.open
	a.open = (Revision{})
	if r.Number <= a.After {
		return nil
	}
	a.After = r.Number
	return a.receive(r)
}

// Replay watches in the background, and calls apply with all revisions that were queued since its last call. If the
// watch fails, the queue is still applied before Replay returns, so no write is left in flight.
func (m *Member) Replay(ctx context.Context, w Watch, apply func(context.Context, []Revision) error) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	limit := cmp.Or(w.MaxBytes, defaultWatchBytes)
	queue, budget := make(chan Revision, maxQueuedRevisions), semaphore.NewWeighted(limit)
	// The minimum weight keeps the channel from filling up, so that only the semaphore blocks.
	weight := func(r Revision) int64 { return min(max(r.bytes, limit/maxQueuedRevisions+1), limit) }
	var watchErr error
	go func() {
		defer close(queue)
		watchErr = m.Watch(ctx, w, func(r Revision) (err error) {
			if err = budget.Acquire(ctx, weight(r)); err == nil {
				queue <- r
			}
			return err
		})
	}()
	for first := range queue {
		revisions := []Revision{first}
		for range len(queue) {
			revisions = append(revisions, <-queue)
		}
		if err := apply(ctx, revisions); err != nil {
			return err
		}
		for _, r := range revisions {
			budget.Release(weight(r))
		}
	}
	return watchErr
}

package migrate

import (
	"context"
	"errors"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/mvccpb"
	"golang.org/x/sync/errgroup"
	"golang.org/x/sync/semaphore"

	"github.com/metapilot/metapilot/etcdagent/internal/source"
)

const (
	// maxQueuedBytes and maxQueuedRevisions bound the changes that are received and not written. etcd holds the rest.
	maxQueuedBytes, maxQueuedRevisions = 12 << 20, 1024
	// eventOverhead is the memory of an event besides its key and value.
	eventOverhead = 300
)

// revision is one revision of the source, with its changes in the scope.
type revision struct {
	number int64
	ops    []*pb.RequestOp
	bytes  int64
}

// revisionQueue assembles whole revisions from the fragments of a watch.
type revisionQueue struct {
	scope   scope
	queue   chan revision
	budget  *semaphore.Weighted
	current revision
	// open is true while current may get further events.
	open bool
}

func (q *revisionQueue) receive(ctx context.Context, b source.Batch) error {
	for _, event := range b.Events {
		if number := event.Kv.ModRevision; number != q.current.number {
			if err := q.begin(ctx, number); err != nil {
				return err
			}
		}
		if !q.scope.contains(event.Kv.Key) {
			continue
		}
		op := putOp(event.Kv)
		if event.Type == mvccpb.DELETE {
			op = deleteOp(event.Kv.Key)
		}
		q.current.ops = append(q.current.ops, op)
		if q.current.bytes += sizeOf(event.Kv) + eventOverhead; q.current.bytes > maxQueuedBytes {
			return diverged("the source's revision %d changes too many keys to be replayed", q.current.number)
		}
	}
	if b.Partial {
		return nil
	}
	return q.finish(ctx)
}

func (q *revisionQueue) begin(ctx context.Context, number int64) error {
	if number != q.current.number+1 {
		return diverged("the source has skipped from revision %d to %d", q.current.number, number)
	}
	err := q.finish(ctx)
	q.current, q.open = revision{number: number}, true
	return err
}

func (q *revisionQueue) finish(ctx context.Context) error {
	if !q.open {
		return nil
	}
	q.open = false
	if err := q.budget.Acquire(ctx, q.current.bytes); err != nil {
		return err
	}
	select {
	case q.queue <- q.current:
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}

// drain passes on all revisions that are queued, each time that there are any.
func (q *revisionQueue) drain(ctx context.Context, apply func(context.Context, []revision) error) error {
	for {
		var revisions []revision
		select {
		case first := <-q.queue:
			revisions = append(revisions, first)
		case <-ctx.Done():
			return ctx.Err()
		}
		for range len(q.queue) {
			revisions = append(revisions, <-q.queue)
		}
		if err := apply(ctx, revisions); err != nil {
			return err
		}
		for _, r := range revisions {
			q.budget.Release(r.bytes)
		}
	}
}

// replay applies the source's changes until it fails. It watches all keys even for a prefix, so that it sees every
// revision and knows when it has caught up.
func (s *session) replay(ctx context.Context) error {
	q := &revisionQueue{
		scope: s.scope, queue: make(chan revision, maxQueuedRevisions), budget: semaphore.NewWeighted(maxQueuedBytes),
		current: revision{number: s.applied.Load()},
	}
	group, ctx := errgroup.WithContext(ctx)
	group.Go(func() error {
		err := s.source.Watch(ctx, q.current.number+1, func(b source.Batch) error { return q.receive(ctx, b) })
		if errors.Is(err, source.ErrCompacted) {
			return diverged("the source has compacted the changes after revision %d before they were replayed", q.current.number)
		}
		return err
	})
	group.Go(func() error { return q.drain(ctx, s.apply) })
	return group.Wait()
}

func (s *session) apply(ctx context.Context, revisions []revision) error {
	s.writing.Lock()
	defer s.writing.Unlock()
	switch {
	case s.sealed:
		return errRestart
	case s.exact:
		return s.applyExactly(ctx, revisions)
	}
	last := revisions[len(revisions)-1].number
	// Raising first gives each key a revision above all that it has had in the source.
	if err := s.target.raiseAbove(ctx, last); err != nil {
		return err
	}
	changes := batch{write: s.writeWithLeases}
	for _, r := range revisions {
		for _, op := range r.ops {
			if err := changes.add(ctx, keyOf(op), op); err != nil {
				return err
			}
		}
	}
	if err := changes.flush(ctx); err != nil {
		return err
	}
	s.applied.Store(last)
	return nil
}

func keyOf(op *pb.RequestOp) []byte {
	if put := op.GetRequestPut(); put != nil {
		return put.Key
	}
	return op.GetRequestDeleteRange().Key
}

func (s *session) writeWithLeases(ctx context.Context, ops []*pb.RequestOp) error {
	err := s.target.write(ctx, ops)
	if !isLeaseMissing(err) {
		return err
	}
	if err := s.leases.grantFor(ctx, ops); err != nil {
		return err
	}
	return s.target.write(ctx, ops)
}

package mirror

import (
	"context"
	"errors"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/mvccpb"
)

// replayer turns a watch into transactions of whole revisions. The further it is behind, the more it puts in each.
type replayer struct {
	*stream
	// closed has the changes of all revisions up to closedRevision that are not committed yet.
	closed         batch
	closedRevision int64
	// open has changes of openRevision, of which more may follow.
	open         batch
	openRevision int64
}

func (r *replayer) run(ctx context.Context, q queue) error {
	for {
		select {
		case response := <-q.responses:
			if err := r.receive(ctx, response); err != nil {
				return err
			}
			q.space.Release(weight(response))
		case <-ctx.Done():
			return ctx.Err()
		}
		if len(q.responses) == 0 {
			if err := r.flush(ctx); err != nil {
				return err
			}
		}
	}
}

func (r *replayer) receive(ctx context.Context, response *pb.WatchResponse) error {
	switch {
	case response.CompactRevision != 0:
		return errCompacted
	case response.Canceled:
		return r.source.named("watching", errors.New(response.CancelReason))
	case response.Created: // Its header has the current revision, which says nothing about the events.
		return nil
	case len(response.Events) == 0 && r.prefix != "" && r.openRevision == 0:
		r.closedRevision = max(r.closedRevision, response.Header.Revision)
		return nil
	}
	for _, event := range response.Events {
		if err := r.add(ctx, event); err != nil {
			return err
		}
	}
	if response.Fragment || len(response.Events) == 0 {
		return nil
	}
	return r.closeRevision(ctx)
}

func (r *replayer) add(ctx context.Context, event *mvccpb.Event) error {
	revision := event.Kv.ModRevision
	if revision <= r.checkpoint.Revision {
		return nil
	}
	if revision != r.openRevision {
		if err := r.closeRevision(ctx); err != nil {
			return err
		}
		r.openRevision = revision
	}
	if !isMirrored(event.Kv.Key) {
		return nil
	}
	next := batchOf(event)
	if !r.open.fits(next) { // A range deletion or an expired lease can exceed a transaction.
		if err := r.flush(ctx); err != nil {
			return err
		}
		if err := r.save(ctx, &r.open, checkpoint{Revision: r.checkpoint.Revision, Partial: true}); err != nil {
			return err
		}
	}
	r.open.add(next)
	return nil
}

func (r *replayer) closeRevision(ctx context.Context) error {
	if !r.closed.fits(r.open) {
		if err := r.flush(ctx); err != nil {
			return err
		}
	}
	r.closed.add(r.open)
	r.closedRevision = max(r.closedRevision, r.openRevision)
	r.open, r.openRevision = batch{}, 0
	return nil
}

func (r *replayer) flush(ctx context.Context) error {
	if r.closedRevision <= r.checkpoint.Revision {
		return nil
	}
	return r.save(ctx, &r.closed, checkpoint{Revision: r.closedRevision})
}

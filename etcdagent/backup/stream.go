package backup

import (
	"cmp"
	"context"
	"hash"
	"time"

	"go.etcd.io/etcd/api/v3/mvccpb"
	"golang.org/x/sync/errgroup"

	"github.com/metapilot/metapilot/etcdagent/internal/format"
	"github.com/metapilot/metapilot/etcdagent/internal/replica"
	"github.com/metapilot/metapilot/internal/contract/agentapi"
)

const (
	maxMarkInterval = time.Second
	// maxSegmentBytes is the uncompressed size at which a delta ends before its interval is over.
	maxSegmentBytes = 32 << 20
	// stallTimeout ends a watch that delivers nothing although etcd is ahead of it.
	stallTimeout    = 15 * time.Second
	maxPendingMarks = 600
	maxCachedLeases = 1 << 16
)

// deltaUpload is a position in the stream, and the delta that leads to it if anything has changed.
type deltaUpload struct {
	position format.Position
	segment  *segment
	// deferred is true if the upload is postponed because all changes are routine. segment is then nil.
	deferred bool
	// last is true at the end of a stream.
	last bool
}

// streamer turns the events of a watch into deltas. It runs in one goroutine. Periodic reads of etcd's revision (marks)
// tell it until what time the received events are complete.
type streamer struct {
	*session
	spool *spool
	// position has the last revision received, and the time of the last mark at or below that revision.
	position format.Position
	// partial is true while that revision may have more events.
	partial bool
	digest  hash.Hash // of the events of that revision
	segment *segment
	// marks are the marks whose revisions the watch has not delivered yet.
	marks    []replica.Mark
	leases   map[int64]int64   // TTLs by lease ID
	recorded format.Checkpoint // the last HashKV result that was written to a delta

	// hasNonRoutine is true if the segment has a change for which isRoutine is false.
	hasNonRoutine bool

	// lastQueuedAt is when an upload was last queued, and queuedUntil what position.Until was then.
	queuedUntil                         time.Time
	lastQueuedAt, lastUpload, lastEvent time.Time
}

// keepStreaming runs the stream. While a snapshot is in progress, it retries if etcd is unreachable or slow, because
// ending the session would cancel the snapshot.
func (s *session) keepStreaming(ctx context.Context, from format.Position) error {
	for {
		err := s.stream(ctx, from)
		if ctx.Err() != nil || !s.snapshotting.Load() || agentapi.AsRefusal(err).Reason != agentapi.ReasonEtcdUnreachable {
			return err
		}
		s.reportFailure(err)
		if err := replica.Sleep(ctx, maxRetryDelay); err != nil {
			return err
		}
		s.headMu.Lock()
		if s.streamed.Timeline == from.Timeline {
			from = s.streamed
		}
		s.headMu.Unlock()
	}
}

// stream watches etcd and uploads deltas. It returns when the watch has ended and the spool is uploaded, or when the
// storage rejects an upload.
func (s *session) stream(ctx context.Context, from format.Position) error {
	digests, err := s.newDigestFile()
	if err != nil {
		return err
	}
	s.digestLog.resume(from, digests)
	r := &streamer{
		session: s, spool: newSpool(), position: from, digest: s.store.Keys.NewDigest(), leases: map[int64]int64{},
		lastEvent: time.Now(),
	}
	defer r.spool.discard()
	var watchErr error
	group, watchCtx := errgroup.WithContext(ctx)
	group.Go(func() error { return s.uploadSpool(ctx, r.spool) })
	group.Go(func() error {
		watchErr = r.receive(watchCtx)
		r.flush(from)
		return nil
	})
	return cmp.Or(group.Wait(), watchErr)
}

func (r *streamer) receive(ctx context.Context) error {
	group, ctx := errgroup.WithContext(ctx)
	batches, marks, from := make(chan replica.Revision), make(chan replica.Mark), r.position.Revision
	group.Go(func() error {
		return r.member.Watch(ctx, replica.Watch{After: from}, func(batch replica.Revision) error { return send(ctx, batches, batch) })
	})
	group.Go(func() error { return r.pollMarks(ctx, from, marks) })
	group.Go(func() error { return r.run(ctx, batches, marks) })
	return group.Wait()
}

func send[T any](ctx context.Context, to chan<- T, value T) error {
	select {
	case to <- value:
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}

// pollMarks reads etcd's revision periodically. It tolerates a single failure, which a leader election can cause.
func (s *session) pollMarks(ctx context.Context, revision int64, marks chan<- replica.Mark) error {
	for failed := false; ; {
		mark, err := s.member.Mark(ctx)
		switch {
		case err != nil && failed:
			return err
		case err != nil:
		case mark.ClusterID != s.origin.ClusterID || mark.Revision < revision:
			return errRestart // The next session reports the mismatch.
		default:
			revision = mark.Revision
			_ = send(ctx, marks, mark) // If the context has ended, Sleep reports it.
		}
		failed = err != nil
		if err := replica.Sleep(ctx, min(s.options.DeltaInterval, maxMarkInterval)); err != nil {
			return err
		}
	}
}

func (r *streamer) run(ctx context.Context, batches <-chan replica.Revision, marks <-chan replica.Mark) error {
	for {
		var err error
		select {
		case <-ctx.Done():
			return ctx.Err()
		case batch := <-batches:
			err = r.addBatch(ctx, batch)
		case mark := <-marks:
			err = r.addMark(mark)
		}
		if err == nil && !r.partial && r.shouldEndDelta(r.confirmMarks()) {
			err = r.endDelta()
		}
		if err != nil {
			return err
		}
	}
}

func (r *streamer) addMark(mark replica.Mark) error {
	if len(r.marks) == 0 {
		r.lastEvent = time.Now()
	} else if time.Since(r.lastEvent) > stallTimeout {
		return agentapi.Refuse(agentapi.ReasonEtcdUnreachable,
			"etcd is at revision %d, but its watch has stopped at %d", mark.Revision, r.position.Revision)
	}
	if len(r.marks) < maxPendingMarks {
		r.marks = append(r.marks, mark)
	}
	return nil
}

// confirmMarks advances the position's time to the last mark whose revision has been received.
func (r *streamer) confirmMarks() (advanced bool) {
	for len(r.marks) > 0 && r.marks[0].Revision <= r.position.Revision {
		r.position.Until, r.marks, advanced = r.marks[0].Time, r.marks[1:], true
	}
	return advanced
}

// shouldEndDelta reports whether to end the current delta. It prefers the moment when a mark has just been confirmed,
// because the delta's time is then the most recent.
func (r *streamer) shouldEndDelta(confirmed bool) bool {
	interval, elapsed := r.options.DeltaInterval, time.Since(r.lastQueuedAt)
	if confirmed {
		return r.position.Until.Sub(r.queuedUntil) >= interval-min(interval, maxMarkInterval)/2
	}
	return r.segment != nil && (r.segment.rawBytes >= maxSegmentBytes || elapsed >= interval+maxMarkInterval)
}

func (r *streamer) addBatch(ctx context.Context, batch replica.Revision) error {
	seen := time.Now()
	r.partial = true
	if batch.Number != r.position.Revision {
		if err := r.startRevision(batch.Number, seen); err != nil {
			return err
		}
	}
	for i, event := range batch.Events {
		r.hasNonRoutine = r.hasNonRoutine || !isRoutine(event.Kv.Key)
		if err := r.addEvent(ctx, event, !batch.Partial && i == len(batch.Events)-1); err != nil {
			return err
		}
	}
	r.partial, r.lastEvent = batch.Partial, time.Now()
	return nil
}

func (r *streamer) startRevision(revision int64, seen time.Time) (err error) {
	if r.segment == nil {
		if r.segment, err = r.newSegment(r.position.Timeline, revision); err != nil {
			return err
		}
		if err := r.addCheckpoint(); err != nil {
			return err
		}
	}
	r.position.Revision = revision
	r.digest.Reset()
	return r.segment.add(format.Revision{Number: revision, Seen: seen, After: r.position.Until}.Record())
}

func (r *streamer) addCheckpoint() error {
	checkpoint := r.liveHash.Load()
	if checkpoint == nil || *checkpoint == r.recorded {
		return nil
	}
	r.recorded = *checkpoint
	return r.segment.add(checkpoint.Record())
}

func (r *streamer) addEvent(ctx context.Context, event *mvccpb.Event, endsRevision bool) error {
	if event.Kv.Lease != 0 {
		if err := r.addLease(ctx, event.Kv.Lease); err != nil {
			return err
		}
	}
	record, err := eventRecord(event)
	if err != nil {
		return err
	}
	change := digestOf(r.position.Revision, event.Kv.Key, record.Body)
	if event.Type == mvccpb.DELETE {
		change.value = 0
	}
	r.digestLog.add(change, endsRevision)
	_ = record.Encode(r.digest) // A hash never fails.
	return r.segment.add(record)
}

// addLease records a lease at every put that uses it, because a watch does not report lease grants, and a restore may
// start from any snapshot.
func (r *streamer) addLease(ctx context.Context, id int64) (err error) {
	ttl, cached := r.leases[id]
	if !cached {
		if ttl, err = r.member.LeaseTTL(ctx, id); err != nil {
			return err
		}
		if len(r.leases) >= maxCachedLeases {
			clear(r.leases)
		}
		r.leases[id] = ttl
	}
	return r.segment.add(format.Lease{ID: id, TTL: ttl}.Record())
}

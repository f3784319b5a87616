package backup

import (
	"context"
	"encoding/hex"
	"hash"
	"io"
	"slices"
	"time"

	"go.etcd.io/etcd/api/v3/mvccpb"
	"golang.org/x/sync/errgroup"

	"github.com/metapilot/metapilot/etcdagent/internal/format"
	"github.com/metapilot/metapilot/etcdagent/internal/replica"
	"github.com/metapilot/metapilot/internal/contract/agentapi"
)

const (
	maxMarkInterval = time.Second
	// maxSegmentBytes ends a delta early. If the previous one is still uploading, the watch waits.
	maxSegmentBytes = 32 << 20
	// stallTimeout ends a watch that delivers nothing although etcd is ahead of it.
	stallTimeout    = 15 * time.Second
	maxPendingMarks = 600
	maxCachedLeases = 1 << 16
)

// cut is a position, and the delta that leads to it unless nothing has changed.
type cut struct {
	position format.Position
	segment  *segment
	// held is true if the position is not to be stored yet. There is no segment then.
	held bool
}

// streamer turns the watch into deltas. It runs in one goroutine.
type streamer struct {
	*session
	// position has the last revision received, and the last mark that it satisfies.
	position format.Position
	// partial is true while that revision may have more events.
	partial bool
	digest  hash.Hash
	segment *segment
	// marks are those that the watch has not reached yet.
	marks    []replica.Mark
	leases   map[int64]int64
	recorded format.Checkpoint

	// urgent is true if the segment has more than routine changes, and holding if the last cut was held.
	urgent, holding bool

	lastCut, lastUpload, lastEvent time.Time
}

// keepStreaming outlasts a slow etcd or storage while a snapshot is under way, which the end of the session would cancel.
func (s *session) keepStreaming(ctx context.Context, from format.Position) error {
	for {
		err := s.stream(ctx, from)
		transient := []string{agentapi.ReasonEtcdUnreachable, agentapi.ReasonStorageUnreachable}
		if ctx.Err() != nil || !s.snapshotting.Load() || !slices.Contains(transient, agentapi.AsRefusal(err).Reason) {
			return err
		}
		s.reportFailure(err)
		if err := sleep(ctx, maxRetryDelay); err != nil {
			return err
		}
		s.headMu.Lock()
		if s.streamed.Timeline == from.Timeline {
			from = s.streamed
		}
		s.headMu.Unlock()
	}
}

func (s *session) stream(ctx context.Context, from format.Position) error {
	group, ctx := errgroup.WithContext(ctx)
	batches, marks, cuts := make(chan replica.Revision), make(chan replica.Mark), make(chan cut)
	group.Go(func() error {
		return s.member.Watch(ctx, replica.Watch{After: from.Revision}, func(r replica.Revision) error { return send(ctx, batches, r) })
	})
	group.Go(func() error { return s.makeMarks(ctx, from.Revision, marks) })
	group.Go(func() error { return s.uploadCuts(ctx, cuts) })
	r := &streamer{session: s, position: from, digest: s.store.Keys.NewDigest(), leases: map[int64]int64{}, lastEvent: time.Now()}
	group.Go(func() error { return r.run(ctx, batches, marks, cuts) })
	err := group.Wait()
	if r.flush(ctx); r.segment != nil {
		r.segment.file.Close()
	}
	return err
}

func send[T any](ctx context.Context, to chan<- T, value T) error {
	select {
	case to <- value:
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}

// makeMarks tolerates one failure in a row, which a leader election can cause.
func (s *session) makeMarks(ctx context.Context, revision int64, marks chan<- replica.Mark) error {
	for failed := false; ; {
		mark, err := s.member.Mark(ctx)
		switch {
		case err != nil && failed:
			return err
		case err != nil:
		case mark.ClusterID != s.origin.ClusterID || mark.Revision < revision:
			return errRestart // The next session names the mismatch.
		default:
			revision = mark.Revision
			_ = send(ctx, marks, mark) // If the context has ended, sleep reports it.
		}
		failed = err != nil
		if err := sleep(ctx, min(s.options.DeltaInterval, maxMarkInterval)); err != nil {
			return err
		}
	}
}

func (r *streamer) run(ctx context.Context, batches <-chan replica.Revision, marks <-chan replica.Mark, cuts chan<- cut) error {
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
		if err == nil && !r.partial && r.cutIsDue(r.confirmMarks()) {
			err = r.cut(ctx, cuts)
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

// cutIsDue prefers the moment at which a mark is confirmed, because the delta's time is then the most recent.
func (r *streamer) cutIsDue(confirmed bool) bool {
	interval, elapsed := r.options.DeltaInterval, time.Since(r.lastCut)
	if confirmed {
		return elapsed >= interval-min(interval, maxMarkInterval)/2
	}
	return r.segment != nil && (r.segment.rawBytes >= maxSegmentBytes || elapsed >= interval+maxMarkInterval)
}

// cut hands the delta to the uploader, and waits until that has finished the previous one.
func (r *streamer) cut(ctx context.Context, cuts chan<- cut) error {
	c := cut{position: r.position, held: r.mayHold()}
	if !c.held {
		c = r.finishCut()
	}
	if err := send(ctx, cuts, c); err != nil {
		return err
	}
	if r.holding, r.lastCut, r.lastEvent = c.held, time.Now(), time.Now(); !c.held {
		r.segment, r.urgent, r.lastUpload = nil, false, r.lastCut
	}
	return nil
}

func (r *streamer) finishCut() cut {
	if r.segment != nil {
		r.segment.delta.Last, r.position.Digest = r.position.Revision, hex.EncodeToString(r.digest.Sum(nil))
	}
	return cut{position: r.position, segment: r.segment}
}

func (r *streamer) addBatch(ctx context.Context, batch replica.Revision) error {
	seen := time.Now()
	r.partial = true
	if batch.Number != r.position.Revision {
		if err := r.startRevision(batch.Number, seen); err != nil {
			return err
		}
	}
	for _, event := range batch.Events {
		r.urgent = r.urgent || !isRoutine(event.Kv.Key)
		if err := r.addEvent(ctx, event); err != nil {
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

func (r *streamer) addEvent(ctx context.Context, event *mvccpb.Event) error {
	if event.Kv.Lease != 0 {
		if err := r.addLease(ctx, event.Kv.Lease); err != nil {
			return err
		}
	}
	record, err := eventRecord(event)
	if err != nil {
		return err
	}
	_ = record.Encode(r.digest) // A hash never fails.
	return r.segment.add(record)
}

// addLease records a lease with each use, because a watch does not report grants and a restore may start anywhere.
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

func (s *session) uploadCuts(ctx context.Context, cuts <-chan cut) error {
	for {
		select {
		case <-ctx.Done():
			return ctx.Err()
		case c := <-cuts:
			if err := s.uploadCut(ctx, c); err != nil {
				return err
			}
		}
	}
}

func (s *session) uploadCut(ctx context.Context, c cut) error {
	if c.held {
		s.reportHeld(c)
		return nil
	}
	if err := s.storeCut(ctx, c); err != nil {
		return err
	}
	if head, _ := s.state(); head.Timeline == c.position.Timeline {
		s.reportProgress()
	}
	return nil
}

func (s *session) storeCut(ctx context.Context, c cut) error {
	if g := c.segment; g != nil {
		defer g.file.Close()
		if err := g.finish(); err != nil {
			return err
		}
		if err := s.store.Put(ctx, g.delta.Name(), io.NewSectionReader(g.file, 0, g.delta.Size), g.delta.Size); err != nil {
			return err
		}
		s.metrics.uploaded.WithLabelValues("delta").Add(float64(g.delta.Size))
		s.chainBytes.Add(int64(g.rawBytes))
	}
	return s.updateHead(ctx, func(*format.Head) { s.streamed = c.position })
}

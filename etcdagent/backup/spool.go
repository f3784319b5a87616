package backup

import (
	"context"
	"encoding/hex"
	"sync/atomic"
	"time"

	"github.com/metapilot/metapilot/etcdagent/internal/format"
	"github.com/metapilot/metapilot/etcdagent/internal/replica"
	"github.com/metapilot/metapilot/internal/contract/agentapi"
)

const (
	// maxSpooledCuts limits the spool to about 512 MiB before compression: only full segments wait in it.
	maxSpooledCuts = 16
	// flushTimeout is how long uploads go on after the end of a session.
	flushTimeout = 5 * time.Second
)

// spool queues the cuts that are not uploaded yet, so that the watch never waits for the storage.
type spool struct {
	cuts chan cut
	// pending is the number of queued cuts, including the one that is being uploaded.
	pending atomic.Int32
}

func newSpool() *spool { return &spool{cuts: make(chan cut, maxSpooledCuts+1)} }

// add queues a cut, and reports whether the spool is now full. One more cut can then be added without blocking.
func (q *spool) add(c cut) (full bool) {
	full = q.pending.Add(1) >= maxSpooledCuts
	q.cuts <- c
	return full
}

// discard releases the files that remain in a closed spool.
func (q *spool) discard() {
	for c := range q.cuts {
		c.close()
	}
}

func (c cut) close() {
	if c.segment != nil {
		c.segment.file.Close()
	}
}

// cut ends the current delta and queues it for upload. While an earlier one is still queued, the delta keeps growing
// until it reaches maxSegmentBytes.
func (r *streamer) cut() (err error) {
	if r.spool.pending.Load() > 0 && (r.segment == nil || r.segment.rawBytes < maxSegmentBytes) {
		return nil
	}
	c := cut{position: r.position, deferred: r.mayDeferUpload()}
	r.lastCut, r.cutUntil = time.Now(), r.position.Until
	if !c.deferred {
		if c, err = r.finishCut(); err != nil {
			return err
		}
		r.hasNonRoutine, r.lastUpload = false, r.lastCut
	}
	if r.spool.add(c) {
		r.log.Warn("the spool is full; the watch resumes once it is stored")
		return errRestart
	}
	return nil
}

func (r *streamer) finishCut() (cut, error) {
	if r.segment != nil {
		r.position.Digest = hex.EncodeToString(r.digest.Sum(nil)[:format.DigestBytes])
		if err := r.segment.finish(r.position); err != nil {
			r.partial = true // The segment is unusable.
			return cut{}, err
		}
	}
	c := cut{position: r.position, segment: r.segment}
	r.segment = nil
	return c, nil
}

// flush queues what has been received and closes the spool, so that a restore knows until when the backup is complete.
func (r *streamer) flush(start format.Position) {
	defer close(r.spool.cuts)
	if !r.partial && r.position != start {
		if c, err := r.finishCut(); err == nil {
			c.last = true
			r.spool.add(c)
		}
	}
	if r.segment != nil {
		r.segment.file.Close()
	}
}

// uploadSpool stores the cuts in order until the spool is closed, and retries while the storage is unreachable.
func (s *session) uploadSpool(ctx context.Context, q *spool) error {
	uploadCtx, cancel := context.WithCancel(context.WithoutCancel(ctx))
	defer cancel()
	defer context.AfterFunc(ctx, func() { time.AfterFunc(flushTimeout, cancel) })()
	defer s.spooling.Store(false)
	for c := range q.cuts {
		err := s.uploadCut(uploadCtx, c)
		for delay := minRetryDelay; isStorageUnreachable(err) && ctx.Err() == nil; delay = min(2*delay, maxRetryDelay) {
			s.spooling.Store(true)
			s.reportFailure(err)
			_ = replica.Sleep(ctx, delay) // One more attempt follows if the session has ended.
			err = s.uploadCut(uploadCtx, c)
		}
		c.close()
		if err != nil {
			return err
		}
		s.spooling.Store(false)
		q.pending.Add(-1)
	}
	return nil
}

func isStorageUnreachable(err error) bool {
	return err != nil && agentapi.AsRefusal(err).Reason == agentapi.ReasonStorageUnreachable
}

// uploadCut stores the cut's delta, or a head if only the time has advanced. After the last delta of a stream it also
// stores a head, so that a loss of that delta can be detected.
func (s *session) uploadCut(ctx context.Context, c cut) error {
	if c.deferred {
		s.reportDeferred(c)
		return nil
	}
	if err := s.storeDelta(ctx, c); err != nil {
		return err
	}
	if c.segment == nil || c.last {
		if err := s.updateHead(ctx, func(*format.Head) { s.streamed = c.position }); err != nil {
			return err
		}
	}
	if head, _ := s.state(); head.Timeline == c.position.Timeline && !c.last {
		s.reportProgress()
	}
	return nil
}

func (s *session) storeDelta(ctx context.Context, c cut) error {
	g := c.segment
	if g == nil || g.stored {
		return nil
	}
	if err := s.confirmWriter(ctx); err != nil {
		return err
	}
	if err := s.store.PutDelta(ctx, g.delta, g.file); err != nil {
		return err
	}
	g.stored = true
	s.metrics.uploaded.WithLabelValues("delta").Add(float64(g.delta.Size))
	s.chainBytes.Add(int64(g.rawBytes))
	s.advanceHead(c.position)
	return nil
}

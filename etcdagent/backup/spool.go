package backup

import (
	"context"
	"encoding/hex"
	"sync/atomic"
	"time"

	"github.com/metapilot/metapilot/etcdagent/internal/blob"
	"github.com/metapilot/metapilot/etcdagent/internal/format"
	"github.com/metapilot/metapilot/etcdagent/internal/replica"
)

const (
	// maxSpooledUploads limits the spool to about 512 MiB before compression: only full segments wait in it.
	maxSpooledUploads = 16
	// flushTimeout is how long uploads go on after the end of a session.
	flushTimeout = 5 * time.Second
)

// spool queues uploads, so that the watch on etcd never waits for the storage. A deltaUpload has a position in the
// stream of changes and, if any are to be stored, a segment: the scratch file with the changes up to that position.
type spool struct {
	uploads chan deltaUpload
	// pending is the number of queued uploads, including the one that is being uploaded.
	pending atomic.Int32
}

func newSpool() *spool { return &spool{uploads: make(chan deltaUpload, maxSpooledUploads+1)} }

// add queues an upload, and reports whether the spool is now full. One more can then be added without blocking.
func (q *spool) add(u deltaUpload) (full bool) {
	full = q.pending.Add(1) >= maxSpooledUploads
	q.uploads <- u
	return full
}

// discard releases the files that remain in a closed spool.
func (q *spool) discard() {
	for u := range q.uploads {
		u.close()
	}
}

func (u deltaUpload) close() {
	if u.segment != nil {
		u.segment.file.Close()
	}
}

// endDelta ends the current delta and queues it for upload. While an earlier one is still queued, the delta keeps
// growing until it reaches maxSegmentBytes.
func (r *streamer) endDelta() (err error) {
	if r.spool.pending.Load() > 0 && (r.segment == nil || r.segment.rawBytes < maxSegmentBytes) {
		return nil
	}
	u := deltaUpload{position: r.position, deferred: r.mayDeferUpload()} // An idle cluster's uploads can wait.
	r.lastQueuedAt, r.queuedUntil = time.Now(), r.position.Until
	if !u.deferred {
		if u, err = r.finishDelta(); err != nil {
			return err
		}
		r.hasNonRoutine, r.lastUpload = false, r.lastQueuedAt
	}
	if r.spool.add(u) {
		r.log.Warn("the spool is full; the watch resumes once it is stored")
		return errRestart
	}
	return nil
}

func (r *streamer) finishDelta() (deltaUpload, error) {
	if r.segment != nil {
		r.position.Digest = hex.EncodeToString(r.digest.Sum(nil)[:format.DigestBytes])
		if err := r.segment.finish(r.position); err != nil {
			r.partial = true // The segment is unusable.
			return deltaUpload{}, err
		}
	}
	u := deltaUpload{position: r.position, segment: r.segment}
	r.segment = nil
	return u, nil
}

// flush queues what has been received and closes the spool, so that a restore knows until when the backup is complete.
func (r *streamer) flush(start format.Position) {
	defer close(r.spool.uploads)
	if !r.partial && r.position != start {
		if u, err := r.finishDelta(); err == nil {
			u.last = true
			r.spool.add(u)
		}
	}
	if r.segment != nil {
		r.segment.file.Close()
	}
}

// uploadSpool stores the uploads in order until the spool is closed, and retries while the storage is unreachable.
func (s *session) uploadSpool(ctx context.Context, q *spool) error {
	uploadCtx, cancel := context.WithCancel(context.WithoutCancel(ctx))
	defer cancel()
	defer context.AfterFunc(ctx, func() { time.AfterFunc(flushTimeout, cancel) })()
	defer s.storageUnreachable.Store(false)
	for u := range q.uploads {
		err := s.storeUpload(uploadCtx, u)
		for delay := minRetryDelay; blob.IsUnreachable(err) && ctx.Err() == nil; delay = min(2*delay, maxRetryDelay) {
			s.storageUnreachable.Store(true)
			s.reportFailure(err)
			_ = replica.Sleep(ctx, delay) // One more attempt follows if the session has ended.
			err = s.storeUpload(uploadCtx, u)
		}
		u.close()
		if err != nil {
			return err
		}
		s.storageUnreachable.Store(false)
		q.pending.Add(-1)
	}
	return nil
}

// storeUpload stores the upload's delta, or only a new head (the record of the backup's state) if nothing but the time
// has advanced. It also stores a head after the last delta of a stream, so that the loss of that delta is detected.
func (s *session) storeUpload(ctx context.Context, u deltaUpload) error {
	if u.deferred {
		s.reportDeferred(u)
		return nil
	}
	if err := s.storeDelta(ctx, u); err != nil {
		return err
	}
	if u.segment == nil || u.last {
		if err := s.updateHead(ctx, func(*format.Head) { s.streamed = u.position }); err != nil {
			return err
		}
	}
	if head, _ := s.headAndManifest(); head.Timeline == u.position.Timeline && !u.last {
		s.reportProgress()
	}
	return nil
}

func (s *session) storeDelta(ctx context.Context, u deltaUpload) error {
	g := u.segment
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
	s.advanceHead(u.position)
	return nil
}

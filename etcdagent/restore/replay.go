package restore

import (
	"bufio"
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"time"

	"github.com/metapilot/metapilot/etcdagent/internal/database"
	"github.com/metapilot/metapilot/etcdagent/internal/format"
	"github.com/metapilot/metapilot/etcdagent/internal/store"
	"github.com/metapilot/metapilot/internal/contract/agentapi"
)

const (
	// Deltas up to prefetchBytes are downloaded ahead, prefetchCount at a time, because a chain has thousands.
	prefetchCount = 16
	prefetchBytes = 1 << 20
	// timeTolerance is how long before a requested time the first omitted revision may have been committed.
	timeTolerance = 30 * time.Second
)

// replayer applies the records of deltas up to the requested point.
type replayer struct {
	request  Request
	path     string
	appender *database.Appender

	revision    int64
	time        time.Time
	checkpoints []format.Checkpoint
	// applying is false within revisions that the database already has, and after the requested point.
	applying bool
	// omitted is the first revision after the requested point.
	omitted *format.Revision
}

func (b *Backup) replay(ctx context.Context, request Request, p *plan, path string) (*replayer, error) {
	r := &replayer{
		request: request, path: path, revision: p.snapshot.Revision, time: p.snapshot.Time, checkpoints: p.checkpoints,
	}
	err := b.replayDeltas(ctx, r, p)
	if r.appender != nil {
		err = errors.Join(err, r.appender.Close())
	}
	switch {
	case err != nil, request.Revision > 0:
		return r, err
	case request.Time.IsZero():
		r.time = p.end.Until
	case r.omitted == nil && p.reached < p.end.Revision:
		return nil, p.missingDeltas()
	case r.omitted != nil && request.Time.Sub(r.omitted.After) > timeTolerance:
		return nil, agentapi.Refuse(agentapi.ReasonOutOfRange, "the revision at %s is unknown, because the agent was "+
			"not receiving changes from %s to %s; restore revision %d, the last before that, or a later one",
			timestamp(request.Time), timestamp(r.omitted.After), timestamp(r.omitted.Seen), r.revision)
	}
	return r, nil
}

func (b *Backup) replayDeltas(ctx context.Context, r *replayer, p *plan) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	downloads := make([]func() (io.ReadCloser, error), 0, len(p.deltas))
	for i, delta := range p.deltas {
		if r.omitted != nil || r.revision == r.request.Revision {
			break
		}
		for len(downloads) < min(i+prefetchCount, len(p.deltas)) {
			downloads = append(downloads, b.prefetch(ctx, p.deltas[len(downloads)]))
		}
		if i%500 == 0 {
			r.request.report("replaying delta %d of %d", i+1, len(p.deltas))
		}
		in, err := downloads[i]()
		downloads[i] = nil
		if errors.Is(err, fs.ErrNotExist) {
			return agentapi.Refuse(agentapi.ReasonMissingDelta, "%s has just been removed", delta.Name())
		} else if err != nil {
			return err
		}
		err = r.readDelta(in, delta, b.store.Keys, p.snapshot.Owner)
		if err = errors.Join(err, in.Close(), ctx.Err()); err != nil {
			return err
		}
	}
	return nil
}

// prefetch starts to download a small delta, and returns a function that opens it.
func (b *Backup) prefetch(ctx context.Context, delta store.Delta) func() (io.ReadCloser, error) {
	if delta.Size > prefetchBytes {
		return func() (io.ReadCloser, error) { return b.store.Get(ctx, delta.Name()) }
	}
	var data []byte
	done := make(chan error, 1)
	go func() {
		in, err := b.store.Get(ctx, delta.Name())
		if err == nil {
			data, err = io.ReadAll(in)
			in.Close()
		}
		done <- err
	}()
	return func() (io.ReadCloser, error) {
		err := <-done
		return io.NopCloser(bytes.NewReader(data)), err
	}
}

// readDelta checks that the delta has exactly the revisions in its name.
func (r *replayer) readDelta(in io.Reader, delta store.Delta, keys format.Keys, owner string) error {
	label := format.Label{Owner: owner, Place: delta.Place()}
	return format.Read(in, delta.Name(), keys, label, func(content *bufio.Reader) error {
		last := delta.First - 1
		r.applying = false
		err := format.ReadRecords(content, delta.Name(), func(record format.Record) error {
			if record.Kind == format.KindRevision {
				last++
				if record.Revision().Number != last {
					return format.Corrupt(delta.Name(), fmt.Sprintf("it lacks revision %d", last))
				}
				r.startRevision(record.Revision())
			}
			return r.apply(record)
		})
		if err == nil && last != delta.Last {
			return format.Corrupt(delta.Name(), fmt.Sprintf("it ends at revision %d", last))
		}
		return err
	})
}

func (r *replayer) startRevision(revision format.Revision) {
	r.applying = false
	if r.omitted != nil || revision.Number <= r.revision {
		return
	}
	if r.revision == r.request.Revision || !r.request.Time.IsZero() && revision.Seen.After(r.request.Time) {
		r.omitted = &revision
		return
	}
	r.applying, r.revision, r.time = true, revision.Number, revision.Seen
}

func (r *replayer) apply(record format.Record) (err error) {
	if record.Kind == format.KindCheckpoint {
		r.checkpoints = append(r.checkpoints, record.Checkpoint())
	}
	if !r.applying {
		return nil
	}
	if r.appender == nil {
		appender, err := database.NewAppender(r.path)
		if err != nil {
			return err
		}
		r.appender = appender
	}
	return r.appender.Append(record)
}

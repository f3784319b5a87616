package mirror

import (
	"context"
	"sync/atomic"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/metapilot/metapilot/etcdagent/internal/replica"
	"github.com/metapilot/metapilot/internal/contract/agentapi"
)

// term is the work of a leader between its takeover and its first error.
type term struct {
	writer
	agent *Agent
	// source carries the data. Heartbeats use another connection, so that they do not queue behind it on a slow link.
	source *replica.Member
	// The heartbeat stores the results of checks.
	check, revisionCheck atomic.Pointer[agentapi.MirrorCheck]
}

func (a *Agent) lead(ctx context.Context, probe *replica.Member, w writer) error {
	s, err := a.read(ctx, w.target) // Only now that the previous leader is fenced are the checkpoints final.
	if err != nil {
		return err
	}
	t := &term{writer: w, agent: a}
	if t.source, err = a.source.ConnectTo(ctx, probe.Endpoint()); err != nil {
		return err
	}
	defer t.source.Close()
	t.check.Store(s.progress.Check)
	t.revisionCheck.Store(s.progress.RevisionCheck)
	if a.recopy.Load() {
		if err := t.requireCopy(ctx, s.checkpoints); err != nil {
			return err
		}
		a.recopy.Store(false)
	}
	a.copiedKeys.Store(0)
	group, ctx := errgroup.WithContext(ctx)
	for i, prefix := range a.options.Prefixes {
		one := &stream{term: t, key: checkpointKey(i), prefix: prefix, checkpoint: s.checkpoints[i]}
		group.Go(func() error { return one.run(ctx) })
	}
	group.Go(func() error { return t.beat(ctx, probe, s) })
	group.Go(func() error { return t.maintain(ctx) })
	return group.Wait()
}

// requireCopy marks the checkpoints, in place and in the target, as in need of a copy.
func (t *term) requireCopy(ctx context.Context, checkpoints []checkpoint) error {
	for i := range checkpoints {
		checkpoints[i].Partial, checkpoints[i].Copying = true, true
		if err := t.commit(ctx, putJSON(checkpointKey(i), checkpoints[i])); err != nil {
			return err
		}
	}
	return nil
}

// beat measures the lag, and stores it as the sign that the leader is alive.
func (t *term) beat(ctx context.Context, probe *replica.Member, s state) error {
	lag := lagTracker{syncedUntil: s.progress.SyncedUntil}
	return replica.Every(ctx, heartbeatInterval, func(ctx context.Context) error {
		mark, err := t.agent.checkSource(ctx, probe, t.writer, s)
		if err != nil {
			return err
		}
		if s, err = load(ctx, t.target, 0); err != nil {
			return err
		}
		lowest, _ := s.revisions()
		lag.observe(mark.Time, mark.Revision, lowest)
		s.progress = progress{
			SourceRevision: mark.Revision, SyncedUntil: lag.syncedUntil, Check: t.check.Load(), RevisionCheck: t.revisionCheck.Load(),
		}
		if err := t.commit(ctx, putJSON(progressKey, s.progress)); err != nil {
			return err
		}
		t.agent.publish(s)
		return nil
	})
}

// lagTracker finds a time before which the standby has every write. It follows one sample at a time, so it reports up
// to twice the true lag, and never less.
type lagTracker struct {
	syncedUntil time.Time
	// The source had pendingPosition at pendingTime, and the standby has not been seen there yet.
	pendingTime     time.Time
	pendingPosition int64
}

// observe takes the source's position at a time, and the standby's.
func (l *lagTracker) observe(at time.Time, source, standby int64) {
	switch {
	case standby >= source:
		*l = lagTracker{syncedUntil: at}
	case l.pendingTime.IsZero():
		l.pendingTime, l.pendingPosition = at, source
	case standby >= l.pendingPosition:
		*l = lagTracker{l.pendingTime, at, source}
	}
}

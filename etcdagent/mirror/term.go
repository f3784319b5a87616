package mirror

import (
	"context"
	"sync/atomic"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/metapilot/metapilot/etcdagent/internal/replica"
	"github.com/metapilot/metapilot/internal/contract/agentapi"
)

// term is one period in which this agent replica is the leader, from its takeover to its first error.
type term struct {
	writer
	agent *Agent
	// source carries the data. Heartbeats use another connection, so that they do not queue behind it on a slow link.
	source *replica.Member
	// check and revisionCheck are the latest results of consistency checks, which the heartbeat stores in the target.
	check, revisionCheck atomic.Pointer[agentapi.MirrorCheck]
}

func (a *Agent) lead(ctx context.Context, heartbeatConn *replica.Member, w writer) error {
	s, err := a.refreshState(ctx, w.target) // Read again: the previous leader could write until the takeover.
	if err != nil {
		return err
	}
	t := &term{writer: w, agent: a}
	if t.source, err = a.source.ConnectTo(ctx, heartbeatConn.Endpoint()); err != nil {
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
		prefixStream := &stream{term: t, key: checkpointKey(i), prefix: prefix, checkpoint: s.checkpoints[i]}
		group.Go(func() error { return prefixStream.run(ctx) })
	}
	group.Go(func() error { return t.runHeartbeat(ctx, heartbeatConn, s) })
	group.Go(func() error { return t.maintain(ctx) })
	return group.Wait()
}

// requireCopy marks each prefix's checkpoint, in memory and in the target, so that its keys are copied again.
func (t *term) requireCopy(ctx context.Context, checkpoints []checkpoint) error {
	for i := range checkpoints {
		checkpoints[i].Partial, checkpoints[i].Copying = true, true
		if err := t.commit(ctx, putJSON(checkpointKey(i), checkpoints[i])); err != nil {
			return err
		}
	}
	return nil
}

// runHeartbeat periodically measures the lag and writes it to the progress key, which shows that the leader is alive.
func (t *term) runHeartbeat(ctx context.Context, heartbeatConn *replica.Member, s state) error {
	lag := lagTracker{syncedUntil: s.progress.SyncedUntil}
	return replica.Every(ctx, heartbeatInterval, func(ctx context.Context) error {
		mark, err := t.agent.checkSource(ctx, heartbeatConn, t.writer, s)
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

// lagTracker finds the time up to which the standby has every write of the source. It tracks one sample at a time, so
// the lag that it reports is between the true lag and twice that.
type lagTracker struct {
	syncedUntil time.Time
	// The source had pendingPosition at pendingTime, and the standby has not been seen there yet.
	pendingTime     time.Time
	pendingPosition int64
}

// observe records the positions (revisions or raft indexes) of the source at the given time, and of the standby now.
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

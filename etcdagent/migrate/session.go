package migrate

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/metapilot/metapilot/etcdagent/internal/replica"
	"github.com/metapilot/metapilot/internal/contract/agentapi"
)

const (
	statusInterval     = 250 * time.Millisecond
	compactionInterval = 10 * time.Second
)

// divergence means that replaying cannot make the target equal to the source, so the differences have to be copied.
type divergence struct{ cause string }

func (d divergence) Error() string { return d.cause }

func diverged(format string, args ...any) error { return divergence{fmt.Sprintf(format, args...)} }

// session copies the source to the target over one connection to each, until an error or the cutover.
type session struct {
	*agent
	source *replica.Member
	scope  replica.Scope
	exact  bool // the target has the same revision numbers as the source
	leases *leaseKeeper
	// applied is the last source revision that the target has. audited is the last target revision that audit checked.
	applied, audited atomic.Int64

	// writing guards target and sealed. While it is held, the target's content equals that of the source at applied.
	writing sync.Mutex
	target  *target
	sealed  bool // the copy was completed for the cutover, so nothing more may be written
}

func (a *agent) replicate(ctx context.Context, t *target) error {
	from, err := a.connectSource(ctx)
	if err != nil {
		return err
	}
	defer from.Close()
	if err := t.checkSource(from.Initial.ClusterID); err != nil {
		return err
	}
	s := &session{agent: a, source: from, target: t, scope: scope(a.Prefix), exact: t.state.Exact}
	s.leases = newLeaseKeeper(from, t.Member)
	s.leases.replayedRevision, s.leases.copyAllLeases, s.leases.renewUntilReplayed = &s.applied, a.Prefix == "", !a.sharedTarget()
	err = s.run(ctx)
	if d, ok := errors.AsType[divergence](err); ok {
		return s.fallBack(ctx, d)
	}
	return err
}

func (s *session) run(ctx context.Context) error {
	group, ctx := errgroup.WithContext(ctx)
	start := func(task func(context.Context) error) { group.Go(func() error { return task(ctx) }) }
	start(func(ctx context.Context) error { return replica.Every(ctx, leaseInterval, s.leases.sync) })
	start(func(ctx context.Context) error { return replica.Every(ctx, statusInterval, s.reportProgress) })
	start(func(ctx context.Context) error {
		if err := s.resume(ctx); err != nil {
			return err
		}
		s.audited.Store(s.target.lastRevision)
		s.setPhase(agentapi.MigrateVerifying)
		start(s.audit)
		start(s.verify)
		start(s.followCompaction)
		return s.replay(ctx)
	})
	return group.Wait()
}

// resume finds the revision after which the replay starts.
func (s *session) resume(ctx context.Context) error {
	current, err := s.source.Revision(ctx)
	switch {
	case err != nil:
		return err
	case !s.exact:
		return s.copyDifferences(ctx, current)
	// Every write of an agent updates the state key, so a later revision comes from another writer.
	case s.target.lastRevision != s.target.stateRevision || s.target.stateRevision > current:
		return diverged("the target has changes that are not the source's")
	}
	s.applied.Store(s.target.stateRevision)
	return nil
}

// fallBack handles a divergence: it marks the target as not exact, so that the next session copies the differences.
func (s *session) fallBack(ctx context.Context, d divergence) error {
	s.log.Warn("copying the differences", "cause", d.cause)
	s.update(func(status *agentapi.MigrateStatus) { status.Notice = d.cause })
	s.writing.Lock()
	defer s.writing.Unlock()
	if s.sealed {
		return errRestart
	}
	if !s.exact {
		return agentapi.Refuse(agentapi.ReasonContentMismatch, "%s; copying the differences", d.cause)
	}
	// A write that was canceled may have been applied.
	if err := s.target.load(ctx, s.Prefix); err != nil {
		return err
	}
	if next := s.target.state; next.Exact && next.Fence == "" {
		next.Exact = false
		if err := s.target.setState(ctx, next); err != nil {
			return err
		}
	}
	return errRestart
}

func (s *session) reportProgress(ctx context.Context) error {
	current, err := s.source.Revision(ctx)
	if err == nil {
		s.update(func(status *agentapi.MigrateStatus) {
			status.SourceRevision, status.AppliedRevision = current, s.applied.Load()
		})
	}
	return err
}

// followCompaction keeps as much history in the target as the source has.
func (s *session) followCompaction(ctx context.Context) error {
	var done int64
	return replica.Every(ctx, compactionInterval, func(ctx context.Context) error {
		if s.sharedTarget() {
			return nil
		}
		revision, err := s.source.CompactedRevision(ctx)
		revision = min(revision, s.applied.Load(), s.audited.Load())
		if err != nil || revision <= done {
			return err
		}
		done = revision
		return s.target.Compact(ctx, revision)
	})
}

// audit watches the target for changes that no agent has made. With verify, which compares all keys once, this proves
// that the clusters are still equal at the cutover, without reading all keys while clients are paused.
func (s *session) audit(ctx context.Context) error {
	var agentRevision int64
	err := s.target.Watch(ctx, replica.Watch{After: s.audited.Load()}, func(r replica.Revision) error {
		for _, event := range r.Events {
			kv := event.Kv
			if string(kv.Key) == string(s.target.key) { // An agent writes its state key first in each transaction.
				agentRevision = kv.ModRevision
			}
			if kv.ModRevision != agentRevision && (s.exact || s.scope.Contains(kv.Key)) {
				return diverged("the key %.200q was changed in the target, by a client or by the end of its lease", kv.Key)
			}
		}
		if !r.Partial {
			s.audited.Store(r.Number)
		}
		return nil
	})
	if errors.Is(err, replica.ErrCompacted) {
		return errRestart
	}
	return err
}

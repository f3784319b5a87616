package mirror

import (
	"context"
	"time"

	"github.com/metapilot/metapilot/etcdagent/internal/replica"
)

// historyInterval is the minimum history that the target keeps. An API server keeps as much in the source.
const historyInterval = 5 * time.Minute

// nextCompaction is the revision to which the target is compacted next, and when that revision was chosen. The Agent
// holds it, so that it is kept when leadership is lost and regained.
type nextCompaction struct {
	time     time.Time
	revision int64
}

// maintain alternates consistency checks and compactions, so that a revision is never compacted while a check reads it.
func (t *term) maintain(ctx context.Context) error {
	for {
		if err := replica.Sleep(ctx, retryInterval); err != nil {
			return err
		}
		s, err := load(ctx, t.target, 0)
		if err != nil {
			return err
		}
		if err := t.runDueChecks(ctx, s); err != nil {
			return err
		}
		if err := t.compactAndCollectLeases(ctx, s.targetRevision); err != nil {
			return err
		}
	}
}

// compactAndCollectLeases does the housekeeping that clients would do on an active cluster, once per historyInterval.
func (t *term) compactAndCollectLeases(ctx context.Context, revision int64) error {
	last := t.agent.nextCompaction
	if time.Since(last.time) < historyInterval {
		return nil
	}
	t.agent.nextCompaction = nextCompaction{time.Now(), revision}
	if last.revision > 0 && last.revision < revision {
		if err := t.target.Compact(ctx, last.revision); err != nil {
			return err
		}
	}
	return t.revokeEndedLeases(ctx)
}

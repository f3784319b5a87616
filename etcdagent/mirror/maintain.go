package mirror

import (
	"context"
	"time"

	"github.com/metapilot/metapilot/etcdagent/internal/replica"
)

// historyInterval is the least history that the target keeps, and what an API server keeps in the source.
const historyInterval = 5 * time.Minute

// history is the revision to which the target is compacted next. It outlasts a term.
type history struct {
	time     time.Time
	revision int64
}

// maintain runs checks and compactions in turn, because a check needs its revision of the target until it ends.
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
		if err := t.trim(ctx, s.targetRevision); err != nil {
			return err
		}
	}
}

// trim does for the standby what its clients would do: it compacts the history, and lets leases end.
func (t *term) trim(ctx context.Context, revision int64) error {
	last := t.agent.history
	if time.Since(last.time) < historyInterval {
		return nil
	}
	t.agent.history = history{time.Now(), revision}
	if last.revision > 0 && last.revision < revision {
		if err := t.target.Compact(ctx, last.revision); err != nil {
			return err
		}
	}
	return t.collectLeases(ctx)
}

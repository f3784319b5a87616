package mirror

import (
	"context"
	"errors"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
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
		if err := pause(ctx, retryInterval); err != nil {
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
		_, err := call(ctx, t.target, "compacting", t.target.kv.Compact, &pb.CompactionRequest{Revision: last.revision})
		if err != nil && !errors.Is(err, errCompacted) {
			return err
		}
	}
	return t.collectLeases(ctx)
}

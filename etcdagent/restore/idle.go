package restore

import (
	"context"
	"time"

	"github.com/metapilot/metapilot/etcdagent/internal/store"
	"github.com/metapilot/metapilot/internal/sleep"
)

const (
	// uploadGrace is how late an agent's next upload may be.
	uploadGrace = 15 * time.Second
	// maxIdleWait limits the wait if the clocks differ.
	maxIdleWait = 5 * time.Minute
	headPoll    = time.Second
)

// catalogUntil waits for a requested time that the agent of an idle cluster has not recorded yet. Only its next upload
// shows that nothing is missing.
func (b *Backup) catalogUntil(ctx context.Context, request Request) (*store.Catalog, error) {
	catalog, err := b.catalog(ctx)
	if err != nil || !request.Time.After(catalog.Head.Until) || request.Time.After(time.Now()) {
		return catalog, err
	}
	head := catalog.Head
	patience := min(time.Until(head.Next.Add(uploadGrace)), maxIdleWait)
	if patience <= 0 {
		return catalog, nil
	}
	request.report("the cluster is idle; waiting for the next upload, which is due at %s", timestamp(head.Next))
	for start := time.Now(); request.Time.After(head.Until) && time.Since(start) < patience; {
		if err := sleep.For(ctx, headPoll); err != nil {
			return nil, err
		}
		if head, _, err = b.store.Head(ctx); err != nil {
			break // The catalog names the cause.
		}
	}
	return b.catalog(ctx)
}

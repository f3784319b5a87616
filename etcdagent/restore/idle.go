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

// catalogUntil returns the catalog. If the requested time is after the end of the backup and the cluster is idle, it
// first waits for the agent's next upload, because only that shows that no change is missing.
func (b *Backup) catalogUntil(ctx context.Context, request Request) (*store.Catalog, error) {
	catalog, err := b.catalog(ctx)
	if err != nil || !request.Time.After(catalog.Head.Until) || request.Time.After(time.Now()) {
		return catalog, err
	}
	head := catalog.Head
	timeout := min(time.Until(head.Next.Add(uploadGrace)), maxIdleWait)
	if timeout <= 0 {
		return catalog, nil
	}
	request.report("the cluster is idle; waiting for the next upload, which is due at %s", timestamp(head.Next))
	for start := time.Now(); request.Time.After(head.Until) && time.Since(start) < timeout; {
		if err := sleep.For(ctx, headPoll); err != nil {
			return nil, err
		}
		if head, _, err = b.store.Head(ctx); err != nil {
			break // Reading the catalog reports the error.
		}
	}
	return b.catalog(ctx)
}

// Package lead elects the leading coordinator. Each term has an epoch, a fencing token against earlier leaders.
package lead

import (
	"context"
	"sync/atomic"

	"uuid"
)

// Term is one coordinator's period as the leader.
type Term struct {
	ID    string // unique, even between misconfigured coordinators that use different locks
	epoch atomic.Int64
	raise func(ctx context.Context, epoch int64) error
}

func newTerm(epoch int64, raise func(ctx context.Context, epoch int64) error) *Term {
	t := &Term{ID: uuid.NewV4().String(), raise: raise}
	t.epoch.Store(epoch)
	return t
}

// Epoch is higher than that of all earlier terms, unless the Lease or file was deleted.
func (t *Term) Epoch() int64 { return t.epoch.Load() }

// EnsureEpochAbove raises the epoch above one that a shard has seen. It fails if the leadership was lost.
func (t *Term) EnsureEpochAbove(ctx context.Context, seen int64) error {
	if seen < t.Epoch() {
		return nil
	}
	if err := t.raise(ctx, seen+1); err != nil {
		return err
	}
	t.epoch.Store(seen + 1)
	return nil
}

// Lead is called when a term begins. Its context ends with the term.
type Lead func(ctx context.Context, term *Term)

// Candidate takes part in a leader election.
type Candidate interface {
	// Run waits for the leadership and calls lead. It returns when the term or ctx ends; call it again to rejoin.
	Run(ctx context.Context, lead Lead) error
}

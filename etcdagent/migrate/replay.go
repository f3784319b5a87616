package migrate

import (
	"context"
	"errors"
	"slices"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"

	"github.com/metapilot/metapilot/etcdagent/internal/replica"
)

// maxQueuedBytes limits the size of one revision, and of the changes that are received but not yet written.
const maxQueuedBytes = 12 << 20

// replay applies the source's changes until it fails. It watches all keys even for a prefix, so that it sees every
// revision and knows when it has caught up.
func (s *session) replay(ctx context.Context) error {
	err := s.source.Replay(ctx, replica.Watch{After: s.applied.Load(), Keep: s.scope.Contains, MaxBytes: maxQueuedBytes}, s.apply)
	if errors.Is(err, replica.ErrCompacted) {
		return diverged("the source has compacted the changes after revision %d before they were replayed", s.applied.Load())
	}
	return err
}

func (s *session) apply(ctx context.Context, revisions []replica.Revision) error {
	s.writing.Lock()
	defer s.writing.Unlock()
	switch partial := slices.IndexFunc(revisions, func(r replica.Revision) bool { return r.Partial }); {
	case s.sealed: // The copy was completed for the cutover, so nothing more may be written.
		return errRestart
	case partial >= 0:
		return diverged("the source's revision %d changes too many keys to be replayed", revisions[partial].Number)
	case s.exact: // The target keeps the same revision numbers as the source.
		return s.applyWithSameRevisions(ctx, revisions)
	}
	last := revisions[len(revisions)-1].Number
	// Raise the target first, so that each key gets a higher revision than it ever had in the source.
	if err := s.target.raiseAbove(ctx, last); err != nil {
		return err
	}
	var ops []*pb.RequestOp
	for _, r := range revisions {
		ops = append(ops, r.Ops()...)
	}
	if err := replica.WriteAll(ctx, ops, s.leases.Wrap(s.target.write)); err != nil {
		return err
	}
	s.applied.Store(last)
	return nil
}

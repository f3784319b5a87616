package mirror

import (
	"bytes"
	"context"
	"errors"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"

	"github.com/metapilot/metapilot/etcdagent/internal/database"
	"github.com/metapilot/metapilot/etcdagent/internal/replica"
	"github.com/metapilot/metapilot/internal/contract/agentapi"
)

// compactionKey is not mirrored, because the compacted revision differs between the clusters.
const compactionKey = database.CompactionKey

func scope(prefix string) replica.Scope {
	return replica.Scope{Prefix: prefix, Exclude: func(key []byte) bool {
		return string(key) == compactionKey || bytes.HasPrefix(key, []byte(agentapi.MirrorKeyPrefix))
	}}
}

// stream mirrors one prefix.
type stream struct {
	*term
	// key is where the checkpoint is stored.
	key, prefix string
	checkpoint  checkpoint
}

func (s *stream) run(ctx context.Context) error {
	needsCopy := s.checkpoint.Revision == 0 || s.checkpoint.Copying
	for {
		var err error
		if needsCopy {
			err = s.copy(ctx)
		}
		if err == nil {
			watch := replica.Watch{After: s.checkpoint.Revision, Prefix: s.prefix, Keep: scope(s.prefix).Contains}
			err = s.source.Replay(ctx, watch, s.replay)
		}
		if !errors.Is(err, replica.ErrCompacted) {
			return err
		}
		s.agent.log.Warn("the source has compacted changes that were not mirrored; copying the differences",
			"prefix", s.prefix, "checkpoint", s.checkpoint.Revision)
		needsCopy = true
	}
}

// save commits changes together with the checkpoint that they lead to.
func (s *stream) save(ctx context.Context, c checkpoint, ops ...*pb.RequestOp) error {
	s.checkpoint = c // After an error the term ends, and the next one reads the stored checkpoint.
	return s.write(ctx, append(ops, putJSON(s.key, c)))
}

// copy makes the target equal to the source's current revision.
func (s *stream) copy(ctx context.Context) error {
	start := time.Now()
	revision, err := s.source.Revision(ctx)
	if err != nil {
		return err
	}
	if revision < s.checkpoint.Revision {
		return agentapi.Refuse(agentapi.ReasonClusterMismatch, "the source went back from revision %d to %d",
			s.checkpoint.Revision, revision)
	}
	if err := s.save(ctx, checkpoint{Revision: s.checkpoint.Revision, Partial: true, Copying: true}); err != nil {
		return err
	}
	err = s.diff(s.prefix, position{source: revision}).Copy(ctx, func(p replica.Pair) bool {
		if p.From != nil {
			s.agent.copiedKeys.Add(1)
		}
		return p.Difference() != ""
	}, s.write)
	if err != nil {
		return err
	}
	s.agent.log.Info("copied the keys", "prefix", s.prefix, "revision", revision, "seconds", time.Since(start).Seconds())
	return s.save(ctx, checkpoint{Revision: revision})
}

// replay applies revisions to the target, with as many whole revisions in each transaction as fit.
func (s *stream) replay(ctx context.Context, revisions []replica.Revision) error {
	next := s.checkpoint
	changes := replica.Batch{Write: func(ctx context.Context, ops []*pb.RequestOp) error { return s.save(ctx, next, ops...) }}
	for _, r := range revisions {
		ops := r.Ops()
		if !changes.Fits(ops...) {
			if err := changes.Flush(ctx); err != nil {
				return err
			}
		}
		// Add writes only if the revision exceeds a transaction, as a range deletion or an expired lease can.
		next.Partial = true
		if err := changes.Add(ctx, ops...); err != nil {
			return err
		}
		if !r.Partial {
			next = checkpoint{Revision: r.Number}
		}
	}
	if err := changes.Flush(ctx); err != nil || next == s.checkpoint {
		return err
	}
	return s.save(ctx, next)
}

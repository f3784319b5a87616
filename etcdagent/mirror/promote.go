package mirror

import (
	"context"
	"errors"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"golang.org/x/sync/errgroup"

	"github.com/metapilot/metapilot/etcdagent/internal/database"
	"github.com/metapilot/metapilot/etcdagent/internal/replica"
	"github.com/metapilot/metapilot/internal/contract/agentapi"
)

// lastContactTimeout is how long a promotion tries to learn the source's revision.
const lastContactTimeout = 3 * time.Second

// lastContact returns the source's position, or the zero value if it is unreachable.
func lastContact(ctx context.Context, c *replica.Cluster) replica.Mark {
	ctx, cancel := context.WithTimeout(ctx, lastContactTimeout)
	defer cancel()
	m, err := c.Connect(ctx)
	if err != nil {
		return replica.Mark{}
	}
	m.Close()
	return m.Initial
}

// promote fences the leader without waiting for it, and records what the source was last known to have.
func (a *Agent) promote(ctx context.Context, target *replica.Member) error {
	mark := lastContact(ctx, a.source)
	s, err := a.read(ctx, target)
	if err != nil || s.owner.Phase != mirroring {
		return err
	}
	if mark.Revision >= s.owner.BaseRevision && !a.requested().force {
		return agentapi.Refuse(agentapi.ReasonMirrorRevisionTooLow, "the source is at revision %d, above the standby's "+
			"%d, so its clients would see resource versions go back; force the promotion, and restart them",
			mark.Revision, s.owner.BaseRevision)
	}
	s.owner.Replica = a.replica
	w, err := writer{target, s.epoch}.succeed(ctx, s.owner, nil)
	if err != nil {
		return err
	}
	if s, err = a.read(ctx, target); err != nil || a.withdrawPromotion(s) {
		return err
	}
	s.owner.Phase, s.progress = promoting, finalProgress(s, mark)
	if w, err = w.succeed(ctx, s.owner, nil, putJSON(progressKey, s.progress)); err != nil {
		return err
	}
	return a.handOver(ctx, w, s)
}

// withdrawPromotion returns to mirroring if the leader was fenced in the middle of a copy or of a large revision.
func (a *Agent) withdrawPromotion(s state) bool {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.requests.promote = s.complete() || a.requests.force
	return !a.requests.promote
}

// finalProgress trusts the source's position only if the source still has the history that was mirrored.
func finalProgress(s state, mark replica.Mark) progress {
	p := s.progress
	if mark.ClusterID != s.owner.SourceClusterID || s.owner.Diverged != "" {
		return p
	}
	p.SourceReachable, p.SourceRevision = true, max(p.SourceRevision, mark.Revision)
	if lowest, _ := s.revisions(); lowest >= mark.Revision {
		p.SyncedUntil = mark.Time
	}
	return p
}

// resumePromotion completes the promotion of a replica that has failed.
func (a *Agent) resumePromotion(ctx context.Context, target *replica.Member, s state) error {
	s, err := a.awaitTurn(ctx, target, s, func(state) error { return nil })
	if err != nil {
		return err
	}
	w, err := a.takeOver(ctx, target, s)
	if err != nil {
		return err
	}
	return a.handOver(ctx, w, s)
}

// handOver activates the leases, and leaves the owner key behind as a fence for any replica that returns.
func (a *Agent) handOver(ctx context.Context, w writer, s state) error {
	a.update(func(s *agentapi.MirrorStatus) { s.Leader, s.Refusal = true, nil })
	done := errors.New("done")
	group, groupCtx := errgroup.WithContext(ctx)
	group.Go(func() error {
		if err := w.activateLeases(groupCtx); err != nil {
			return err
		}
		return done
	})
	group.Go(func() error {
		return replica.Every(groupCtx, heartbeatInterval, func(ctx context.Context) error {
			return w.commit(ctx, putJSON(progressKey, s.progress))
		})
	})
	if err := group.Wait(); !errors.Is(err, done) {
		return err
	}
	if err := w.addCompactionKey(ctx); err != nil {
		return err
	}
	s.owner.Phase, s.owner.Replica = promoted, ""
	w, err := w.succeed(ctx, s.owner, nil)
	if err == nil {
		a.log.Info("promoted the standby", "revision", w.epoch, "sourceRevision", s.progress.SourceRevision)
	}
	return err
}

// addCompactionKey lets kube-apiservers keep running when they move to the standby.
func (w writer) addCompactionKey(ctx context.Context) error {
	key, end := replica.Span(database.KubernetesPrefix)
	found, err := replica.Call(ctx, w.target, w.target.KV.Range,
		&pb.RangeRequest{Key: key, RangeEnd: end, Limit: 1, KeysOnly: true})
	if err != nil || len(found.Kvs) == 0 {
		return err
	}
	put := replica.PutOp(&pb.PutRequest{Key: []byte(compactionKey), Value: []byte("0")})
	return w.commit(ctx, &pb.RequestOp{Request: &pb.RequestOp_RequestTxn{RequestTxn: &pb.TxnRequest{
		Compare: []*pb.Compare{replica.ModifiedAt(compactionKey, 0)}, Success: []*pb.RequestOp{put},
	}}})
}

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

// sourceMarkTimeout is how long a promotion tries to learn the source's revision.
const sourceMarkTimeout = 3 * time.Second

// readSourceMark returns the source's current revision and cluster ID, or the zero value if it is unreachable.
func readSourceMark(ctx context.Context, c *replica.Cluster) replica.Mark {
	ctx, cancel := context.WithTimeout(ctx, sourceMarkTimeout)
	defer cancel()
	m, err := c.Connect(ctx)
	if err != nil {
		return replica.Mark{}
	}
	m.Close()
	return m.Initial
}

// promote turns the standby into a cluster for clients. It rewrites the owner key, which makes all further writes of
// the leader fail ("fences" it), records the last known revision of the source, and lets the leases expire normally.
func (a *Agent) promote(ctx context.Context, target *replica.Member) error {
	mark := readSourceMark(ctx, a.source)
	s, err := a.refreshState(ctx, target)
	if err != nil || s.owner.Phase != mirroring {
		return err
	}
	if mark.Revision >= s.owner.BaseRevision && !a.requested().force {
		return agentapi.Refuse(agentapi.ReasonMirrorRevisionTooLow, "the source is at revision %d, above the standby's "+
			"%d, so its clients would see resource versions go back; force the promotion, and restart them",
			mark.Revision, s.owner.BaseRevision)
	}
	s.owner.Replica = a.replica
	w, err := writer{target, s.epoch}.writeOwner(ctx, s.owner, nil)
	if err != nil {
		return err
	}
	if s, err = a.refreshState(ctx, target); err != nil || a.cancelPromotionIfIncomplete(s) {
		return err
	}
	s.owner.Phase, s.progress = promoting, finalProgress(s, mark)
	if w, err = w.writeOwner(ctx, s.owner, nil, putJSON(progressKey, s.progress)); err != nil {
		return err
	}
	return a.finishPromotion(ctx, w, s)
}

// cancelPromotionIfIncomplete cancels an unforced promotion if the leader was fenced in the middle of a copy or of a
// large revision, and reports whether it did. Mirroring then resumes.
func (a *Agent) cancelPromotionIfIncomplete(s state) bool {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.requests.promote = s.complete() || a.requests.force
	return !a.requests.promote
}

// finalProgress returns the progress to record at a promotion. It uses mark only if the source still has the history
// that was mirrored.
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
	s, err := a.awaitLeadership(ctx, target, s, func(state) error { return nil })
	if err != nil {
		return err
	}
	w, err := a.takeOver(ctx, target, s)
	if err != nil {
		return err
	}
	return a.finishPromotion(ctx, w, s)
}

// finishPromotion activates the leases and sets the phase Promoted. The owner key stays, to fence replicas that return.
func (a *Agent) finishPromotion(ctx context.Context, w writer, s state) error {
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
	w, err := w.writeOwner(ctx, s.owner, nil)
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

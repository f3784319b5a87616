package mirror

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"

	"github.com/metapilot/metapilot/etcdagent/internal/replica"
	"github.com/metapilot/metapilot/internal/contract/agentapi"
)

// These timings of a leader takeover affect only availability. Safety comes from the owner key in the target: every
// write requires that key's ModRevision, the epoch, so rewriting the key locks out ("fences") the previous leader.
const (
	heartbeatInterval = 400 * time.Millisecond
	pollInterval      = 200 * time.Millisecond
	takeoverAfter     = 2 * time.Second
	// takeoverPolls is the minimum number of polls without a heartbeat, so that a slow target is not mistaken for a
	// failed leader.
	takeoverPolls = 5
)

// session connects to the target, and then mirrors or promotes according to its state, until anything fails.
func (a *Agent) session(ctx context.Context) error {
	target, err := a.target.Connect(ctx)
	if err != nil {
		return err
	}
	defer target.Close()
	s, err := a.refreshState(ctx, target)
	switch {
	case err != nil:
		return err
	case s.owner.Phase == promoted:
		<-ctx.Done()
		return nil
	case s.owner.Phase == promoting:
		return a.resumePromotion(ctx, target, s)
	case s.epoch > 0 && a.requested().promote:
		return a.promote(ctx, target)
	}
	return a.mirror(ctx, target, s)
}

// refreshState loads and publishes the target's state. It fails if the target belongs to another mirror.
func (a *Agent) refreshState(ctx context.Context, target *replica.Member) (state, error) {
	s, err := load(ctx, target, 0)
	switch {
	case err != nil:
		return s, err
	case s.epoch == 0: // No mirror has used the target yet.
	case s.owner.ID != a.options.ID:
		a.publish(state{})
		return s, agentapi.Refuse(agentapi.ReasonTargetNotEmpty,
			"the target has the data of the mirror %.100q; use an empty target", s.owner.ID)
	case !slices.Equal(s.owner.Prefixes, a.options.Prefixes):
		return s, agentapi.Refuse(agentapi.ReasonTargetNotEmpty,
			"the target was mirrored with the prefixes %.300q; use the same ones, or an empty target", s.owner.Prefixes)
	}
	a.publish(s)
	return s, nil
}

// mirror becomes the leader and then mirrors. A replica competes for leadership only while it can reach the source.
func (a *Agent) mirror(ctx context.Context, target *replica.Member, s state) error {
	source, err := a.source.Connect(ctx)
	if err != nil {
		return err
	}
	defer source.Close()
	if s.epoch == 0 {
		if s.owner, err = a.admit(ctx, source, target); err != nil {
			return err
		}
	}
	s, err = a.awaitLeadership(ctx, target, s, func(s state) error {
		_, err := a.checkSource(ctx, source, writer{target, s.epoch}, s)
		return err
	})
	if err != nil {
		return err
	}
	w, err := a.takeOver(ctx, target, s)
	if err != nil {
		return err
	}
	return a.lead(ctx, source, w)
}

// admit runs the preflight checks for a new mirror, and returns the initial value of the owner key.
func (a *Agent) admit(ctx context.Context, from, target *replica.Member) (owner, error) {
	mark := from.Initial
	empty, err := preflight(ctx, from, target, a.target.CredentialsDir, a.options.Prefixes)
	a.update(func(s *agentapi.MirrorStatus) {
		s.SourceReachable, s.SourceRevision, s.TargetClusterID = true, mark.Revision, empty.ClusterID
	})
	if err == nil {
		err = checkHeadroom(mark.Revision, empty.Revision)
	}
	if err != nil {
		if current, loadErr := load(ctx, target, 0); loadErr == nil && current.epoch > 0 {
			return owner{}, errFenced // Another replica has started mirroring first.
		}
		return owner{}, err
	}
	return owner{
		ID: a.options.ID, Prefixes: a.options.Prefixes, SourceClusterID: mark.ClusterID, BaseRevision: empty.Revision,
		Phase: mirroring,
	}, nil
}

// awaitLeadership waits until this replica may lead: it is the recorded leader, there is none, or the leader's
// heartbeat has stopped. It returns the latest state, and gives up if checkHealth fails.
func (a *Agent) awaitLeadership(ctx context.Context, target *replica.Member, s state, checkHealth func(state) error) (state, error) {
	since, polls := time.Now(), 0
	for {
		if err := checkHealth(s); err != nil {
			return s, err
		}
		heartbeatStopped := polls >= takeoverPolls && time.Since(since) >= takeoverAfter
		if s.owner.Replica == "" || s.owner.Replica == a.replica || heartbeatStopped {
			return s, nil
		}
		if err := replica.Sleep(ctx, pollInterval); err != nil {
			return s, err
		}
		next, err := a.refreshState(ctx, target)
		switch {
		case err != nil:
			return s, err
		case next.owner.Phase != s.owner.Phase:
			return s, errFenced
		case next.epoch != s.epoch || next.heartbeat != s.heartbeat: // A leader is alive, so start waiting again.
			since, polls = time.Now(), 0
		}
		s, polls = next, polls+1
	}
}

// takeOver makes this replica the leader and fences the previous one. It fails if a heartbeat arrived after s was read.
func (a *Agent) takeOver(ctx context.Context, target *replica.Member, s state) (writer, error) {
	s.owner.Replica = a.replica
	w, err := writer{target, s.epoch}.writeOwner(ctx, s.owner, []*pb.Compare{replica.ModifiedAt(progressKey, s.heartbeat)})
	if err == nil {
		a.log.Info("leading the mirror", "epoch", w.epoch)
		a.update(func(s *agentapi.MirrorStatus) { s.Leader = true })
	}
	return w, err
}

// checkSource returns the source's current revision. It fails if the source has another cluster ID, or a revision below
// a checkpoint in s. The caller must have read s before the call.
func (a *Agent) checkSource(ctx context.Context, source *replica.Member, w writer, s state) (replica.Mark, error) {
	const remedy = "; the standby is kept as it is. Promote it, or start a new mirror with an empty target"
	if s.owner.Diverged != "" {
		return replica.Mark{}, agentapi.Refuse(agentapi.ReasonClusterMismatch, "%s%s", s.owner.Diverged, remedy)
	}
	mark, err := source.Mark(ctx)
	_, highest := s.revisions()
	switch {
	case err != nil:
		return mark, err
	case mark.ClusterID != s.owner.SourceClusterID:
		return mark, agentapi.Refuse(agentapi.ReasonClusterMismatch, "the source has the cluster ID %s instead of %s, as "+
			"after a restore%s", mark.ClusterID, s.owner.SourceClusterID, remedy)
	case mark.Revision < highest:
		s.owner.Diverged = fmt.Sprintf("the source went back from revision %d to %d", highest, mark.Revision)
		_, err := w.writeOwner(ctx, s.owner, nil)
		return mark, errors.Join(agentapi.Refuse(agentapi.ReasonClusterMismatch, "%s%s", s.owner.Diverged, remedy), err)
	}
	a.reportHealthy(mark.Revision)
	return mark, nil
}

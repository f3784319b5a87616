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

// The timing of a takeover affects only availability. Safety rests on the epoch.
const (
	heartbeatInterval = 400 * time.Millisecond
	pollInterval      = 200 * time.Millisecond
	takeoverAfter     = 2 * time.Second
	// takeoverPolls keeps a target that was slow for everybody from looking like a failed leader.
	takeoverPolls = 5
)

// session runs on one pair of connections until anything fails.
func (a *Agent) session(ctx context.Context) error {
	target, err := a.target.Connect(ctx)
	if err != nil {
		return err
	}
	defer target.Close()
	s, err := a.read(ctx, target)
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

// read returns the target's state if it is this mirror's or nobody's.
func (a *Agent) read(ctx context.Context, target *replica.Member) (state, error) {
	s, err := load(ctx, target, 0)
	switch {
	case err != nil:
		return s, err
	case s.epoch == 0:
	case s.owner.ID != a.options.ID:
		return s, agentapi.Refuse(agentapi.ReasonTargetNotEmpty,
			"the target has the data of the mirror %.100q; use an empty target", s.owner.ID)
	case !slices.Equal(s.owner.Prefixes, a.options.Prefixes):
		return s, agentapi.Refuse(agentapi.ReasonTargetNotEmpty,
			"the target was mirrored with the prefixes %.300q; use the same ones, or an empty target", s.owner.Prefixes)
	}
	a.publish(s)
	return s, nil
}

// mirror competes for the leadership only while it reaches the source, so that a replica which does gets it.
func (a *Agent) mirror(ctx context.Context, target *replica.Member, s state) error {
	probe, err := a.source.Connect(ctx)
	if err != nil {
		return err
	}
	defer probe.Close()
	if s.epoch == 0 {
		if s.owner, err = a.admit(ctx, probe, target); err != nil {
			return err
		}
	}
	s, err = a.awaitTurn(ctx, target, s, func(s state) error {
		_, err := a.checkSource(ctx, probe, writer{target, s.epoch}, s)
		return err
	})
	if err != nil {
		return err
	}
	w, err := a.takeOver(ctx, target, s)
	if err != nil {
		return err
	}
	return a.lead(ctx, probe, w)
}

// admit runs the preflight, and returns the first owner.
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
		if now, loadErr := load(ctx, target, 0); loadErr == nil && now.epoch > 0 {
			return owner{}, errFenced // The keys are those of a replica that was faster.
		}
		return owner{}, err
	}
	return owner{
		ID: a.options.ID, Prefixes: a.options.Prefixes, SourceClusterID: mark.ClusterID, BaseRevision: empty.Revision,
		Phase: mirroring,
	}, nil
}

// awaitTurn returns the state once the leader is this replica, is nobody, or has stopped its heartbeat.
func (a *Agent) awaitTurn(ctx context.Context, target *replica.Member, s state, healthy func(state) error) (state, error) {
	since, polls := time.Now(), 0
	for {
		if err := healthy(s); err != nil {
			return s, err
		}
		if s.owner.Replica == "" || s.owner.Replica == a.replica || polls >= takeoverPolls && time.Since(since) >= takeoverAfter {
			return s, nil
		}
		if err := replica.Sleep(ctx, pollInterval); err != nil {
			return s, err
		}
		next, err := a.read(ctx, target)
		switch {
		case err != nil:
			return s, err
		case next.owner.Phase != s.owner.Phase:
			return s, errFenced
		case next.epoch != s.epoch || next.heartbeat != s.heartbeat:
			since, polls = time.Now(), 0
		}
		s, polls = next, polls+1
	}
}

// takeOver fences the previous leader, unless that has sent a heartbeat since s was read.
func (a *Agent) takeOver(ctx context.Context, target *replica.Member, s state) (writer, error) {
	s.owner.Replica = a.replica
	w, err := writer{target, s.epoch}.succeed(ctx, s.owner, []*pb.Compare{replica.ModifiedAt(progressKey, s.heartbeat)})
	if err == nil {
		a.log.Info("leading the mirror", "epoch", w.epoch)
		a.update(func(s *agentapi.MirrorStatus) { s.Leader = true })
	}
	return w, err
}

// checkSource returns the source's current position, unless that contradicts a state that was read before the call.
func (a *Agent) checkSource(ctx context.Context, probe *replica.Member, w writer, s state) (replica.Mark, error) {
	const remedy = "; the standby is kept as it is. Promote it, or start a new mirror with an empty target"
	if s.owner.Diverged != "" {
		return replica.Mark{}, agentapi.Refuse(agentapi.ReasonClusterMismatch, "%s%s", s.owner.Diverged, remedy)
	}
	mark, err := probe.Mark(ctx)
	_, highest := s.revisions()
	switch {
	case err != nil:
		return mark, err
	case mark.ClusterID != s.owner.SourceClusterID:
		return mark, agentapi.Refuse(agentapi.ReasonClusterMismatch, "the source has the cluster ID %s instead of %s, as "+
			"after a restore%s", mark.ClusterID, s.owner.SourceClusterID, remedy)
	case mark.Revision < highest:
		s.owner.Diverged = fmt.Sprintf("the source went back from revision %d to %d", highest, mark.Revision)
		_, err := w.succeed(ctx, s.owner, nil)
		return mark, errors.Join(agentapi.Refuse(agentapi.ReasonClusterMismatch, "%s%s", s.owner.Diverged, remedy), err)
	}
	a.reportHealthy(mark.Revision)
	return mark, nil
}

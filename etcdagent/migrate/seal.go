package migrate

import (
	"context"
	"errors"
	"sync/atomic"
	"time"

	"go.etcd.io/etcd/api/v3/mvccpb"
	"golang.org/x/sync/errgroup"

	"github.com/metapilot/metapilot/etcdagent/internal/replica"
	"github.com/metapilot/metapilot/internal/contract/agentapi"
)

const (
	// sealTimeout is below the timeout of agentapi.Client.
	sealTimeout     = 8 * time.Second
	catchUpInterval = time.Millisecond
)

func notReady(format string, args ...any) error {
	return agentapi.Refuse(agentapi.ReasonNotReady, format, args...)
}

// sealFor handles a request to seal the target: to copy the last changes and record in the target that no agent may
// write to it again. fence is the ID of the caller's cutover attempt. Repeating a request returns the same seal.
func (a *agent) sealFor(ctx context.Context, fence string) (*agentapi.Seal, error) {
	a.sealing.Lock()
	defer a.sealing.Unlock()
	a.mu.Lock()
	status, sealer := a.status, a.sealer
	a.mu.Unlock()
	switch {
	case fence == "":
		return nil, invalid("the request names no fence")
	case status.Seal != nil && status.Seal.Fence != fence:
		return nil, agentapi.Refuse(agentapi.ReasonSealed, "the target is sealed for the fence %q", status.Seal.Fence)
	case status.Seal != nil:
		return status.Seal, nil
	case sealer == nil: // The copy has not been verified yet.
		return nil, notReady("the agent is in the phase %s", status.Phase)
	}
	ctx, cancel := context.WithTimeout(ctx, sealTimeout)
	defer cancel()
	return sealer(ctx, fence)
}

// writeSeal records the seal in the target's state key. It ends the session even on an error, because the write may
// have succeeded, and the next session reads the outcome from the target.
func (a *agent) writeSeal(ctx context.Context, t *target, fence string, sourceRevision int64) (*agentapi.Seal, error) {
	sealed := t.state
	sealed.Fence, sealed.SourceRevision = fence, sourceRevision
	err := t.setState(ctx, sealed)
	a.mu.Lock()
	defer a.mu.Unlock()
	if err == nil {
		a.status.Phase, a.status.Seal = agentapi.MigrateSealed, t.storedSeal()
	}
	a.sealer = nil
	a.endSession(errRestart)
	return t.storedSeal(), err
}

// seal waits until the target has all changes of the source and none from other writers, and then writes the seal.
func (s *session) seal(ctx context.Context, fence string) (*agentapi.Seal, error) {
	if err := s.leases.sync(ctx); err != nil {
		return nil, err
	}
	sourceRevision, err := s.source.Revision(ctx)
	if err != nil {
		return nil, err
	}
	if !waitUntilAtLeast(ctx, &s.applied, sourceRevision) {
		return nil, notReady("the target is %d revisions behind the source", sourceRevision-s.applied.Load())
	}
	s.writing.Lock()
	defer s.writing.Unlock()
	targetRevision, err := s.target.Revision(ctx)
	if err != nil {
		return nil, err
	}
	if !waitUntilAtLeast(ctx, &s.audited, targetRevision) {
		return nil, notReady("the last changes of the target could not be checked")
	}
	s.sealed = true
	return s.writeSeal(ctx, s.target, fence, s.applied.Load())
}

func waitUntilAtLeast(ctx context.Context, value *atomic.Int64, goal int64) bool {
	for value.Load() < goal {
		if replica.Sleep(ctx, catchUpInterval) != nil {
			return false
		}
	}
	return true
}

// unseal reverts the seal with the given fence after an aborted cutover, unless clients have written to the target.
func (a *agent) unseal(ctx context.Context, fence string) error {
	a.sealing.Lock()
	defer a.sealing.Unlock()
	t, err := connectTarget(ctx, a.Migration)
	if err != nil {
		return err
	}
	defer t.Close()
	if fence == "" || t.state.Fence != fence || t.state.Discarded {
		return nil
	}
	if err := checkUnused(ctx, t); err != nil {
		return err
	}
	// Exact is left false: writing the seal used up a revision, so the revisions no longer match the source's.
	err = t.setState(ctx, state{Source: t.state.Source, Prefix: t.state.Prefix})
	a.mu.Lock()
	defer a.mu.Unlock()
	if err == nil {
		a.status = agentapi.MigrateStatus{Phase: agentapi.MigrateConnecting, Notice: "a cutover was given up after the seal"}
	}
	a.endSession(errRestart)
	return err
}

// checkUnused refuses a sealed target in which a key has been written since the seal.
func checkUnused(ctx context.Context, t *target) error {
	if t.lastRevision == t.stateRevision {
		return nil
	}
	return checkUnchanged(ctx, t.Member, scope(t.state.Prefix), t.stateRevision, func(kv *mvccpb.KeyValue) error {
		return agentapi.Refuse(agentapi.ReasonTargetInUse, "the key %.200q was written to %s after the seal, so clients "+
			"use it; roll back with a migration in the other direction", kv.Key, t.Name)
	})
}

// watchSealed runs after the seal. It keeps the leases alive until clients renew them in the target, and reports writes
// to the source by clients that bypass the gateway.
func (a *agent) watchSealed(ctx context.Context, t *target) error {
	a.setPhase(agentapi.MigrateSealed)
	// Compact the target, so that clients that later connect without the gateway also find their old revisions invalid.
	if seal := t.storedSeal(); seal.MinRevision > 0 && !a.sharedTarget() {
		if err := t.Compact(ctx, seal.MinRevision); err != nil {
			return err
		}
	}
	if a.FromV2 {
		<-ctx.Done()
		return nil
	}
	from, err := connect(ctx, "source", a.Source)
	if err != nil {
		return err
	}
	defer from.Close()
	group, ctx := errgroup.WithContext(ctx)
	leases := newLeaseKeeper(from, t.Member)
	group.Go(func() error { return replica.Every(ctx, leaseInterval, leases.sync) })
	group.Go(func() error {
		err := from.Watch(ctx, replica.Watch{After: t.state.SourceRevision}, func(r replica.Revision) error {
			a.reportLateWrites(r.Events)
			return nil
		})
		if errors.Is(err, replica.ErrCompacted) { // Cleanup checks the keys themselves.
			return nil
		}
		return err
	})
	return group.Wait()
}

// reportLateWrites reports puts to the source after the seal. It ignores deletions, which expiring leases also cause.
func (a *agent) reportLateWrites(events []*mvccpb.Event) {
	for _, event := range events {
		if event.Type == mvccpb.PUT && scope(a.Prefix).Contains(event.Kv.Key) {
			a.update(func(s *agentapi.MigrateStatus) { s.Refusal = agentapi.AsRefusal(sourceWritten(event.Kv)) })
		}
	}
}

func sourceWritten(kv *mvccpb.KeyValue) error {
	return agentapi.Refuse(agentapi.ReasonSourceWritten, "the key %.200q was written to the source at revision %d, after "+
		"the seal, and the target does not have that; find the client that does not use the gateway", kv.Key, kv.ModRevision)
}

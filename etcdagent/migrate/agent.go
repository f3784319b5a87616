// Package migrate moves the keys of an etcd cluster, or those with a prefix, to another cluster while clients use them.
// agentapi describes the steps that its caller takes.
//
// A target is "exact" if it is seeded from a snapshot of all keys: each revision of the source is then replayed with
// the same revision number. Any other target gets the same content at higher revisions, by copying the keys that differ
// and replaying from there. An exact target falls back to that method if the replay cannot continue.
//
// At the cutover, the caller pauses the clients and "seals" the target. The agent then catches up and records the seal
// in the target, after which no agent writes to it. A "fence" is the ID of the caller's cutover attempt.
package migrate

import (
	"context"
	"errors"
	"log/slog"
	"os"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/metapilot/metapilot/etcdagent/internal/replica"
	"github.com/metapilot/metapilot/etcdagent/internal/server"
	"github.com/metapilot/metapilot/internal/contract/agentapi"
	"github.com/metapilot/metapilot/internal/contract/etcdgatewayapi"
)

const retryInterval = 500 * time.Millisecond

// Options configure Run.
type Options = agentapi.MigrateOptions

var (
	// errRestart ends a session after the target's state has changed as intended.
	errRestart = errors.New("the session has to start again")
	// errAwaitingSeed ends a session that has found no seeded target.
	errAwaitingSeed = errors.New("the target is not seeded yet")
)

// sealFunc seals the target for the given fence. A session provides one when it has verified the copy.
type sealFunc func(ctx context.Context, fence string) (*agentapi.Seal, error)

// agent runs the migration as a series of sessions. Each session starts from the state stored in the target, so an
// error is handled in the same way as a crash.
type agent struct {
	Options
	log       *slog.Logger
	processed atomic.Int64
	// sealing serializes the calls that seal and unseal.
	sealing sync.Mutex
	// seeded is true once a session has found this migration's state key in the target.
	seeded bool

	mu         sync.Mutex
	status     agentapi.MigrateStatus
	seed       agentapi.Result // describes the database file from which the target starts, with --seed
	sealer     sealFunc        // nil until the copy is verified
	endSession context.CancelCauseFunc
}

// Run migrates until the context ends. With Preflight it only checks.
func Run(ctx context.Context, o Options, log *slog.Logger) (agentapi.Result, error) {
	if err := checkOptions(o); err != nil {
		return agentapi.Result{}, err
	}
	if o.Preflight {
		return preflight(ctx, o)
	}
	a := &agent{Options: o, log: log, status: agentapi.MigrateStatus{Phase: agentapi.MigrateConnecting}}
	defer a.dropSeed()
	return agentapi.Result{}, server.Run(ctx, o.Server, a.routes(), prometheus.NewRegistry(), a.run)
}

func invalid(message string) error {
	return agentapi.Refuse(agentapi.ReasonInvalidConfig, "%s", message)
}

func checkMigration(m agentapi.Migration, needsSource bool) error {
	switch {
	case m.ID == "" || strings.Contains(m.ID, "/"):
		return invalid("--id is required, and must not contain a slash")
	case len(m.Target.Endpoints) == 0:
		return invalid("--target-endpoints is required")
	case len(m.Source.Endpoints) == 0 && needsSource:
		return invalid("--source-endpoints is required")
	case len(m.Prefix) > etcdgatewayapi.MaxPrefixBytes:
		return invalid("--key-prefix is longer than the etcd gateway can route")
	}
	return nil
}

func checkOptions(o Options) error {
	if o.Seed && o.Overwrite {
		return invalid("--seed replaces the whole target, so it cannot be combined with --overwrite")
	}
	if o.Seed && !o.Preflight {
		if info, err := os.Stat(o.ScratchDir); err != nil || !info.IsDir() {
			return invalid("--seed needs --scratch-dir with an existing directory")
		}
	}
	return checkMigration(o.Migration, true)
}

// sharedTarget reports whether the target serves other keys meanwhile, as when a moved prefix is moved back.
func (a *agent) sharedTarget() bool { return a.Overwrite && a.Prefix != "" }

func (a *agent) update(change func(*agentapi.MigrateStatus)) {
	a.mu.Lock()
	defer a.mu.Unlock()
	change(&a.status)
}

func (a *agent) currentStatus() agentapi.MigrateStatus {
	a.mu.Lock()
	defer a.mu.Unlock()
	status := a.status
	status.ProcessedBytes = a.processed.Load()
	return status
}

// setPhase sets the phase in the status. The last error stays in the status while the agent copies and verifies.
func (a *agent) setPhase(phase agentapi.MigratePhase) {
	a.update(func(s *agentapi.MigrateStatus) {
		if s.Phase != phase {
			a.log.Info("entering a phase", "phase", phase)
		}
		s.Phase = phase
		if phase != agentapi.MigrateCopying && phase != agentapi.MigrateVerifying {
			s.Refusal = nil
		}
	})
	a.processed.Store(0)
}

func (a *agent) becomeReady(verification agentapi.Verification, seal sealFunc) {
	a.mu.Lock()
	a.status.Verification, a.sealer = &verification, seal
	a.mu.Unlock()
	a.setPhase(agentapi.MigrateReady)
}

func (a *agent) run(ctx context.Context) error {
	for ctx.Err() == nil {
		sessionCtx, end := context.WithCancelCause(ctx)
		a.mu.Lock()
		a.endSession = end
		a.mu.Unlock()
		end(a.runSession(sessionCtx))
		err := context.Cause(sessionCtx)
		a.recordEnd(err, ctx.Err() == nil)
		if !errors.Is(err, errRestart) {
			_ = replica.Sleep(ctx, retryInterval) // The loop ends with the context.
		}
	}
	return nil
}

func (a *agent) recordEnd(err error, running bool) {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.sealer = nil
	if errors.Is(err, errAwaitingSeed) || !running {
		return
	}
	if a.status.Seal == nil {
		a.status.Phase, a.status.Verification = agentapi.MigrateConnecting, nil
	}
	if errors.Is(err, errRestart) {
		return
	}
	refusal := agentapi.AsRefusal(err)
	if a.status.Refusal == nil || *a.status.Refusal != *refusal {
		a.log.Error("retrying the migration", "reason", refusal.Reason, "message", refusal.Message)
	}
	a.status.Refusal = refusal
}

func (a *agent) runSession(ctx context.Context) error {
	t, err := connectTarget(ctx, a.Migration)
	if err != nil {
		if a.Seed && !a.seeded && agentapi.AsRefusal(err).Reason != agentapi.ReasonInvalidConfig {
			return a.offerSeed(ctx, err)
		}
		return err
	}
	defer t.Close()
	if !t.hasStateKey() {
		if err := a.claim(ctx, t); err != nil {
			return err
		}
	}
	a.seeded = true
	a.dropSeed()
	a.update(func(s *agentapi.MigrateStatus) { s.Exact, s.Seal = t.state.Exact, t.storedSeal() })
	switch {
	case t.state.Discarded:
		return invalid("this migration has been discarded; start one with a new --id")
	case t.storedSeal() != nil:
		return a.watchSealed(ctx, t)
	case a.FromV2:
		return a.copyV2(ctx, t)
	}
	return a.replicate(ctx, t)
}

// claim writes the initial state key to the target. With --seed it offers a seed database instead, which has the key.
func (a *agent) claim(ctx context.Context, t *target) error {
	if a.seeded {
		return agentapi.Refuse(agentapi.ReasonClusterMismatch, "%s has lost the key %s; start a new migration", t.Name, t.key)
	}
	if !a.Overwrite {
		if err := t.checkUnused(ctx, a.Seed); err != nil {
			return err
		}
	}
	if a.Seed {
		return a.offerSeed(ctx, nil)
	}
	id, err := a.sourceID(ctx)
	if err != nil {
		return err
	}
	if err := checkDistinct(id, t); err != nil {
		return err
	}
	return t.setState(ctx, state{Source: id, Prefix: a.Prefix})
}

func (a *agent) sourceID(ctx context.Context) (string, error) {
	if a.FromV2 {
		store, err := connectV2(ctx, a.Source)
		if err != nil {
			return "", err
		}
		return store.id, nil
	}
	c, err := a.connectSource(ctx)
	if err != nil {
		return "", err
	}
	c.Close()
	return c.Initial.ClusterID, nil
}

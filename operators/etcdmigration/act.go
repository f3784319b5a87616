package etcdmigration

import (
	"context"
	"errors"
	"fmt"

	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/controller/controllerutil"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/contract/etcdgatewayapi"
	"github.com/metapilot/metapilot/operators/etcdmigration/plan"
	"github.com/metapilot/metapilot/operators/internal/agentpod"
	"github.com/metapilot/metapilot/operators/internal/agentrun"
	"github.com/metapilot/metapilot/operators/internal/exclusive"
)

// act runs the actions in order, and stops at the first that fails.
func (r *Reconciler) act(ctx context.Context, s *state, p plan.Plan) error {
	for _, action := range p.Actions {
		ctrl.LoggerFrom(ctx).V(1).Info("Taking a step", "action", action.Verb, "role", action.Role, "fence", action.Fence.ID)
		if err := r.actions(ctx, s, action)[action.Verb](); err != nil {
			return fmt.Errorf("step %s: %w", action.Verb, err)
		}
	}
	return nil
}

func (r *Reconciler) actions(ctx context.Context, s *state, a plan.Action) map[plan.Verb]func() error {
	route := func(edit func(*etcdgatewayapi.Routing)) func() error {
		return func() error { return s.editRouting(ctx, edit) }
	}
	return map[plan.Verb]func() error{
		plan.AddFinalizer:    func() error { return r.editFinalizers(ctx, s.Migration, controllerutil.AddFinalizer) },
		plan.RemoveFinalizer: func() error { return r.editFinalizers(ctx, s.Migration, controllerutil.RemoveFinalizer) },
		plan.Claim:           func() error { return r.claim(ctx, s) },
		plan.Release: func() error {
			uid := string(s.Migration.UID)
			return errors.Join(exclusive.Release(ctx, r.Client, s.Source.Object, uid), exclusive.Release(ctx, r.Client, s.Target.Object, uid))
		},
		plan.CreatePod:     func() error { return r.createPod(ctx, s, a.Role) },
		plan.DeletePod:     func() error { return agentrun.DeletePod(ctx, r.Client, s.pods[a.Role], s.Pods[a.Role].Overdue) },
		plan.RenewSecret:   func() error { return r.storeSecret(ctx, s) },
		plan.DeleteSecrets: func() error { return r.deleteSecrets(ctx, s) },
		plan.CreateRestore: func() error { return agentrun.Create(ctx, r.Client, newRestore(s)) },
		plan.DeleteRestore: func() error { return agentrun.Delete(ctx, r.Client, s.Restore) },
		plan.CopyBackups: func() error {
			return errors.Join(agentrun.Create(ctx, r.Client, s.missingBackups...), agentrun.Create(ctx, r.Client, s.missingInspections...))
		},
		plan.DeleteBackups: func() error {
			return errors.Join(agentrun.Delete(ctx, r.Client, s.copiedBackups...), agentrun.Delete(ctx, r.Client, s.copiedInspections...))
		},
		plan.EnableGateway: func() error { return r.enableGateway(ctx, s.Gateway.Cluster) },
		plan.AddBackend:    route(s.addBackend),
		plan.RemoveBackend: route(func(routing *etcdgatewayapi.Routing) { disconnect(routing, s.destinationBackend()) }),
		plan.RemoveOrigin:  route(func(routing *etcdgatewayapi.Routing) { disconnect(routing, s.originBackend()) }),
		plan.SetFence:      route(func(routing *etcdgatewayapi.Routing) { s.setFence(routing, a.Fence) }),
		plan.SetRoute:      route(s.setRoute),
		plan.SealAgent:     func() error { return s.seal(ctx, a.Fence.ID) },
		plan.UnsealAgent:   func() error { return s.agent.Unseal(ctx, a.Fence.ID) },
	}
}

func (r *Reconciler) editFinalizers(ctx context.Context, m *v1alpha1.EtcdMigration, edit func(client.Object, string) bool) error {
	return agentrun.Edit(ctx, r.Client, m, func() bool { return edit(m, plan.Finalizer) })
}

// claim records the migration in both clusters' status. If another operation holds one, the next reconcile reports it.
func (r *Reconciler) claim(ctx context.Context, s *state) error {
	for _, ec := range []*v1alpha1.EtcdCluster{s.Source.Object, s.Target.Object} {
		if ec == nil {
			continue
		}
		if _, err := exclusive.Acquire(ctx, r.Client, r.Direct, ec, s.claim()); err != nil {
			return err
		}
	}
	return nil
}

// seal has the agent copy the last changes and stop writing. While the gateway pauses clients (the fence), a failure
// goes to s.SealProblem instead of being returned, so that the plan abandons the attempt.
func (s *state) seal(ctx context.Context, id string) error {
	fence := s.Migration.Status.Fence
	if fence != nil {
		var cancel context.CancelFunc
		ctx, cancel = context.WithDeadline(ctx, fence.Deadline.Time)
		defer cancel()
	}
	seal, err := s.agent.Seal(ctx, id)
	switch {
	case err == nil:
		s.Agent.Step, s.Agent.Seal = plan.StepSealed, sealOf(seal)
	case fence != nil:
		s.SealProblem = agentpod.Truncate(err.Error())
		return nil
	}
	return err
}

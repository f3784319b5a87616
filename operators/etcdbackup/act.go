package etcdbackup

import (
	"context"
	"errors"

	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/metapilot/metapilot/operators/etcdbackup/plan"
	"github.com/metapilot/metapilot/operators/internal/agentrun"
	"github.com/metapilot/metapilot/operators/internal/apply"
)

func (r *Reconciler) act(ctx context.Context, s *state, p plan.Plan) error {
	if p.RequestSnapshot {
		ctx, cancel := context.WithTimeout(ctx, agentrun.CallTimeout)
		defer cancel()
		if err := s.agent.RequestSnapshot(ctx, s.Request); err != nil { // It is repeated until the agent confirms it.
			ctrl.LoggerFrom(ctx).Error(err, "Failed to request a snapshot")
		}
	}
	return errors.Join(r.changeAgent(ctx, s, p.Agent), r.changeDrill(ctx, s, p.Drill))
}

func (r *Reconciler) changeAgent(ctx context.Context, s *state, change plan.Change) error {
	switch change {
	case plan.Run:
		applier := apply.Applier{Client: r.Cache, Owner: agentrun.FieldManager, History: r.writes.Of(s.Backup)}
		for _, object := range s.desired {
			if _, err := applier.Apply(ctx, object); err != nil {
				return err
			}
		}
	case plan.Remove:
		if s.deployment != nil && s.deployment.DeletionTimestamp == nil {
			return client.IgnoreNotFound(r.Client.Delete(ctx, s.deployment))
		}
	case plan.Keep, plan.CheckKMS:
	}
	return nil
}

func (r *Reconciler) changeDrill(ctx context.Context, s *state, change plan.Change) error {
	switch change {
	case plan.Run:
		return client.IgnoreAlreadyExists(r.Client.Create(ctx, s.newDrill))
	case plan.CheckKMS:
		return agentrun.Create(ctx, r.Client, kmsCheckRestore(s))
	case plan.Remove:
		return agentrun.DeletePod(ctx, r.Client, s.drillPod, s.Drill.Overdue)
	default:
		return nil
	}
}

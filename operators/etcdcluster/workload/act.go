package workload

import (
	"context"
	"errors"
	"fmt"
	"time"

	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/metapilot/metapilot/internal/apply"
	"github.com/metapilot/metapilot/internal/rollout"
	"github.com/metapilot/metapilot/operators/etcdcluster/workload/plan"
)

// refusalRetry replaces the work queue's back-off, which would delay recovery by minutes after a refusal ends.
const refusalRetry = 10 * time.Second

func (r *Reconciler) act(ctx context.Context, s *snapshot, p plan.Plan) (failed error) {
	for _, name := range p.MarkInitialized {
		failed = errors.Join(failed, r.markInitialized(ctx, s.secrets[name]))
	}
	for _, o := range p.Remove {
		failed = errors.Join(failed, client.IgnoreNotFound(r.Client.Delete(ctx, o.(client.Object))))
	}
	if failed != nil { // No client may get a certificate while a member could still start empty.
		return failed
	}
	for _, request := range p.Issue {
		failed = errors.Join(failed, r.issue(ctx, s, request))
	}
	applier := apply.Applier{Client: r.Cache, Owner: fieldManager, History: &r.writes}
	for _, o := range p.Apply {
		_, err := applier.Apply(ctx, o.(client.Object))
		failed = errors.Join(failed, err)
	}
	if failed != nil || p.Restart.Restart == "" {
		return failed
	}
	return r.restart(ctx, s, p.Restart)
}

func (r *Reconciler) restart(ctx context.Context, s *snapshot, step rollout.Step) error {
	pod := s.pods[step.Restart]
	if step.MoveLeader {
		if err := r.moveLeader(ctx, s, pod.Name); err != nil {
			return fmt.Errorf("moving the leadership away from %s: %w", pod.Name, err)
		}
	}
	if err := r.Client.Delete(ctx, pod, client.Preconditions{UID: &pod.UID}); err != nil {
		return client.IgnoreNotFound(err)
	}
	r.Recorder.Eventf(s.Cluster, nil, corev1.EventTypeNormal, plan.RollingOutReason, "Restart",
		"Restarting %s, because its pod template changed", pod.Name)
	return nil
}

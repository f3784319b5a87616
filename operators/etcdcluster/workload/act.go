package workload

import (
	"context"
	"errors"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/metapilot/metapilot/internal/controller/disruption"
	"github.com/metapilot/metapilot/operators/etcdcluster/workload/plan"
	"github.com/metapilot/metapilot/operators/internal/agentrun"
	"github.com/metapilot/metapilot/operators/internal/apply"
	"github.com/metapilot/metapilot/operators/internal/member"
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
	applier := apply.Applier{Client: observedSet{r.Cache, s.StatefulSet}, Owner: fieldManager, History: &r.writes}
	for _, o := range p.Apply {
		var err error
		if pod, isPreflight := o.(*corev1.Pod); isPreflight {
			err = r.startPreflight(ctx, s, pod)
		} else {
			_, err = applier.Apply(ctx, o.(client.Object))
		}
		failed = errors.Join(failed, err)
	}
	if failed != nil || p.Restart.Restart == "" {
		return failed
	}
	return r.restart(ctx, s, p.Restart)
}

// observedSet compares with the StatefulSet that the plan has seen, so that a newer size from the cluster-scaler is not
// taken for drift.
type observedSet struct {
	client.Client
	set *appsv1.StatefulSet
}

func (c observedSet) Get(ctx context.Context, key client.ObjectKey, o client.Object, opts ...client.GetOption) error {
	if into, isSet := o.(*appsv1.StatefulSet); isSet && c.set != nil {
		c.set.DeepCopyInto(into)
		return nil
	}
	return c.Client.Get(ctx, key, o, opts...)
}

// startPreflight returns the error of a pod that admission refuses at any size.
func (r *Reconciler) startPreflight(ctx context.Context, s *snapshot, pod *corev1.Pod) error {
	if _, err := member.AdmitPreflight(ctx, r.Client, pod, s.StatefulSet.Spec.Template.Spec.Containers[0].Resources); err != nil {
		return err
	}
	return agentrun.Create(ctx, r.Client, pod)
}

func (r *Reconciler) restart(ctx context.Context, s *snapshot, step disruption.Step) error {
	restart := member.Restart{Pod: s.pods[step.Restart]}
	if step.MoveLeader {
		restart.Leader = member.EndpointOf(restart.Pod)
	}
	if err := s.access.Restart(ctx, r.Client, r.Direct, restart); err != nil {
		return err
	}
	r.Recorder.Eventf(s.Cluster, nil, corev1.EventTypeNormal, plan.RollingOutReason, "Restart",
		"Restarting %s, because its pod template changed", step.Restart)
	return nil
}

package tenantcluster

import (
	"context"
	"fmt"

	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/metapilot/metapilot/operators/internal/member"
	"github.com/metapilot/metapilot/operators/tenantcluster/plan"
)

// decide makes a plan and, if that starts a preflight pod, checks by a dry run that the pod would be admitted. The plan
// is valid even with an error, and then starts none.
func (r *Reconciler) decide(ctx context.Context, obs plan.Observed) (p plan.Plan, err error) {
	p = plan.Decide(obs, r.Config)
	if p.Preflight == nil || !p.Preflight.Create {
		return p, nil
	}
	size := plan.EffectiveSize(obs.Tenant, plan.Etcd).Requirements()
	if obs.PreflightRefusal, err = member.AdmitPreflight(ctx, r.Client, p.Preflight.Pod, size); obs.PreflightRefusal != "" {
		return plan.Decide(obs, r.Config), nil
	}
	p.Preflight.Create = err == nil
	return p, err
}

func (r *Reconciler) startPreflight(ctx context.Context, p *plan.Preflight) error {
	if p == nil || !p.Create {
		return nil
	}
	key := client.ObjectKeyFromObject(p.Pod)
	ctrl.LoggerFrom(ctx).Info("Checking etcd's new image and flags", "pod", key, "image", p.Pod.Spec.Containers[0].Image)
	if err := r.Client.Create(ctx, p.Pod, client.FieldOwner(Owner)); client.IgnoreAlreadyExists(err) != nil {
		return fmt.Errorf("creating pod %s: %w", key, err)
	}
	return nil
}

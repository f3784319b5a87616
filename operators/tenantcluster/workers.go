package tenantcluster

import (
	"context"
	"errors"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/metapilot/metapilot/operators/tenantcluster/plan"
)

func (r *Reconciler) observeWorkers(ctx context.Context, obs *plan.Observed, _ *vault) error {
	var api, tunnel corev1.Service
	if err := errors.Join(r.get(ctx, obs, plan.APIServer, &api), r.get(ctx, obs, plan.TunnelService, &tunnel)); err != nil {
		return err
	}
	obs.Workers.API, obs.Workers.Tunnel = plan.ReadService(&api), plan.ReadService(&tunnel)
	if obs.Workers.Tunnel.Exists && !plan.HasTunnel(obs.Tenant) {
		if err := r.observeTunnelUse(ctx, obs); err != nil {
			return err
		}
	}
	return r.observeRoutes(ctx, obs)
}

func (r *Reconciler) observeTunnelUse(ctx context.Context, obs *plan.Observed) error {
	var deployment appsv1.Deployment
	if err := r.get(ctx, obs, plan.APIServer, &deployment); err != nil {
		return err
	}
	var pods corev1.PodList
	if err := r.Client.List(ctx, &pods, client.InNamespace(plan.Namespace(obs.Tenant)), client.UnsafeDisableDeepCopy); err != nil {
		return err
	}
	obs.Workers.TunnelInUse = plan.HasTunnelSidecar(&deployment.Spec.Template.Spec)
	for i := range pods.Items {
		obs.Workers.TunnelInUse = obs.Workers.TunnelInUse || plan.HasTunnelSidecar(&pods.Items[i].Spec)
	}
	return nil
}

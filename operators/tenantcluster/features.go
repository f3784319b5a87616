package tenantcluster

import (
	"context"
	"errors"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/operators/tenantcluster/plan"
)

// observeFeatures observes the optional parts of a tenant, after everything else.
func (r *Reconciler) observeFeatures(ctx context.Context, obs *plan.Observed, v *vault) error {
	for _, observe := range []func(context.Context, *plan.Observed, *vault) error{
		r.observeExtraComponents,
		r.observeSplits, r.observeConfiguration, r.observeRotation, r.observeWorkers, r.observeEtcdGateways,
		r.observeAPIGateways, r.observeNetworkPolicies, r.observeUpgrade, r.observeLastReadyTemplates, r.observeFindings, r.observeStartQueue,
	} {
		if err := observe(ctx, obs, v); err != nil {
			return err
		}
	}
	return nil
}

// actOnFeatures runs after credentials have been issued and before objects are applied.
func (r *Reconciler) actOnFeatures(ctx context.Context, tc *v1alpha1.TenantCluster, v *vault, p plan.Plan) (changed bool, failed error) {
	for _, act := range []func(context.Context, *v1alpha1.TenantCluster, *vault, plan.Plan) (bool, error){
		r.actOnSplits, r.scaleHeldDeployments, r.writeKeyring, r.applyRoutes, r.deliverAPIGatewayRules,
		r.actOnUpgrade, r.actOnHibernation, r.publishClusterSecrets, r.restartAPIServers,
	} {
		did, err := act(ctx, tc, v, p)
		changed, failed = changed || did, errors.Join(failed, err)
	}
	return changed, failed
}

package tenantcluster

import (
	"context"
	"errors"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/operators/tenantcluster/plan"
)

// feature is the I/O of an optional part of a tenant; package plan has its decisions. Both hooks may be nil.
type feature struct {
	// observe runs after everything else has been observed.
	observe func(ctx context.Context, obs *plan.Observed, v *vault) error
	// act runs after credentials have been issued and before objects are applied. It reports whether it wrote anything.
	act func(ctx context.Context, tc *v1alpha1.TenantCluster, v *vault, p plan.Plan) (bool, error)
}

func (r *Reconciler) features() []feature {
	return []feature{
		r.dedicatedEtcdFeature(), r.splitFeature(), r.configurationFeature(), r.rotationFeature(), r.workersFeature(),
		r.etcdGatewayFeature(), r.apiGatewayFeature(), r.networkPolicyFeature(), r.upgradeFeature(), r.hibernationFeature(),
		r.clusterAPIFeature(), r.inspectionFeature(), r.startQueueFeature(),
	}
}

func (r *Reconciler) observeFeatures(ctx context.Context, obs *plan.Observed, v *vault) error {
	for _, f := range r.features() {
		if f.observe == nil {
			continue
		}
		if err := f.observe(ctx, obs, v); err != nil {
			return err
		}
	}
	return nil
}

func (r *Reconciler) actOnFeatures(
	ctx context.Context, tc *v1alpha1.TenantCluster, v *vault, p plan.Plan,
) (changed bool, problem error) {
	for _, f := range r.features() {
		if f.act != nil {
			did, err := f.act(ctx, tc, v, p)
			changed, problem = changed || did, errors.Join(problem, err)
		}
	}
	return changed, problem
}

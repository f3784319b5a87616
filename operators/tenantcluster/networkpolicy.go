package tenantcluster

import (
	"context"

	networkingv1 "k8s.io/api/networking/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/metapilot/metapilot/operators/tenantcluster/plan"
)

func (r *Reconciler) observeNetworkPolicies(ctx context.Context, obs *plan.Observed, _ *vault) error {
	obs.NetworkPolicy = plan.NetworkPolicyState{MetaNetwork: r.Network}
	var list networkingv1.NetworkPolicyList
	err := r.Client.List(ctx, &list, client.InNamespace(plan.Namespace(obs.Tenant)), client.UnsafeDisableDeepCopy)
	for i := range list.Items {
		obs.NetworkPolicy.Existing = append(obs.NetworkPolicy.Existing, list.Items[i].Name)
	}
	return err
}

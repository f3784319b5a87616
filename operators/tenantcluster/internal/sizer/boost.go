package sizer

import (
	"context"

	apimeta "k8s.io/apimachinery/pkg/api/meta"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/builder"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/handler"
	"sigs.k8s.io/controller-runtime/pkg/reconcile"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/operators/internal/watches"
)

// boostIndex finds the ClusterScalers that have boosts, by the name of their tenant.
const boostIndex = "tenantcluster-size/boosts"

// watchBoosts follows the CPU boosts in the status of ClusterScalers, if their CRD is installed.
func (s *Sizer) watchBoosts(m ctrl.Manager, b *builder.Builder) error {
	_, err := m.GetRESTMapper().RESTMapping(v1alpha1.GroupVersion.WithKind("ClusterScaler").GroupKind())
	if s.StoreOnly || apimeta.IsNoMatchError(err) {
		return nil
	} else if err != nil {
		return err
	}
	s.watchesBoosts = true
	changed := watches.OnChange(func(cs client.Object) any { return boostsOf(cs) })
	toTenant := func(_ context.Context, cs client.Object) (requests []reconcile.Request) {
		for _, name := range boostedTenant(cs) {
			requests = append(requests, watches.Request(cs.GetNamespace(), name))
		}
		return requests
	}
	b.Watches(&v1alpha1.ClusterScaler{}, handler.EnqueueRequestsFromMapFunc(toTenant), changed)
	return m.GetFieldIndexer().IndexField(context.Background(), &v1alpha1.ClusterScaler{}, boostIndex, boostedTenant)
}

func boostedTenant(o client.Object) []string {
	switch cs := o.(*v1alpha1.ClusterScaler); {
	case len(cs.Spec.Workloads) > 0 || len(boostsOf(cs)) == 0:
		return nil
	case cs.Spec.TenantCluster != nil:
		return []string{cs.Spec.TenantCluster.Name}
	default:
		return []string{cs.Name}
	}
}

func boostsOf(cs client.Object) map[string][]v1alpha1.Boost {
	boosts, components := map[string][]v1alpha1.Boost{}, cs.(*v1alpha1.ClusterScaler).Status.Components
	for i := range components {
		if c := &components[i]; len(c.Boosts) > 0 {
			boosts[c.Name] = c.Boosts
		}
	}
	return boosts
}

func (s *Sizer) loadBoosts(ctx context.Context, tc *v1alpha1.TenantCluster, components []*sizedComponent) error {
	if !s.watchesBoosts {
		return nil
	}
	var list v1alpha1.ClusterScalerList
	err := s.Client.List(ctx, &list, client.InNamespace(tc.Namespace), client.MatchingFields{boostIndex: tc.Name})
	for i := range list.Items {
		boosts := boostsOf(&list.Items[i])
		for _, c := range components {
			c.boosts = append(c.boosts, boosts[c.name]...)
		}
	}
	return err
}

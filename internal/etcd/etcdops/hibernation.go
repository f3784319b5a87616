package etcdops

import (
	"context"
	"fmt"

	apimeta "k8s.io/apimachinery/pkg/api/meta"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/metapilot/metapilot/api/v1alpha1"
)

// AwaitHibernation waits until a tenant is hibernated or available, as its spec.hibernate asks. The Stalled condition
// is an error only while waking, because a stalled tenant can still hibernate.
func AwaitHibernation(
	ctx context.Context, c client.Reader, requested *v1alpha1.TenantCluster, progress Progress,
) (*v1alpha1.TenantCluster, error) {
	name := "tenant " + requested.Name
	return await(ctx, c, requested, name, progress, func(tc *v1alpha1.TenantCluster) (bool, error) {
		state := tc.Status.Hibernation
		switch {
		case tc.Spec.Hibernate != requested.Spec.Hibernate:
			return false, fmt.Errorf("spec.hibernate of %s was changed back; if Git sets it, change it there", name)
		case tc.Spec.Hibernate:
			return state != nil && state.Phase == v1alpha1.PhaseHibernated, nil
		case state == nil && apimeta.IsStatusConditionTrue(tc.Status.Conditions, v1alpha1.AvailableCondition):
			return true, nil
		case stalledMessage(tc) != "":
			return false, fmt.Errorf("%s is stalled: %s", name, stalledMessage(tc))
		}
		return false, nil
	})
}

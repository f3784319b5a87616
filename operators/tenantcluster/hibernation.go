package tenantcluster

import (
	"context"
	"errors"
	"fmt"

	appsv1 "k8s.io/api/apps/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/operators/tenantcluster/plan"
)

func (r *Reconciler) hibernationFeature() feature { return feature{act: r.actOnHibernation} }

func (r *Reconciler) actOnHibernation(
	ctx context.Context, tc *v1alpha1.TenantCluster, v *vault, p plan.Plan,
) (changed bool, problem error) {
	if p.Hibernation.ReleaseLeases {
		if err := r.releaseLeases(ctx, tc, v); err != nil { // It must not keep a broken tenant from hibernating.
			ctrl.LoggerFrom(ctx).Error(err, "Failed to release the leader Leases; waking will wait for them to expire")
		}
	}
	for name, replicas := range p.Hibernation.Scale {
		ctrl.LoggerFrom(ctx).Info("Scaling Deployment for hibernation", "deployment", name, "replicas", replicas)
		d := &appsv1.Deployment{ObjectMeta: metav1.ObjectMeta{Namespace: p.Namespace, Name: name}}
		patch := client.RawPatch(types.MergePatchType, fmt.Appendf(nil, `{"spec":{"replicas":%d}}`, replicas))
		if err := r.Client.Patch(ctx, d, patch, client.FieldOwner(Owner)); client.IgnoreNotFound(err) != nil {
			problem = errors.Join(problem, fmt.Errorf("scaling Deployment %s to %d: %w", name, replicas, err))
		}
	}
	return len(p.Hibernation.Scale) > 0, problem
}

// releaseLeases deletes the leader Leases of components that have no pods left.
func (r *Reconciler) releaseLeases(ctx context.Context, tc *v1alpha1.TenantCluster, v *vault) error {
	ctx, cancel := context.WithTimeout(ctx, probeLimit)
	defer cancel()
	api, err := r.dial(tc, v, bootstrapIdentity)
	if err != nil {
		return err
	}
	defer api.Close()
	for _, name := range []string{plan.ControllerManager, plan.Scheduler} {
		err = errors.Join(err, client.IgnoreNotFound(api.CoordinationV1().Leases(system).Delete(ctx, name, metav1.DeleteOptions{})))
	}
	return err
}

package tenantcluster

import (
	"context"
	"errors"
	"fmt"
	"slices"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/operators/tenantcluster/plan"
)

// observeLastReadyTemplates finds the templates of the pods that serve in place of a rollout that has not succeeded.
func (r *Reconciler) observeLastReadyTemplates(ctx context.Context, obs *plan.Observed, _ *vault) error {
	if !obs.Tenant.HibernationRequested() {
		return nil
	}
	for component, d := range obs.Deployments {
		ready := slices.DeleteFunc(slices.Clone(obs.Pods), func(p plan.Pod) bool {
			return p.Component != component || !p.Ready || p.Terminating
		})
		if d.Replicas == 0 || len(ready) == 0 || slices.ContainsFunc(ready, func(p plan.Pod) bool { return p.Hash == d.Hash }) {
			continue
		}
		var err error
		if d.LastReady, err = r.templateOfPod(ctx, obs, ready[0].Name); err != nil {
			return fmt.Errorf("reading the ReplicaSet of pod %s: %w", ready[0].Name, err)
		}
		obs.Deployments[component] = d
	}
	return nil
}

// templateOfPod returns nil if the pod has no ReplicaSet.
func (r *Reconciler) templateOfPod(ctx context.Context, obs *plan.Observed, name string) (*corev1.PodTemplateSpec, error) {
	var pod corev1.Pod
	if err := r.get(ctx, obs, name, &pod); err != nil || metav1.GetControllerOf(&pod) == nil {
		return nil, err
	}
	var set appsv1.ReplicaSet
	if err := r.Direct.Get(ctx, client.ObjectKey{Namespace: pod.Namespace, Name: metav1.GetControllerOf(&pod).Name}, &set); err != nil {
		return nil, client.IgnoreNotFound(err)
	}
	delete(set.Spec.Template.Labels, appsv1.DefaultDeploymentUniqueLabelKey)
	return &set.Spec.Template, nil
}

func (r *Reconciler) actOnHibernation(
	ctx context.Context, tc *v1alpha1.TenantCluster, v *vault, p plan.Plan,
) (changed bool, problem error) {
	if p.Hibernation.ReleaseLeases {
		if err := r.releaseLeases(ctx, tc, v); err != nil { // It must not keep a broken tenant from hibernating.
			ctrl.LoggerFrom(ctx).Error(err, "Failed to release the leader Leases; waking will wait for them to expire")
		}
	}
	return r.scale(ctx, p.Namespace, p.Hibernation.Scale)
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

package tenantcluster

import (
	"context"
	"errors"
	"fmt"
	"time"

	networkingv1 "k8s.io/api/networking/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/controller/controllerutil"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/operators/internal/status"
	"github.com/metapilot/metapilot/operators/tenantcluster/plan"
)

// settle is how long a write takes to reach the cache.
const settle = 100 * time.Millisecond

// addFinalizer adds the finalizer. It must run before anything is created.
func (r *Reconciler) addFinalizer(ctx context.Context, tc *v1alpha1.TenantCluster) error {
	before := tc.DeepCopy()
	if !controllerutil.AddFinalizer(tc, Finalizer) {
		return nil
	}
	return r.Client.Patch(ctx, tc, client.MergeFromWithOptions(before, client.MergeFromWithOptimisticLock{}))
}

// act executes the plan, and reports whether it changed anything.
func (r *Reconciler) act(ctx context.Context, tc *v1alpha1.TenantCluster, v *vault, p plan.Plan) (changed bool, err error) {
	if p.Release {
		return false, r.deleteProtectedSecrets(ctx, v)
	}
	if err := r.record(ctx, tc, p.Record); err != nil {
		return true, status.IgnoreConflict(err)
	}
	for _, repair := range []func(context.Context, *v1alpha1.TenantCluster, *vault) (bool, error){r.recreateDeleted, r.repairMetadata} {
		if changed, err = repair(ctx, tc, v); changed || err != nil {
			return changed, err
		}
	}
	if changed, err = r.ensureNamespace(ctx, tc, p); err != nil { // everything else lies in it
		return changed, err
	}
	more, err := r.converge(ctx, tc, v, p)
	return changed || more, err
}

// converge takes the steps of a plan that do not depend on each other's success.
func (r *Reconciler) converge(ctx context.Context, tc *v1alpha1.TenantCluster, v *vault, p plan.Plan) (bool, error) {
	problem := r.issue(ctx, tc, v, p)
	if problem == nil {
		problem = r.storeBundle(ctx, tc, v, p)
	}
	problem = errors.Join(problem, r.publish(ctx, tc, p.Endpoint))
	acted, featureErr := r.actOnFeatures(ctx, tc, v, p)
	applied, applyErr := r.apply(ctx, p.Objects[1:])
	removed, removeErr := r.prune(ctx, p.Unwanted)
	problem = errors.Join(problem, featureErr, applyErr, removeErr, r.writeEtcdClusters(ctx, p.EtcdClusters...))
	return acted || applied || removed || len(p.Issue) > 0, problem
}

// apply goes on after an error, except with NetworkPolicies: the default deny comes last, and needs all the others.
func (r *Reconciler) apply(ctx context.Context, objects []metav1.Object) (changed bool, problem error) {
	policyFailed := false
	for _, o := range objects {
		_, isPolicy := o.(*networkingv1.NetworkPolicy)
		if isPolicy && policyFailed {
			continue
		}
		did, err := r.applier().Apply(ctx, o.(client.Object))
		policyFailed = policyFailed || isPolicy && err != nil
		if did {
			ctrl.LoggerFrom(ctx).Info("Applied object", "object", client.ObjectKeyFromObject(o.(client.Object)), "type", fmt.Sprintf("%T", o))
		}
		changed, problem = changed || did, errors.Join(problem, err)
	}
	return changed, problem
}

func (r *Reconciler) prune(ctx context.Context, objects []metav1.Object) (changed bool, problem error) {
	for _, o := range objects {
		did, err := r.applier().Remove(ctx, o.(client.Object))
		changed, problem = changed || did, errors.Join(problem, err)
	}
	return changed, problem
}

// publish sets spec.controlPlaneEndpoint, which the user has left empty.
func (r *Reconciler) publish(ctx context.Context, tc *v1alpha1.TenantCluster, at *v1alpha1.Endpoint) error {
	if at == nil || tc.Spec.ControlPlaneEndpoint != nil {
		return nil
	}
	u := &unstructured.Unstructured{Object: map[string]any{"spec": map[string]any{
		"controlPlaneEndpoint": map[string]any{"host": at.Host, "port": int64(at.Port)},
	}}}
	u.SetGroupVersionKind(v1alpha1.GroupVersion.WithKind("TenantCluster"))
	u.SetNamespace(tc.Namespace)
	u.SetName(tc.Name)
	if err := r.Client.Apply(ctx, client.ApplyConfigurationFromUnstructured(u), client.FieldOwner(Owner), client.ForceOwnership); err != nil {
		return fmt.Errorf("writing spec.controlPlaneEndpoint: %w", err)
	}
	tc.Spec.ControlPlaneEndpoint, tc.ResourceVersion = at, u.GetResourceVersion()
	return nil
}

package tenantcluster

import (
	"context"
	"errors"

	"github.com/fluxcd/pkg/runtime/jitter"
	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/reconcile"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/controller/conditions"
	"github.com/metapilot/metapilot/internal/controller/secretscope"
	"github.com/metapilot/metapilot/operators/internal/status"
	"github.com/metapilot/metapilot/operators/tenantcluster/plan"
)

// checkSecretAccess fails if the operator may not access Secrets next to the TenantCluster. It reads from the cache.
func (r *Reconciler) checkSecretAccess(ctx context.Context, tc *v1alpha1.TenantCluster) error {
	key := client.ObjectKey{Namespace: tc.Namespace, Name: plan.KubeconfigSecret(tc.Name)}
	return client.IgnoreNotFound(r.Client.Get(ctx, key, &corev1.Secret{}))
}

// reportNoSecretAccess stalls a tenant whose namespace is not a fleet namespace. Its pods are left as they are.
func (r *Reconciler) reportNoSecretAccess(
	ctx context.Context, tc *v1alpha1.TenantCluster, cause error,
) (reconcile.Result, error) {
	if !errors.Is(cause, secretscope.ErrNotAllowed) {
		return reconcile.Result{}, cause
	}
	before := tc.DeepCopy()
	tc.Status.ObservedGeneration = tc.Generation
	conditions.Set(tc, r.Clock.Now(),
		conditions.Is(v1alpha1.StalledCondition, v1alpha1.NamespaceNotAllowedReason, cause.Error()),
		conditions.IsNot(v1alpha1.ReadyCondition, v1alpha1.NamespaceNotAllowedReason, cause.Error()))
	measure(tc, plan.Function{})
	result := reconcile.Result{RequeueAfter: jitter.JitteredIntervalDuration(refusalRetry)}
	return result, status.IgnoreConflict(r.patchStatus(ctx, before, tc))
}

package tenantcluster

import (
	"context"
	"errors"
	"fmt"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/operators/internal/status"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/clusterapi"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/finding"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/namespaces"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/routes"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/secrets"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/tenantapi"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/upgradestate"
	"github.com/metapilot/metapilot/operators/tenantcluster/plan"
)

// cacheLag is how long a write takes to reach the cache.
const cacheLag = 100 * time.Millisecond

// act executes the plan, and reports whether it changed anything.
func (r *Reconciler) act(ctx context.Context, tc *v1alpha1.TenantCluster, v *secrets.Vault, p plan.Plan) (bool, error) {
	if p.Release {
		return false, secrets.Unprotect(ctx, r.meta(), p.Namespace)
	}
	if err := r.recordIdentity(ctx, tc, p.Record); err != nil {
		return true, status.IgnoreConflict(err)
	}
	for _, repair := range []func(context.Context) (bool, error){v.RecreateDeleted, v.RepairMetadata} {
		if changed, err := repair(ctx); changed || err != nil {
			return changed, err
		}
	}
	created, err := namespaces.Ensure(ctx, r.meta(), tc, p.Objects[0].(client.Object), p.CreateNamespace)
	if err != nil { // All other objects need the namespace, which is p.Objects[0].
		return false, err
	}
	changed, err := r.converge(ctx, tc, v, p)
	return created || changed, err
}

// converge takes the steps of a plan that do not depend on each other's success.
func (r *Reconciler) converge(ctx context.Context, tc *v1alpha1.TenantCluster, v *secrets.Vault, p plan.Plan) (changed bool, errs error) {
	add := func(stepChanged bool, err error) { changed, errs = changed || stepChanged, errors.Join(errs, err) }
	meta := r.meta()
	add(len(p.Issue) > 0, r.storeCredentials(ctx, tc, v, p))
	add(false, r.publishEndpoint(ctx, tc, p.Endpoint))
	add(r.etcds(tc).ActOnSplits(ctx, p.Split))
	add(meta.Scale(ctx, p.Namespace, p.Configuration.Scale))
	add(v.WriteKeyring(ctx, p.Rotation))
	add(routes.Apply(ctx, meta, tc.Spec.Expose.Type, p.Workers))
	add(r.deliverAPIGatewayRules(ctx, p.Namespace, p.APIGateway))
	add(false, upgradestate.Act(ctx, meta, tc.Namespace, p.Upgrade)) // The pods' watch, or the next poll, shows the effect.
	if p.Hibernation.ReleaseLeases {
		if err := r.api(tc, v).ReleaseLeases(ctx); err != nil { // It must not keep a broken tenant from hibernating.
			ctrl.LoggerFrom(ctx).Error(err, "Failed to release the leader Leases; waking will wait for them to expire")
		}
	}
	add(meta.Scale(ctx, p.Namespace, p.Hibernation.Scale))
	add(false, clusterapi.PublishSecrets(ctx, meta, tc, v.Secret(plan.APIServer), v.Secret(plan.Admin)))
	add(r.restartAPIServers(ctx, tc, p.RestoreRoles))
	add(meta.ApplyAll(ctx, p.Objects[1:]))
	add(meta.Prune(ctx, p.Unwanted))
	add(false, r.etcds(tc).Write(ctx, p.EtcdClusters...))
	return changed, errs
}

// storeCredentials issues credentials. Only if that succeeds, it deletes the restored copy and updates the bundle.
func (r *Reconciler) storeCredentials(ctx context.Context, tc *v1alpha1.TenantCluster, v *secrets.Vault, p plan.Plan) error {
	err := v.Issue(ctx, p.Issue, p.Endpoint)
	if err == nil && p.DiscardRestored {
		err = secrets.DiscardRestored(ctx, r.Client, tc)
	}
	if err == nil && p.WriteBundle {
		err = v.WriteBundle(ctx, p.Status.Identity)
	}
	return err
}

// publishEndpoint sets spec.controlPlaneEndpoint if the user has left it empty.
func (r *Reconciler) publishEndpoint(ctx context.Context, tc *v1alpha1.TenantCluster, endpoint *v1alpha1.Endpoint) error {
	if endpoint == nil || tc.Spec.ControlPlaneEndpoint != nil {
		return nil
	}
	u := &unstructured.Unstructured{Object: map[string]any{"spec": map[string]any{
		"controlPlaneEndpoint": map[string]any{"host": endpoint.Host, "port": int64(endpoint.Port)},
	}}}
	u.SetGroupVersionKind(v1alpha1.GroupVersion.WithKind("TenantCluster"))
	u.SetNamespace(tc.Namespace)
	u.SetName(tc.Name)
	if err := r.Client.Apply(ctx, client.ApplyConfigurationFromUnstructured(u), client.FieldOwner(Owner), client.ForceOwnership); err != nil {
		return fmt.Errorf("writing spec.controlPlaneEndpoint: %w", err)
	}
	tc.Spec.ControlPlaneEndpoint, tc.ResourceVersion = endpoint, u.GetResourceVersion()
	return nil
}

func (r *Reconciler) deliverAPIGatewayRules(ctx context.Context, namespace string, steps plan.APIGatewaySteps) (changed bool, errs error) {
	for _, name := range steps.Annotate {
		pod := &corev1.Pod{Namespace: namespace, Name: name}
		if err := r.meta().Annotate(ctx, pod, plan.APIGatewayRulesAnnotation, steps.Rules); err != nil {
			errs = errors.Join(errs, fmt.Errorf("passing the API gateway's rules to pod %s: %w", name, err))
		}
	}
	return len(steps.Annotate) > 0, errs
}

// restartAPIServers works like kubectl rollout restart, so it also works while template updates are blocked.
func (r *Reconciler) restartAPIServers(ctx context.Context, tc *v1alpha1.TenantCluster, restart finding.Restart) (bool, error) {
	if restart == (finding.Restart{}) {
		return false, nil
	}
	before := &appsv1.Deployment{}
	if err := r.Client.Get(ctx, client.ObjectKey{Namespace: plan.Namespace(tc), Name: plan.APIServer}, before); err != nil {
		return false, client.IgnoreNotFound(err)
	}
	last := finding.ParseRestart(before.Spec.Template.Annotations[finding.RestartAnnotation])
	if restart.At.Sub(last.At) < tenantapi.ProbeTimeout { // The cache has only just seen the last restart.
		return false, nil
	}
	after := before.DeepCopy()
	metav1.SetMetaDataAnnotation(&after.Spec.Template.ObjectMeta, finding.RestartAnnotation, restart.String())
	if err := r.meta().PatchLocked(ctx, before, after); err != nil {
		return true, status.IgnoreConflict(fmt.Errorf("restarting the API servers: %w", err))
	}
	r.Recorder.Eventf(tc, nil, corev1.EventTypeWarning, v1alpha1.PermissionsLostReason, "Restart",
		"replacing the API servers one at a time, because they restore the default roles and bindings when they start")
	return true, nil
}

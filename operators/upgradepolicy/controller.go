// Package upgradepolicy admits tenants' upgrades under the UpgradePolicies of their namespace. It writes only the
// policies' status; the tenant controller reads the admissions there.
package upgradepolicy

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"time"

	fluxmeta "github.com/fluxcd/pkg/apis/meta"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/client-go/tools/events"
	"k8s.io/client-go/util/workqueue"
	"k8s.io/utils/clock"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/builder"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/event"
	"sigs.k8s.io/controller-runtime/pkg/handler"
	"sigs.k8s.io/controller-runtime/pkg/reconcile"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/controller/backoff"
	"github.com/metapilot/metapilot/internal/controller/conditions"
	"github.com/metapilot/metapilot/operators/internal/status"
	"github.com/metapilot/metapilot/operators/internal/watches"
	"github.com/metapilot/metapilot/operators/upgradepolicy/plan"
)

// batchDelay merges the changes of many tenants into one reconcile of their namespace.
const batchDelay = time.Second

// Reconciler decides for all UpgradePolicies of a namespace at once, so a reconcile request names only the namespace.
type Reconciler struct {
	// Client reads from the cache.
	Client client.Client
	// Direct reads from the API server: the policies, and admitted tenants whose cached copy is outdated.
	Direct   client.Reader
	Recorder events.EventRecorder
	Clock    clock.PassiveClock
}

type queue = workqueue.TypedRateLimitingInterface[reconcile.Request]

// SetupWithManager registers the controller.
func (r *Reconciler) SetupWithManager(m ctrl.Manager) error {
	return ctrl.NewControllerManagedBy(m).Named("upgradepolicy").WithOptions(backoff.Options(1)).
		Watches(&v1alpha1.UpgradePolicy{}, enqueueNamespace(0), builder.WithPredicates(watches.SpecOrRequest)).
		Watches(&v1alpha1.TenantCluster{}, enqueueNamespace(batchDelay)).
		Complete(r)
}

func enqueueNamespace(delay time.Duration) handler.Funcs {
	add := func(o client.Object, q queue) {
		q.AddAfter(watches.Request(o.GetNamespace(), ""), delay)
	}
	return handler.Funcs{
		CreateFunc: func(_ context.Context, e event.CreateEvent, q queue) { add(e.Object, q) },
		UpdateFunc: func(_ context.Context, e event.UpdateEvent, q queue) { add(e.ObjectNew, q) },
		DeleteFunc: func(_ context.Context, e event.DeleteEvent, q queue) { add(e.Object, q) },
	}
}

// Reconcile admits what the policies of one namespace allow. It reads them past the cache, so that no slot is handed
// out twice; a namespace without policies costs no request.
func (r *Reconciler) Reconcile(ctx context.Context, request reconcile.Request) (reconcile.Result, error) {
	var cached v1alpha1.UpgradePolicyList
	if err := r.Client.List(ctx, &cached, client.InNamespace(request.Namespace)); err != nil || len(cached.Items) == 0 {
		return reconcile.Result{}, err
	}
	var current v1alpha1.UpgradePolicyList
	if err := r.Direct.List(ctx, &current, client.InNamespace(request.Namespace)); err != nil {
		return reconcile.Result{}, fmt.Errorf("listing UpgradePolicies: %w", err)
	}
	obs := plan.Observed{Now: r.Clock.Now(), Policies: current.Items}
	var err error
	if obs.Tenants, err = r.tenants(ctx, request.Namespace, obs.Policies); err != nil {
		return reconcile.Result{}, err
	}
	p := plan.Decide(obs)
	for i := range obs.Policies {
		err := r.report(ctx, &obs.Policies[i], p.Statuses[i])
		if apierrors.IsConflict(err) || apierrors.IsNotFound(err) {
			return reconcile.Result{RequeueAfter: batchDelay}, nil
		}
		if err != nil {
			return reconcile.Result{}, err
		}
	}
	return reconcile.Result{RequeueAfter: p.Recheck}, nil
}

// tenants lists the namespace's tenants from the cache. A tenant whose cached copy predates its admission is read
// again, because its upgrade would otherwise not count against spec.maxConcurrent.
func (r *Reconciler) tenants(
	ctx context.Context, namespace string, policies []v1alpha1.UpgradePolicy,
) ([]*v1alpha1.TenantCluster, error) {
	var list v1alpha1.TenantClusterList
	if err := r.Client.List(ctx, &list, client.InNamespace(namespace), client.UnsafeDisableDeepCopy); err != nil {
		return nil, fmt.Errorf("listing TenantClusters: %w", err)
	}
	byName := make(map[string]*v1alpha1.TenantCluster, len(list.Items))
	for i := range list.Items {
		byName[list.Items[i].Name] = &list.Items[i]
	}
	for i := range policies {
		for _, admitted := range policies[i].Status.Admitted {
			if hasSeen(byName[admitted.Name], admitted) {
				continue
			}
			t := &v1alpha1.TenantCluster{}
			switch err := r.Direct.Get(ctx, client.ObjectKey{Namespace: namespace, Name: admitted.Name}, t); {
			case apierrors.IsNotFound(err):
				delete(byName, admitted.Name)
			case err != nil:
				return nil, fmt.Errorf("reading TenantCluster %s: %w", admitted.Name, err)
			default:
				byName[t.Name] = t
			}
		}
	}
	return slices.Collect(maps.Values(byName)), nil
}

func hasSeen(t *v1alpha1.TenantCluster, admitted v1alpha1.AdmittedUpgrade) bool {
	return t != nil && t.UID == admitted.UID && t.Status.Upgrade != nil && t.Status.Upgrade.Attempt >= admitted.Attempt
}

// report stores a policy's status with an optimistic lock, and emits an event when its reason changes.
func (r *Reconciler) report(ctx context.Context, before *v1alpha1.UpgradePolicy, next v1alpha1.UpgradePolicyStatus) error {
	after := before.DeepCopy()
	after.Status = next
	after.Status.Conditions, after.Status.ObservedGeneration = before.Status.Conditions, before.Generation
	after.Status.LastHandledReconcileAt, _ = fluxmeta.ReconcileAnnotationValue(before.Annotations)
	conditions.Set(after, r.Clock.Now(), next.Conditions...)
	return status.Report(ctx, r.Client, r.Recorder, before, after)
}

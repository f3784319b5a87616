// Package tenantworkers maintains what worker nodes need inside a tenant: the objects that kubeadm join reads, the
// endpoints of the "kubernetes" Service, and add-ons. It writes status.workers and the AddonsReady condition.
package tenantworkers

import (
	"context"
	"errors"
	"fmt"
	"net/netip"
	"sync"
	"time"

	corev1 "k8s.io/api/core/v1"
	apimeta "k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/utils/clock"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/builder"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/handler"
	"sigs.k8s.io/controller-runtime/pkg/predicate"
	"sigs.k8s.io/controller-runtime/pkg/reconcile"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/controller/prober"
	"github.com/metapilot/metapilot/internal/controller/shard"
	"github.com/metapilot/metapilot/operators/internal/tenantaccess"
	"github.com/metapilot/metapilot/operators/internal/watches"
	tenantplan "github.com/metapilot/metapilot/operators/tenantcluster/plan"
	"github.com/metapilot/metapilot/operators/tenantworkers/plan"
)

// reconcileTimeout bounds all requests of one reconcile. The next one continues where it stopped.
const reconcileTimeout = time.Minute

// Resolver looks up the addresses of a host, as net.Resolver does.
type Resolver interface {
	LookupNetIP(ctx context.Context, network, host string) ([]netip.Addr, error)
}

// Reconciler keeps the objects for workers current in every tenant that is exposed or has spec.workers.
type Reconciler struct {
	Client  client.Client // reads come from the cache
	Direct  client.Reader // reads the sources of add-ons, which are not cached
	Clock   clock.PassiveClock
	Images  tenantplan.Images
	Workers int // TenantClusters that are reconciled at the same time
	// RequireSecretLabel reads add-ons only from Secrets with v1alpha1.TenantReadableLabel.
	RequireSecretLabel bool

	Dialer   tenantaccess.Dialer // nil for the default
	Resolver Resolver            // nil for the default

	schedules sync.Map // key of a TenantCluster -> schedule
}

// SetupWithManager registers the controller.
func (r *Reconciler) SetupWithManager(m ctrl.Manager) error {
	b := ctrl.NewControllerManagedBy(m).Named("tenantworkers").
		For(&v1alpha1.TenantCluster{}, builder.WithPredicates(predicate.Or(
			predicate.GenerationChangedPredicate{}, predicate.AnnotationChangedPredicate{},
			watches.Changes(controlPlaneInputs)))).
		Watches(&corev1.Secret{}, handler.EnqueueRequestsFromMapFunc(tenantOf)).
		Watches(&corev1.Service{}, handler.EnqueueRequestsFromMapFunc(tenantOf))
	return prober.Complete(b, r, prober.Options{
		Workers: r.Workers, Gate: &shard.Gate{}, Forget: func(key client.ObjectKey) { r.schedules.Delete(key) },
	})
}

// controlPlaneInputs returns the parts of a tenant's status that the add-ons depend on.
func controlPlaneInputs(tc *v1alpha1.TenantCluster) any {
	upgradesAddons := tc.Status.Upgrade != nil && tc.Status.Upgrade.Phase == v1alpha1.UpgradeAddons
	return []any{isServing(tc), tc.AddonVersion(), tc.Status.Replicas, upgradesAddons}
}

// tenantOf maps the Secret with the CA bundle, and the Services of the API servers and the tunnel, to their tenant.
func tenantOf(_ context.Context, o client.Object) []reconcile.Request {
	key := client.ObjectKey{Namespace: o.GetLabels()[v1alpha1.FleetLabel], Name: o.GetLabels()[v1alpha1.TenantLabel]}
	if key.Name == "" || o.GetName() != tenantplan.APIServer && o.GetName() != tenantplan.TunnelService {
		return nil
	}
	return []reconcile.Request{{NamespacedName: key}}
}

// isServing reports whether the tenant's API is usable. CanaryFailed counts, as a broken tunnel add-on can cause it.
func isServing(tc *v1alpha1.TenantCluster) bool {
	available := apimeta.FindStatusCondition(tc.Status.Conditions, v1alpha1.AvailableCondition)
	if available == nil || available.Status != metav1.ConditionTrue && available.Reason != "CanaryFailed" {
		return false
	}
	return tc.Status.Hibernation == nil && tc.DeletionTimestamp.IsZero() && tc.Spec.ControlPlaneEndpoint != nil && tc.AddonVersion() != ""
}

// Reconcile brings the objects in one tenant up to date.
func (r *Reconciler) Reconcile(ctx context.Context, request reconcile.Request) (reconcile.Result, error) {
	if tc, err := r.getOrForget(ctx, request.NamespacedName); tc == nil {
		return reconcile.Result{}, err
	}
	return prober.Poll(ctx, func(ctx context.Context) (time.Duration, bool, error) {
		return r.syncTenant(ctx, request.NamespacedName)
	})
}

// getOrForget reads a tenant. If it needs no sync now, its schedule is dropped and the result is nil.
func (r *Reconciler) getOrForget(ctx context.Context, key client.ObjectKey) (*v1alpha1.TenantCluster, error) {
	tc := &v1alpha1.TenantCluster{}
	err := r.Client.Get(ctx, key, tc)
	if err != nil || !isServing(tc) || !plan.Wanted(tc) && tc.Status.Workers == nil {
		r.schedules.Delete(key)
		return nil, errors.Join(client.IgnoreNotFound(err), r.reportNotServing(ctx, tc))
	}
	return tc, nil
}

func (r *Reconciler) syncTenant(ctx context.Context, key client.ObjectKey) (wait time.Duration, steady bool, _ error) {
	tc, err := r.getOrForget(ctx, key)
	if tc == nil {
		return 0, false, err
	}
	stored, _ := r.schedules.Load(key)
	next, _ := stored.(schedule)
	workers, err := r.converge(ctx, tc, &next)
	if err != nil {
		r.schedules.Delete(key)
		return pollPeriod, false, r.reportError(ctx, tc, err)
	}
	if workers != nil {
		if err := r.report(ctx, tc, workers, next.settled); err != nil {
			return 0, false, fmt.Errorf("writing status.workers: %w", err)
		}
	}
	r.schedules.Store(key, next)
	wait = next.wait(r.Clock.Now())
	return wait, wait == pollPeriod, nil
}

// converge syncs the add-ons, records that in the schedule and returns their status. It returns nil if no sync is due.
func (r *Reconciler) converge(ctx context.Context, tc *v1alpha1.TenantCluster, s *schedule) (*v1alpha1.WorkersStatus, error) {
	ctx, cancel := context.WithTimeout(ctx, reconcileTimeout)
	defer cancel()
	connection, err := tenantaccess.Connect(ctx, r.Client, tc, tenantaccess.Admin, tenantaccess.WithDialer(r.Dialer))
	if err != nil {
		return nil, err
	}
	defer connection.Close()
	api, err := newTenantAPI(connection)
	if err != nil {
		return nil, err
	}
	observed, err := r.observe(ctx, tc, api, connection.CABundle)
	if err != nil {
		return nil, err
	}
	addons := plan.Decide(observed)
	if err := api.yieldToUserBudgets(ctx, addons); err != nil {
		return nil, err
	}
	if !s.startSync(observed, addons, r.Clock.Now()) {
		return nil, nil
	}
	results, err := api.sync(ctx, addons)
	if err != nil {
		return nil, err
	}
	status := plan.Status(observed, addons, results)
	s.settled = plan.Settled(status, results)
	return status, nil
}

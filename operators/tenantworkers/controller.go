// Package tenantworkers maintains what worker nodes need inside a tenant: the objects that kubeadm join reads, the
// endpoints of the "kubernetes" Service, and add-ons. It writes status.workers and the AddonsReady condition.
package tenantworkers

import (
	"context"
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
	return tc.Awake() && tc.DeletionTimestamp.IsZero() && tc.Spec.ControlPlaneEndpoint != nil && tc.AddonVersion() != ""
}

// Reconcile brings the objects in one tenant up to date.
func (r *Reconciler) Reconcile(ctx context.Context, request reconcile.Request) (reconcile.Result, error) {
	if tc, err := r.find(ctx, request.NamespacedName); tc == nil {
		return reconcile.Result{}, err
	}
	return prober.Poll(ctx, func(ctx context.Context) (time.Duration, bool, error) {
		wait, err := r.pass(ctx, request.NamespacedName)
		_, converged := r.schedules.Load(request.NamespacedName)
		return wait, converged && wait == pollPeriod, err
	})
}

// find returns nil for a tenant that needs nothing now.
func (r *Reconciler) find(ctx context.Context, key client.ObjectKey) (*v1alpha1.TenantCluster, error) {
	tc := &v1alpha1.TenantCluster{}
	err := r.Client.Get(ctx, key, tc)
	if err != nil || !isServing(tc) || !plan.Wanted(tc) && tc.Status.Workers == nil {
		r.schedules.Delete(key)
		return nil, client.IgnoreNotFound(err)
	}
	return tc, nil
}

func (r *Reconciler) pass(ctx context.Context, key client.ObjectKey) (wait time.Duration, _ error) {
	tc, err := r.find(ctx, key)
	if tc == nil {
		return 0, err
	}
	outcome, err := r.converge(ctx, tc)
	if err != nil {
		r.schedules.Delete(key)
		return pollPeriod, r.reportError(ctx, tc, err)
	}
	if outcome.status != nil {
		if err := r.report(ctx, tc, outcome); err != nil {
			return 0, fmt.Errorf("writing status.workers: %w", err)
		}
	}
	r.schedules.Store(key, outcome.schedule)
	return outcome.schedule.wait(r.Clock.Now()), nil
}

// outcome is the result of a reconcile. Its status is nil if nothing was due.
type outcome struct {
	status   *v1alpha1.WorkersStatus
	schedule schedule
}

func (r *Reconciler) converge(ctx context.Context, tc *v1alpha1.TenantCluster) (outcome, error) {
	ctx, cancel := context.WithTimeout(ctx, reconcileTimeout)
	defer cancel()
	connection, err := tenantaccess.Connect(ctx, r.Client, tc, tenantaccess.Admin, tenantaccess.WithDialer(r.Dialer))
	if err != nil {
		return outcome{}, err
	}
	defer connection.Close()
	api, err := newTenantAPI(connection)
	if err != nil {
		return outcome{}, err
	}
	observed, err := r.observe(ctx, tc, api, connection.CABundle)
	if err != nil {
		return outcome{}, err
	}
	addons := plan.Decide(observed)
	if err := api.yieldToUserBudgets(ctx, addons); err != nil {
		return outcome{}, err
	}
	next, due, err := r.nextSchedule(observed, addons)
	if err != nil || !due {
		return outcome{schedule: next}, err
	}
	results, err := api.sync(ctx, addons)
	if err != nil {
		return outcome{}, err
	}
	status := plan.Status(observed, addons, results)
	next.settled = plan.Settled(status, results)
	return outcome{status: status, schedule: next}, nil
}

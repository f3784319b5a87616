// Package safeguard checks what a tenant relies on outside its own pods: the nodes that they run on, its endpoint, the
// enforcement of its NetworkPolicies, and its backups. In steady state that costs one TLS handshake in 30 seconds for an
// exposed tenant, and nothing for a tenant that uses none of these features.
package safeguard

import (
	"context"
	"errors"
	"slices"
	"sync"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/tools/events"
	"k8s.io/utils/clock"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/builder"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/event"
	"sigs.k8s.io/controller-runtime/pkg/handler"
	"sigs.k8s.io/controller-runtime/pkg/predicate"
	"sigs.k8s.io/controller-runtime/pkg/reconcile"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/controller/prober"
	"github.com/metapilot/metapilot/internal/controller/shard"
	"github.com/metapilot/metapilot/internal/credentials/tenanttrust"
	"github.com/metapilot/metapilot/operators/internal/tenantaccess"
	"github.com/metapilot/metapilot/operators/internal/watches"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/podstate"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/tenant"
)

const (
	steadyStatePeriod = 30 * time.Second
	// A failure is reported after failureThreshold probes in a row, confirmPeriod apart. One is not enough: behind a load
	// balancer, a single lost API server fails every other connection.
	confirmPeriod    = 2 * time.Second
	failureThreshold = 6
)

// Reconciler writes the conditions in conditionTypes.
type Reconciler struct {
	Client   client.Client // reads come from the cache
	Direct   client.Reader
	Recorder events.EventRecorder
	Clock    clock.PassiveClock
	Dial     tenantaccess.Dialer

	states sync.Map // key of a TenantCluster -> *probeState
}

// probeState is kept in memory between the checks of one tenant, which never overlap. Losing it is harmless.
type probeState struct {
	uid                              types.UID
	endpointFailures, policyFailures int
	policyDue                        time.Time
	// cleanSweeps counts the checks during an endpoint outage in which untaintNodes found no tainted node.
	cleanSweeps int
}

func isUnconfirmed(failures int) bool { return failures > 0 && failures < failureThreshold }

// SetupWithManager registers the controller. tenantOf maps a pod to its TenantCluster.
func (r *Reconciler) SetupWithManager(m ctrl.Manager, workers int, tenantOf handler.MapFunc) error {
	if err := m.GetFieldIndexer().IndexField(context.Background(), &v1alpha1.EtcdBackup{}, backupIndex, clusterOfBackup); err != nil {
		return err
	}
	inputs := func(tc *v1alpha1.TenantCluster) any { return []any{tc.Generation, isAvailable(tc), isRunning(tc)} }
	lost := func(o client.Object) bool { return podstate.OnLostNode(o.(*corev1.Pod)) }
	nodeChanged := predicate.NewPredicateFuncs(lost)
	nodeChanged.UpdateFunc = func(e event.UpdateEvent) bool { return lost(e.ObjectOld) || lost(e.ObjectNew) }
	b := ctrl.NewControllerManagedBy(m).Named("tenantsafeguards").
		For(&v1alpha1.TenantCluster{}, watches.OnChange(inputs)).
		Watches(&corev1.Pod{}, handler.EnqueueRequestsFromMapFunc(tenantOf), builder.WithPredicates(nodeChanged))
	return prober.Complete(b, r, prober.Options{Workers: workers, Gate: &shard.Gate{}, Forget: r.forget})
}

func isRunning(tc *v1alpha1.TenantCluster) bool {
	return tc.Status.Initialization.ControlPlaneInitialized && !tc.Asleep() && tc.DeletionTimestamp.IsZero()
}

func isAvailable(tc *v1alpha1.TenantCluster) bool {
	return tenant.IsTrue(tc.Status.Conditions, v1alpha1.AvailableCondition)
}

func (r *Reconciler) forget(key client.ObjectKey) {
	r.states.Delete(key)
	tenantGauges.Forget(key)
}

// Reconcile checks one tenant.
func (r *Reconciler) Reconcile(ctx context.Context, request reconcile.Request) (reconcile.Result, error) {
	return prober.Poll(ctx, func(ctx context.Context) (time.Duration, bool, error) {
		wait, err := r.checkTenant(ctx, request.NamespacedName)
		return wait, wait == steadyStatePeriod, err
	})
}

// check holds the state of one call of checkTenant.
type check struct {
	*Reconciler
	*probeState
	tenant *v1alpha1.TenantCluster // shared with the cache
	pods   []corev1.Pod
	now    time.Time
	// conditions start as the stored ones, so that a probe without a result changes nothing.
	conditions []metav1.Condition
}

// checkTenant runs all checks of a tenant, and returns the requeue interval; 0 if no polling is needed.
func (r *Reconciler) checkTenant(ctx context.Context, key client.ObjectKey) (time.Duration, error) {
	tc := &v1alpha1.TenantCluster{}
	if err := r.Client.Get(ctx, key, tc, client.UnsafeDisableDeepCopy); err != nil || !isRunning(tc) {
		r.forget(key)
		return 0, client.IgnoreNotFound(err)
	}
	pods, err := tenanttrust.Pods(ctx, r.Client, tc, client.UnsafeDisableDeepCopy)
	if err != nil {
		return 0, err
	}
	c := &check{r, r.stateOf(tc), tc, pods.Items, r.Clock.Now(), slices.Clone(tc.Status.Conditions)}
	c.checkNodes()
	err = errors.Join(c.checkBackups(ctx), c.checkNetworkPolicy(ctx), c.checkEndpoint(ctx))
	c.protectWorkers(ctx)
	return c.requeueAfter(), errors.Join(err, c.report(ctx))
}

func (r *Reconciler) stateOf(tc *v1alpha1.TenantCluster) *probeState {
	key := client.ObjectKeyFromObject(tc)
	if stored, found := r.states.Load(key); found && stored.(*probeState).uid == tc.UID {
		return stored.(*probeState)
	}
	state := &probeState{uid: tc.UID}
	r.states.Store(key, state)
	return state
}

func (c *check) requeueAfter() time.Duration {
	switch {
	case isUnconfirmed(c.endpointFailures) || isUnconfirmed(c.policyFailures):
		return confirmPeriod
	case probesEndpoint(c.tenant) || c.tenant.Spec.NetworkPolicy != nil || fieldNeedingBackup(c.tenant) != "" ||
		slices.ContainsFunc(conditionTypes, func(t string) bool { return c.findCondition(t) != nil }):
		return steadyStatePeriod
	}
	return 0
}

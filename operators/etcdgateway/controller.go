// Package etcdgateway runs the gateway of each EtcdCluster that has spec.gateway, and pushes its configuration.
package etcdgateway

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	policyv1 "k8s.io/api/policy/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/tools/events"
	"k8s.io/utils/clock"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/builder"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/handler"
	"sigs.k8s.io/controller-runtime/pkg/predicate"
	"sigs.k8s.io/controller-runtime/pkg/reconcile"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/contract/drainapi"
	"github.com/metapilot/metapilot/internal/controller/conditions"
	"github.com/metapilot/metapilot/internal/controller/prober"
	"github.com/metapilot/metapilot/internal/etcd/etcdaccess"
	"github.com/metapilot/metapilot/operators/etcdgateway/plan"
	"github.com/metapilot/metapilot/operators/internal/agentpod"
	"github.com/metapilot/metapilot/operators/internal/agentrun"
	"github.com/metapilot/metapilot/operators/internal/apply"
	"github.com/metapilot/metapilot/operators/internal/etcdcache"
	"github.com/metapilot/metapilot/operators/internal/etcdset"
	"github.com/metapilot/metapilot/operators/internal/status"
	"github.com/metapilot/metapilot/operators/internal/templatesize"
	"github.com/metapilot/metapilot/operators/internal/tenantgate"
	"github.com/metapilot/metapilot/operators/internal/watches"
)

// conflictRetry is the delay after a write has failed because the cache was stale.
const conflictRetry = 100 * time.Millisecond

// checkPeriod is the time between checks of a gateway that is healthy and up to date.
const checkPeriod = 30 * time.Second

// Config holds the operator's settings for gateway pods. Its Image is that of etcd-gateway.
type Config = agentrun.Config

// Reconciler reconciles the gateways of EtcdClusters, and writes only status.gateway. It needs no finalizer: a tenant's
// gateway goes with the tenant's namespace, and any other is garbage-collected.
type Reconciler struct {
	Client   client.Client    // reads come from the manager's cache
	Direct   client.Reader    // reads users' Secrets
	Cache    *etcdcache.Cache // holds the gateways' objects
	Recorder events.EventRecorder
	Clock    clock.PassiveClock
	Config   Config
	Workers  int
	// Locate replaces the address of a pod's admin API in tests.
	Locate func(*corev1.Pod) string

	writes apply.Histories
}

// SetupWithManager registers the controller.
func (r *Reconciler) SetupWithManager(m ctrl.Manager) error {
	b := ctrl.NewControllerManagedBy(m).Named("etcdgateway").
		For(&v1alpha1.EtcdCluster{}, builder.WithPredicates(predicate.Or(watches.SpecOrRequest, membersChanged))).
		Watches(&v1alpha1.TenantCluster{}, handler.EnqueueRequestsFromMapFunc(clustersOfTenant),
			builder.WithPredicates(predicate.GenerationChangedPredicate{}))
	for _, kind := range []client.Object{
		&corev1.Pod{}, &corev1.Secret{}, &corev1.ConfigMap{}, &corev1.Service{}, &appsv1.Deployment{},
		&policyv1.PodDisruptionBudget{},
	} {
		b = b.WatchesRawSource(r.Cache.Source(kind, handler.EnqueueRequestsFromMapFunc(clusterOf)))
	}
	b = templatesize.Watch(b, r.Client, func(_ context.Context, cluster client.ObjectKey) []reconcile.Request {
		return []reconcile.Request{{NamespacedName: cluster}}
	})
	return prober.Complete(b, r, prober.Options{Workers: r.Workers, Gate: tenantgate.ForClusters(r.Client), Forget: r.forget})
}

func (r *Reconciler) forget(key client.ObjectKey) {
	r.writes.Forget(key)
	gaugeSet.Forget(key)
}

var membersChanged = watches.Changes(func(ec *v1alpha1.EtcdCluster) any {
	return []any{ec.Status.Endpoints, ec.Status.ReadyMembers, ec.Status.Hibernated, ec.Status.Namespace, drainapi.Requests(ec)}
})

func clustersOfTenant(_ context.Context, o client.Object) []reconcile.Request {
	requests := []reconcile.Request{{NamespacedName: client.ObjectKeyFromObject(o)}}
	for _, dedicated := range o.(*v1alpha1.TenantCluster).Status.DedicatedEtcds {
		requests = append(requests, watches.Request(o.GetNamespace(), dedicated.Resource.ClusterName(o.GetName())))
	}
	return requests
}

func clusterOf(_ context.Context, o client.Object) []reconcile.Request {
	labels := o.GetLabels()
	if labels[agentrun.NameLabel] != appName {
		return nil
	}
	namespace := cmp.Or(labels[v1alpha1.FleetLabel], o.GetNamespace())
	return []reconcile.Request{watches.Request(namespace, labels[v1alpha1.EtcdClusterLabel])}
}

// Reconcile observes, acts and reports.
func (r *Reconciler) Reconcile(ctx context.Context, request reconcile.Request) (reconcile.Result, error) {
	if g, err := r.find(ctx, request.NamespacedName); g == nil {
		return reconcile.Result{}, err
	}
	return prober.Poll(ctx, func(ctx context.Context) (time.Duration, bool, error) {
		wait, err := r.reconcileOnce(ctx, request.NamespacedName)
		if apierrors.IsConflict(err) || apierrors.IsAlreadyExists(err) {
			return conflictRetry, false, nil
		}
		return wait, wait >= checkPeriod, err
	})
}

// find returns nil if the cluster has no gateway, and no remains of one.
func (r *Reconciler) find(ctx context.Context, key client.ObjectKey) (*gateway, error) {
	ec, err := agentrun.Find[v1alpha1.EtcdCluster](ctx, r.Client, key)
	if ec == nil || etcdset.IsBeingRemoved(ec) || slices.Contains(ec.Finalizers, metav1.FinalizerDeleteDependents) {
		r.forget(key)
		return nil, err
	}
	g, err := r.observe(ctx, ec, r.Cache)
	if err != nil || !g.isWantedOrExists() {
		return nil, err
	}
	return g, nil
}

func (r *Reconciler) reconcileOnce(ctx context.Context, key client.ObjectKey) (wait time.Duration, _ error) {
	g, err := r.find(ctx, key)
	switch {
	case g == nil:
		return 0, err
	case g.lostSpec():
		return 0, r.restoreSpec(ctx, g)
	case plan.ShouldRemove(g.Observed):
		gaugeSet.Forget(key)
		if err := r.remove(ctx, g); err != nil {
			return 0, fmt.Errorf("removing the gateway: %w", err)
		}
		return 0, r.report(ctx, g.Cluster, nil)
	}
	defer g.recordMetrics()
	if err := r.act(ctx, g); err != nil {
		return 0, err
	}
	status, recheck := plan.Status(g.Observed)
	return recheck, r.report(ctx, g.Cluster, status)
}

// userError is an error that a user has to resolve. It goes to the status, while the replicas keep serving.
type userError string

func (p userError) Error() string { return string(p) }

// recordProblem records an error that retrying does not resolve, and returns any other.
func (g *gateway) recordProblem(err error) error {
	if _, ok := errors.AsType[userError](err); ok || agentrun.IsRefused(err) || etcdaccess.IsUnresolved(err) {
		g.Problem = cmp.Or(g.Problem, agentpod.Truncate(err.Error()))
		return nil
	}
	return err
}

// recordWriteProblem also records the internal error with which a failing admission webhook blocks a write. It can last,
// and must not freeze the status of the replicas.
func (g *gateway) recordWriteProblem(err error) error {
	if apierrors.IsInternalError(err) {
		err = userError(err.Error())
	}
	return g.recordProblem(err)
}

func (r *Reconciler) report(ctx context.Context, before *v1alpha1.EtcdCluster, next *v1alpha1.EtcdGatewayStatus) error {
	last, after := before.Status.Gateway, before.DeepCopy()
	after.Status.Gateway = next
	if written, err := status.Write(ctx, r.Client, before, after); !written {
		return client.IgnoreNotFound(err)
	}
	if next != nil && last != nil && last.Phase != next.Phase {
		kind := corev1.EventTypeNormal
		if next.Phase == v1alpha1.EtcdGatewayPending || next.Phase == v1alpha1.EtcdGatewayDegraded {
			kind = corev1.EventTypeWarning
		}
		r.Recorder.Eventf(after, nil, kind, "Gateway"+string(next.Phase), "Reconcile", "%s",
			conditions.EventNote(cmp.Or(next.Message, "the gateway is ready")))
	}
	return nil
}

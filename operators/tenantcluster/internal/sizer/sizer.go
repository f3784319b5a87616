// Package sizer is the controller that gives a tenant's pods their desired sizes: the resources in spec.sizing.
package sizer

import (
	"context"
	"errors"
	"sync"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/equality"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/util/workqueue"
	"k8s.io/utils/clock"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/builder"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/controller"
	"sigs.k8s.io/controller-runtime/pkg/controller/priorityqueue"
	"sigs.k8s.io/controller-runtime/pkg/event"
	"sigs.k8s.io/controller-runtime/pkg/handler"
	"sigs.k8s.io/controller-runtime/pkg/predicate"
	"sigs.k8s.io/controller-runtime/pkg/reconcile"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/contract/auxiliary"
	"github.com/metapilot/metapilot/internal/controller/shard"
	"github.com/metapilot/metapilot/internal/sizing/podresize"
	"github.com/metapilot/metapilot/operators/internal/etcdcache"
	"github.com/metapilot/metapilot/operators/internal/status"
	"github.com/metapilot/metapilot/operators/internal/watches"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/related"
	"github.com/metapilot/metapilot/operators/tenantcluster/plan"
)

// Sizer applies spec.sizing to running and future pods. It has its own queue, because the tenant controller probes each
// tenant's API, which is slowest when the tenant needs memory.
type Sizer struct {
	Client  client.Client // reads come from the cache
	Clock   clock.PassiveClock
	Workers int
	// StoreOnly is set where sizes reach pods through their templates: the Sizer then only checks and stores them.
	StoreOnly bool
	// Agents holds the pods of backup agents, which have no tenant label. If it is nil, Client is used.
	Agents *etcdcache.Cache

	watchesBoosts bool
	agentIndex    AgentIndex
	resized       sync.Map // UID of a pod -> its generation after the last resize
}

// maxSizerBackoff keeps the backoff after an error with one component from delaying an urgent resize of another.
const maxSizerBackoff = 10 * time.Second

// SetupWithManager registers the controller.
func (s *Sizer) SetupWithManager(m ctrl.Manager) (err error) {
	if s.agentIndex, err = NewAgentIndex(m, "tenantcluster-size"); err != nil {
		return err
	}
	specChanged := builder.WithPredicates(predicate.GenerationChangedPredicate{})
	gate := &shard.Gate{}
	b := ctrl.NewControllerManagedBy(m).Named("tenantcluster-size").
		For(&v1alpha1.TenantCluster{}, specChanged).WatchesRawSource(gate).
		Watches(&v1alpha1.TenantCluster{}, handler.Funcs{UpdateFunc: enqueueNewSize}).
		Watches(&v1alpha1.EtcdCluster{}, handler.EnqueueRequestsFromMapFunc(related.TenantsOfEtcdCluster), specChanged).
		WithOptions(controller.Options{
			MaxConcurrentReconciles: s.Workers,
			RateLimiter:             workqueue.NewTypedItemExponentialFailureRateLimiter[reconcile.Request](20*time.Millisecond, maxSizerBackoff),
		})
	for _, object := range []client.Object{&corev1.Namespace{}, &corev1.ConfigMap{}, &corev1.Pod{}} {
		b = b.Watches(object, handler.EnqueueRequestsFromMapFunc(related.Tenant))
	}
	for _, object := range []client.Object{&appsv1.Deployment{}, &appsv1.StatefulSet{}} {
		b = b.Watches(object, handler.EnqueueRequestsFromMapFunc(related.Tenant), specChanged)
	}
	if s.Agents != nil {
		b = b.WatchesRawSource(s.Agents.Source(&corev1.Pod{}, handler.EnqueueRequestsFromMapFunc(tenantOfAgent)))
	}
	if err := s.watchBoosts(m, b); err != nil {
		return err
	}
	return b.Complete(gate.Wrap(s))
}

// enqueueNewSize puts a tenant with a new size ahead of those that are being created, upgraded or repaired.
func enqueueNewSize(_ context.Context, e event.UpdateEvent, queue workqueue.TypedRateLimitingInterface[reconcile.Request]) {
	before, after := e.ObjectOld.(*v1alpha1.TenantCluster), e.ObjectNew.(*v1alpha1.TenantCluster)
	ordered, hasPriorities := queue.(priorityqueue.PriorityQueue[reconcile.Request])
	if hasPriorities && before.Generation != after.Generation && !equality.Semantic.DeepEqual(before.Spec.Sizing, after.Spec.Sizing) {
		ordered.AddWithOpts(priorityqueue.AddOpts{Priority: new(1)}, reconcile.Request{NamespacedName: client.ObjectKeyFromObject(after)})
	}
}

func tenantOfAgent(_ context.Context, pod client.Object) (requests []reconcile.Request) {
	for _, name := range auxiliary.TenantsOf(pod.GetLabels()) {
		requests = append(requests, watches.Request(pod.GetNamespace(), name))
	}
	return requests
}

// Reconcile resizes pods in place, stores the sizes for new pods, and then replaces those that cannot be resized. The
// resize comes first, because the kubelet may be restarting an OOM-killed container meanwhile.
func (s *Sizer) Reconcile(ctx context.Context, request reconcile.Request) (reconcile.Result, error) {
	tc := &v1alpha1.TenantCluster{}
	if err := s.Client.Get(ctx, request.NamespacedName, tc); err != nil {
		return reconcile.Result{}, client.IgnoreNotFound(err)
	}
	var ns corev1.Namespace
	err := s.Client.Get(ctx, client.ObjectKey{Name: plan.Namespace(tc)}, &ns)
	if err != nil || !tc.DeletionTimestamp.IsZero() || !ns.DeletionTimestamp.IsZero() {
		return reconcile.Result{}, client.IgnoreNotFound(err) // Creating the namespace triggers another reconcile.
	}
	if !plan.OwnsNamespace(tc, ns.Name, ns.Labels) {
		return reconcile.Result{}, nil
	}
	components, err := s.load(ctx, tc, &ns)
	if err != nil {
		return reconcile.Result{}, err
	}
	var errs error
	for _, c := range components {
		errs = errors.Join(errs, s.resize(ctx, c))
	}
	for _, c := range components {
		errs = errors.Join(errs, s.updateStoredSize(ctx, tc, c), s.checkOverride(ctx, c))
	}
	if err := s.store(ctx, tc, &ns, components); err != nil {
		return reconcile.Result{}, errors.Join(errs, status.IgnoreConflict(err)) // After a conflict, the namespace watch requeues.
	}
	var result reconcile.Result
	disrupted := map[types.UID]bool{} // workloads of which a pod is being replaced
	for _, c := range components {
		errs = errors.Join(errs, s.replace(ctx, c, disrupted))
		result.RequeueAfter = podresize.Sooner(result.RequeueAfter, c.requeueAfter)
	}
	if errs != nil {
		return reconcile.Result{}, errs
	}
	return result, nil
}

// resize resizes the component's pods in place, and applies their temporary CPU boosts. It deletes no pod.
func (s *Sizer) resize(ctx context.Context, c *sizedComponent) (errs error) {
	want := c.desired.Requirements()
	if s.StoreOnly {
		if c.stored.Refusal != nil {
			return nil
		}
		want = corev1.ResourceRequirements{} // no change, but old refusals expire
	}
	for _, pod := range c.pods {
		if resizedGeneration, found := s.resized.Load(pod.UID); found && pod.Generation < resizedGeneration.(int64) {
			continue // the cache has not seen the last resize yet
		}
		s.resized.Delete(pod.UID)
		p, err := podresize.Advance(ctx, s.Client, pod, c.container, want, s.Clock.Now())
		if p.Generation > pod.Generation {
			s.resized.Store(pod.UID, p.Generation)
		}
		if p.Step == podresize.InPlace && err == nil {
			ctrl.LoggerFrom(ctx).Info("Resizing pod in place",
				"pod", client.ObjectKeyFromObject(pod), "container", c.container,
				"requests", want.Requests, "limits", want.Limits, "refusal", p.Refusal)
		}
		expiresIn, boostErr := podresize.Boost(ctx, s.Client, pod, c.container, want, c.boosts, s.Clock.Now())
		c.progress[pod.Name], errs = p, errors.Join(errs, err, boostErr)
		c.requeue(podresize.Sooner(p.RequeueAfter, expiresIn))
	}
	return errs
}

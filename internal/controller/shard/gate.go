package shard

import (
	"context"
	"time"

	"k8s.io/client-go/util/workqueue"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/reconcile"
)

const provisionalPeriod = 5 * time.Second

// Gate limits a controller to the objects of its shard's tenants. Pass the gate to the builder's WatchesRawSource, and
// the result of Wrap to Complete. When a tenant arrives, the requests that were skipped for it are queued again.
type Gate struct {
	// TenantOf returns the TenantCluster that an object belongs to, or the empty key. If it is nil, the objects are
	// TenantClusters.
	TenantOf func(ctx context.Context, object client.ObjectKey) client.ObjectKey
	// Provisional, if set, reports whether the result of TenantOf may still change. Otherwise it must be stable.
	Provisional func(ctx context.Context, object client.ObjectKey) bool
	// Release, if set, persists and drops the controller's in-memory state and metrics for an object. It runs after
	// this shard's last reconcile of the tenant and before another shard's first. It is retried after an error.
	Release func(ctx context.Context, object client.ObjectKey) error

	queue workqueue.TypedRateLimitingInterface[reconcile.Request]
}

type gatedRequest struct {
	gate   *Gate
	object client.ObjectKey
}

// Start implements source.Source.
func (g *Gate) Start(_ context.Context, queue workqueue.TypedRateLimitingInterface[reconcile.Request]) error {
	g.queue = queue
	return nil
}

// String names the source in the controller's log.
func (g *Gate) String() string { return "tenants that join the shard" }

// Wrap returns a reconciler that skips the objects of other shards.
func (g *Gate) Wrap(r reconcile.Reconciler) reconcile.Reconciler {
	return reconcile.Func(func(ctx context.Context, request reconcile.Request) (reconcile.Result, error) {
		leave, ok := g.Enter(ctx, request.NamespacedName)
		if !ok {
			return g.Skip(ctx, request.NamespacedName), nil
		}
		defer leave()
		return r.Reconcile(ctx, request)
	})
}

// Skip returns the result for an object of another shard. It requeues one whose tenant is still provisional.
func (g *Gate) Skip(ctx context.Context, object client.ObjectKey) reconcile.Result {
	if g.Provisional != nil && g.Provisional(ctx, object) {
		return reconcile.Result{RequeueAfter: provisionalPeriod}
	}
	return reconcile.Result{}
}

// Enter is like Shard.Enter, for work on an object outside its reconcile. If ok is false, the object is reconciled when
// its tenant joins this shard.
func (g *Gate) Enter(ctx context.Context, object client.ObjectKey) (leave func(), ok bool) {
	s, tenant := From(ctx), object
	if s != nil && g.TenantOf != nil {
		tenant = g.TenantOf(ctx, object)
	}
	return s.enter(ctx, tenant, &gatedRequest{g, object})
}

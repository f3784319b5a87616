package prober

import (
	"context"
	"math/rand/v2"
	"sync"
	"time"

	"k8s.io/client-go/util/workqueue"
	"k8s.io/utils/ptr"
	"sigs.k8s.io/controller-runtime/pkg/builder"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/controller"
	"sigs.k8s.io/controller-runtime/pkg/controller/priorityqueue"
	"sigs.k8s.io/controller-runtime/pkg/reconcile"

	"github.com/metapilot/metapilot/internal/controller/shard"
)

// stepPriority has workers finish reconciles before they begin new ones, so that no observation gets old.
const stepPriority = 100

// Options describe a controller.
type Options struct {
	Workers int
	Gate    *shard.Gate
	// Forget, if set, drops the metrics and the state of an object that belongs to another shard.
	Forget func(client.ObjectKey)
}

// Complete builds a controller whose reconciles may call Observe and Rest.
func Complete(b *builder.Builder, r reconcile.Reconciler, o Options) error {
	f := newFeed(r, o)
	return b.WatchesRawSource(o.Gate).
		WithOptions(controller.Options{MaxConcurrentReconciles: o.Workers, NewQueue: f.newQueue}).Complete(f)
}

// feed connects one controller to the prober.
type feed struct {
	Options
	next  reconcile.Reconciler
	queue priorityqueue.PriorityQueue[reconcile.Request]

	mu      sync.Mutex // also for the fields of the objects
	objects map[reconcile.Request]*object
}

func newFeed(r reconcile.Reconciler, o Options) *feed {
	f := &feed{Options: o, next: r, objects: map[reconcile.Request]*object{}}
	o.Gate.Release = func(_ context.Context, key client.ObjectKey) error {
		f.forget(key)
		return nil
	}
	return f
}

// Reconcile begins a reconcile, or finishes one whose observation is done.
func (f *feed) Reconcile(ctx context.Context, request reconcile.Request) (reconcile.Result, error) {
	leave, ok := f.Gate.Enter(ctx, request.NamespacedName)
	if !ok {
		f.forget(request.NamespacedName)
		return f.Gate.Skip(ctx, request.NamespacedName), nil
	}
	defer leave()
	o, step := f.begin(request)
	if o == nil {
		return reconcile.Result{}, nil
	}
	defer f.end(o)
	ctx = context.WithValue(ctx, objectKey{}, o)
	if step != nil {
		return step(ctx)
	}
	return f.next.Reconcile(ctx, request)
}

// begin returns no object while it is being probed. The end of the probe queues it again.
func (f *feed) begin(request reconcile.Request) (*object, Step) {
	f.mu.Lock()
	defer f.mu.Unlock()
	o := f.object(request)
	if o.probing {
		o.changed = true
		return nil, nil
	}
	step := o.step
	if time.Since(o.observed) > maxObservationAge {
		step = nil
	}
	o.stop()
	o.reconciling = true
	if step == nil {
		o.urgent, o.changed, o.fresh = o.urgent || o.fresh, false, false
	}
	return o, step
}

func (f *feed) end(o *object) {
	f.mu.Lock()
	defer f.mu.Unlock()
	o.reconciling = false
	switch {
	case o.observe != nil: // A change since the reconcile began is handled after its step.
		o.schedule()
	case o.changed:
		f.queue.Add(o.request)
	case o.check != nil:
		o.scheduleCheck(o.period - rand.N(o.period/2+1)) // Objects that came to rest together drift apart.
	case !o.slow:
		delete(f.objects, o.request)
	}
}

// object needs f.mu.
func (f *feed) object(request reconcile.Request) *object {
	if f.objects[request] == nil {
		f.objects[request] = &object{feed: f, request: request}
	}
	return f.objects[request]
}

func (f *feed) forget(key client.ObjectKey) {
	f.mu.Lock()
	if o := f.objects[reconcile.Request{NamespacedName: key}]; o != nil && !o.probing {
		o.stop()
		delete(f.objects, o.request)
	}
	f.mu.Unlock()
	if f.Forget != nil {
		f.Forget(key)
	}
}

type (
	rateLimiter  = workqueue.TypedRateLimiter[reconcile.Request]
	requestQueue = workqueue.TypedRateLimitingInterface[reconcile.Request]
)

func (f *feed) newQueue(name string, limiter rateLimiter) requestQueue {
	f.queue = priorityqueue.New(name, func(o *priorityqueue.Opts[reconcile.Request]) { o.RateLimiter = limiter })
	return eventQueue{f.queue, f}
}

// eventQueue notes events, which the queue would merge with the request for a step that does not know of them.
type eventQueue struct {
	priorityqueue.PriorityQueue[reconcile.Request]
	feed *feed
}

func (q eventQueue) Add(request reconcile.Request) { q.AddWithOpts(priorityqueue.AddOpts{}, request) }

func (q eventQueue) AddWithOpts(options priorityqueue.AddOpts, requests ...reconcile.Request) {
	if options.After > 0 || options.RateLimited {
		options.Priority = nil // It would inherit that of a step.
		q.PriorityQueue.AddWithOpts(options, requests...)
		return
	}
	q.feed.mu.Lock()
	defer q.feed.mu.Unlock()
	for _, request := range requests {
		o := q.feed.object(request)
		o.changed, o.fresh = true, o.fresh || ptr.Deref(options.Priority, 0) >= 0 // First lists and resyncs have less.
		if !o.probing {
			q.PriorityQueue.AddWithOpts(options, request)
		}
	}
}

// Forget keeps the back-off of a reconcile that has not reached its step yet.
func (q eventQueue) Forget(request reconcile.Request) {
	q.feed.mu.Lock()
	defer q.feed.mu.Unlock()
	if o := q.feed.objects[request]; o == nil || o.observe == nil && o.step == nil && !o.probing {
		q.PriorityQueue.Forget(request)
	}
}

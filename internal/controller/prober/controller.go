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

	"github.com/metapilot/metapilot/internal/controller/backoff"
	"github.com/metapilot/metapilot/internal/controller/shard"
)

// stepPriority is the queue priority of the second half of a reconcile (a Step), so that it runs before new reconciles.
const stepPriority = 100

// Options describe a controller.
type Options struct {
	Workers int
	Gate    *shard.Gate
	// Forget, if set, drops the metrics and the state of an object that belongs to another shard.
	Forget func(client.ObjectKey)
}

// Complete builds a controller whose reconciles may call Observe and PollWhileUnchanged.
func Complete(b *builder.Builder, r reconcile.Reconciler, o Options) error {
	s := newScheduler(r, o)
	return b.WatchesRawSource(o.Gate).WithOptions(s.controllerOptions()).Complete(s)
}

// scheduler wraps a reconciler to split each reconcile in three: a worker starts it, the prober makes its network
// requests (the observation), and a worker runs the remainder (the Step).
type scheduler struct {
	Options
	next  reconcile.Reconciler
	queue priorityqueue.PriorityQueue[reconcile.Request]

	mu      sync.Mutex // also guards the fields of the objects
	objects map[reconcile.Request]*object
}

func newScheduler(r reconcile.Reconciler, o Options) *scheduler {
	s := &scheduler{Options: o, next: r, objects: map[reconcile.Request]*object{}}
	o.Gate.Release = func(_ context.Context, key client.ObjectKey) error {
		s.forget(key)
		return nil
	}
	return s
}

func (s *scheduler) controllerOptions() controller.Options {
	options := backoff.Options(s.Workers)
	options.NewQueue = s.newQueue
	return options
}

// Reconcile starts a reconcile, or runs the Step of one whose observation has finished.
func (s *scheduler) Reconcile(ctx context.Context, request reconcile.Request) (reconcile.Result, error) {
	leave, ok := s.Gate.Enter(ctx, request.NamespacedName)
	if !ok {
		s.forget(request.NamespacedName)
		return s.Gate.Skip(ctx, request.NamespacedName), nil
	}
	defer leave()
	o, step := s.begin(request)
	if o == nil {
		return reconcile.Result{}, nil
	}
	defer s.end(o)
	ctx = context.WithValue(ctx, objectKey{}, o)
	if step != nil {
		return step(ctx)
	}
	return s.next.Reconcile(ctx, request)
}

// begin returns the object's state and its pending Step, if any. While a probe of the object is running, it
// returns nil and marks the object as changed, so that it is reconciled after the probe.
func (s *scheduler) begin(request reconcile.Request) (*object, Step) {
	s.mu.Lock()
	defer s.mu.Unlock()
	o := s.getOrCreateObject(request)
	if o.probing {
		o.changed = true
		return nil, nil
	}
	step := o.step
	if time.Since(o.observedAt) > maxObservationAge {
		step = nil
	}
	o.dropPendingWork()
	o.reconciling = true
	if step == nil {
		o.urgent, o.changed, o.liveEvent = o.urgent || o.liveEvent, false, false
	}
	return o, step
}

func (s *scheduler) end(o *object) {
	s.mu.Lock()
	defer s.mu.Unlock()
	o.reconciling = false
	switch {
	case o.observe != nil: // An event that arrived during the reconcile is handled after the Step.
		o.schedule()
	case o.changed:
		s.queue.Add(o.request)
	case o.check != nil:
		o.scheduleCheck(o.period - rand.N(o.period/2+1)) // Spread out objects that became idle together.
	case !o.slow: // Nothing is pending. A slow object keeps its state, so that its next probe uses the slow queue.
		delete(s.objects, o.request)
	}
}

// getOrCreateObject returns the state of an object, and creates it if necessary. The caller holds s.mu.
func (s *scheduler) getOrCreateObject(request reconcile.Request) *object {
	if s.objects[request] == nil {
		s.objects[request] = &object{scheduler: s, request: request}
	}
	return s.objects[request]
}

func (s *scheduler) forget(key client.ObjectKey) {
	s.mu.Lock()
	if o := s.objects[reconcile.Request{NamespacedName: key}]; o != nil && !o.probing {
		o.dropPendingWork()
		delete(s.objects, o.request)
	}
	s.mu.Unlock()
	if s.Forget != nil {
		s.Forget(key)
	}
}

type (
	rateLimiter  = workqueue.TypedRateLimiter[reconcile.Request]
	requestQueue = workqueue.TypedRateLimitingInterface[reconcile.Request]
)

func (s *scheduler) newQueue(name string, limiter rateLimiter) requestQueue {
	s.queue = priorityqueue.New(name, func(o *priorityqueue.Opts[reconcile.Request]) { o.RateLimiter = limiter })
	return eventQueue{s.queue, s}
}

// eventQueue marks an object as changed on each event. Otherwise an event could be merged with a queued Step and lost.
type eventQueue struct {
	priorityqueue.PriorityQueue[reconcile.Request]
	scheduler *scheduler
}

func (q eventQueue) Add(request reconcile.Request) { q.AddWithOpts(priorityqueue.AddOpts{}, request) }

func (q eventQueue) AddWithOpts(options priorityqueue.AddOpts, requests ...reconcile.Request) {
	if options.After > 0 || options.RateLimited {
		options.Priority = nil // A requeue must not inherit stepPriority.
		q.PriorityQueue.AddWithOpts(options, requests...)
		return
	}
	q.scheduler.mu.Lock()
	defer q.scheduler.mu.Unlock()
	for _, request := range requests {
		o := q.scheduler.getOrCreateObject(request)
		o.changed, o.liveEvent = true, o.liveEvent || ptr.Deref(options.Priority, 0) >= 0 // Lists and resyncs have priority < 0.
		if !o.probing {
			q.PriorityQueue.AddWithOpts(options, request)
		}
	}
}

// Forget resets an object's back-off, unless its reconcile is still waiting for an observation or a Step.
func (q eventQueue) Forget(request reconcile.Request) {
	q.scheduler.mu.Lock()
	defer q.scheduler.mu.Unlock()
	if o := q.scheduler.objects[request]; o == nil || o.observe == nil && o.step == nil && !o.probing {
		q.PriorityQueue.Forget(request)
	}
}

package enqueue

import (
	"sync"

	"k8s.io/client-go/util/workqueue"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/controller/priorityqueue"
	"sigs.k8s.io/controller-runtime/pkg/reconcile"
)

// CPULimiter limits how many workers compute at once. Low-priority requests have their own limit, which leaves one
// processor free: Go polls the network when a processor is idle, so with all of them busy, an OOM kill would wait at
// every step.
type CPULimiter struct {
	normalSlots, lowPrioritySlots chan struct{} // semaphores
	lowPriority                   sync.Map      // the low-priority requests that are being processed
}

// NewCPULimiter returns a limiter for a number of processors.
func NewCPULimiter(processors int) *CPULimiter {
	return &CPULimiter{normalSlots: make(chan struct{}, processors), lowPrioritySlots: make(chan struct{}, max(processors-1, 1))}
}

// Acquire blocks until the request may compute. Call release before any I/O.
func (l *CPULimiter) Acquire(request reconcile.Request) (release func()) {
	semaphore := l.semaphoreFor(request)
	semaphore <- struct{}{}
	return func() { <-semaphore }
}

func (l *CPULimiter) semaphoreFor(request reconcile.Request) chan struct{} {
	if _, low := l.lowPriority.Load(request); low {
		return l.lowPrioritySlots
	}
	return l.normalSlots
}

// NewQueue returns the controller's usual priority queue, wrapped so that the limiter learns each request's priority.
// controller-runtime does not pass it to Reconcile.
func (l *CPULimiter) NewQueue(
	name string, rateLimiter workqueue.TypedRateLimiter[reconcile.Request],
) workqueue.TypedRateLimitingInterface[reconcile.Request] {
	queue := priorityqueue.New(name, func(o *priorityqueue.Opts[reconcile.Request]) {
		o.RateLimiter, o.Log = rateLimiter, ctrl.Log.WithValues("controller", name)
	})
	return trackingQueue{queue, l}
}

type trackingQueue struct {
	priorityqueue.PriorityQueue[reconcile.Request]
	limiter *CPULimiter
}

func (q trackingQueue) GetWithPriority() (request reconcile.Request, priority int, shutdown bool) {
	request, priority, shutdown = q.PriorityQueue.GetWithPriority()
	if priority < 0 {
		q.limiter.lowPriority.Store(request, nil)
	}
	return request, priority, shutdown
}

func (q trackingQueue) Done(request reconcile.Request) {
	q.limiter.lowPriority.Delete(request)
	q.PriorityQueue.Done(request)
}

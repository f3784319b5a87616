package scaler

import (
	"sync"

	"k8s.io/client-go/util/workqueue"
	"sigs.k8s.io/controller-runtime/pkg/controller/priorityqueue"
	"sigs.k8s.io/controller-runtime/pkg/log"
	"sigs.k8s.io/controller-runtime/pkg/reconcile"
)

// lanes are semaphores for workers that compute. Looks of low priority have their own, which leaves a processor free: Go polls the network when one has nothing
// to do, so with all of them busy a kill waits at each step of its way through the program.
type lanes struct {
	fast, slow chan struct{}
	low        sync.Map // requests of low priority that are worked on
}

func newLanes(processors int) *lanes {
	return &lanes{fast: make(chan struct{}, processors), slow: make(chan struct{}, max(processors-1, 1))}
}

// of is the lane of a request that is worked on.
func (l *lanes) of(request reconcile.Request) chan struct{} {
	if _, low := l.low.Load(request); low {
		return l.slow
	}
	return l.fast
}

// queue is a controller's usual one, which tells the lanes of priorities: a reconciler is not told.
func (l *lanes) queue(name string, limiter workqueue.TypedRateLimiter[reconcile.Request]) workqueue.TypedRateLimitingInterface[reconcile.Request] {
	return laneQueue{priorityqueue.New(name, func(o *priorityqueue.Opts[reconcile.Request]) {
		o.RateLimiter, o.Log = limiter, log.Log.WithValues("controller", name)
	}), l}
}

type laneQueue struct {
	priorityqueue.PriorityQueue[reconcile.Request]
	lanes *lanes
}

func (q laneQueue) GetWithPriority() (request reconcile.Request, priority int, shutdown bool) {
	if request, priority, shutdown = q.PriorityQueue.GetWithPriority(); priority < 0 {
		q.lanes.low.Store(request, nil)
	}
	return request, priority, shutdown
}

func (q laneQueue) Done(request reconcile.Request) {
	q.lanes.low.Delete(request)
	q.PriorityQueue.Done(request)
}

package enqueue

import (
	"slices"
	"time"

	"k8s.io/client-go/util/workqueue"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/controller/priorityqueue"
	"sigs.k8s.io/controller-runtime/pkg/handler"
	"sigs.k8s.io/controller-runtime/pkg/reconcile"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/sizing/podresize"
)

const (
	// mediumPriority ranks below watch events and above routine work.
	mediumPriority = handler.LowPriority + 1

	// A change that affects all tenants is enqueued in batches, so that it does not saturate the API server. At 400 per
	// second, 10,000 tenants take less than half a minute.
	batchSize     = 20
	batchInterval = 50 * time.Millisecond

	// frequentCheckPeriod is the check interval of a target that may need scaling soon. Usage is polled as often.
	frequentCheckPeriod = 15 * time.Second
	// RecentWindow is for how long a target is checked frequently after its creation, a resize or an OOM kill.
	RecentWindow = 30 * time.Minute
)

type requestQueue = workqueue.TypedRateLimitingInterface[reconcile.Request]

// Requeue collects the times at which a ClusterScaler needs another reconcile. The zero value means never.
type Requeue struct{ after time.Duration }

// Within requests a reconcile after d at the latest. It ignores zero.
func (r *Requeue) Within(d time.Duration) { r.after = podresize.Sooner(r.after, d) }

// Result returns the earliest requested time. A distant one gets low priority; otherwise the request would keep the
// priority of its last event, long after that event.
func (r *Requeue) Result() reconcile.Result {
	if r.after > frequentCheckPeriod {
		return reconcile.Result{RequeueAfter: r.after, Priority: new(handler.LowPriority)}
	}
	return reconcile.Result{RequeueAfter: r.after}
}

// addInBatches enqueues requests with low priority, spread over time.
func addInBatches(queue requestQueue, requests []reconcile.Request) {
	var delay time.Duration
	for batch := range slices.Chunk(requests, batchSize) {
		addWithPriority(queue, handler.LowPriority, delay, batch)
		delay += batchInterval
	}
}

func addWithPriority(queue requestQueue, priority int, delay time.Duration, requests []reconcile.Request) {
	if byPriority, ok := queue.(priorityqueue.PriorityQueue[reconcile.Request]); ok {
		byPriority.AddWithOpts(priorityqueue.AddOpts{Priority: &priority, After: delay}, requests...)
		return
	}
	for _, request := range requests {
		queue.AddAfter(request, delay)
	}
}

func requestsFor(scalers []*v1alpha1.ClusterScaler) []reconcile.Request {
	requests := make([]reconcile.Request, len(scalers))
	for i, cs := range scalers {
		requests[i].NamespacedName = client.ObjectKeyFromObject(cs)
	}
	return requests
}

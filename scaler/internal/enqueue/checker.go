package enqueue

import (
	"context"
	"slices"
	"time"

	"golang.org/x/time/rate"
	"k8s.io/apimachinery/pkg/util/wait"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/controller/priorityqueue"
	"sigs.k8s.io/controller-runtime/pkg/event"
	"sigs.k8s.io/controller-runtime/pkg/handler"
	"sigs.k8s.io/controller-runtime/pkg/reconcile"
	ctrlsource "sigs.k8s.io/controller-runtime/pkg/source"
)

const (
	// CheckPeriod is how often each ClusterScaler is checked for pending work. In a large fleet it can take longer.
	CheckPeriod = 2 * time.Minute
	// maxCheckRate limits the low-priority periodic checks per second. Other checks are not rate-limited.
	maxCheckRate = 50
)

// CheckFunc is a read-only dry run of a reconcile. upToDate means that a reconcile would change nothing. checkOften
// means that the ClusterScaler may have to scale soon, for example after a recent OOM kill.
type CheckFunc func(ctx context.Context, key client.ObjectKey) (upToDate, checkOften bool)

// Checker evaluates ClusterScalers in memory, outside the controller's workers, and enqueues those that need a
// reconcile. It checks periodically, to notice changes that cause no event, such as the end of a stabilization window.
// It also checks after frequent events that rarely matter: new recommendations, and usage above a request.
type Checker struct {
	check      CheckFunc
	period     time.Duration
	cpuLimiter *CPULimiter
	checkQueue priorityqueue.PriorityQueue[reconcile.Request]
}

// NewChecker returns a Checker. Its checks share a concurrency limit with low-priority reconciles.
func NewChecker(check CheckFunc, period time.Duration, cpu *CPULimiter) *Checker {
	return &Checker{check: check, period: period, cpuLimiter: cpu, checkQueue: priorityqueue.New[reconcile.Request]("clusterscaler-check")}
}

// Schedule queues the next check of a ClusterScaler. Every reconcile must call it, because a check that triggers a
// reconcile does not schedule another check.
func (c *Checker) Schedule(request reconcile.Request, checkOften bool) {
	if checkOften {
		delay := c.period / (CheckPeriod / frequentCheckPeriod) // frequentCheckPeriod, unless a test has changed c.period
		addWithPriority(c.checkQueue, mediumPriority, delay, []reconcile.Request{request})
		return
	}
	addWithPriority(c.checkQueue, handler.LowPriority, wait.Jitter(c.period*4/5, 0.25), []reconcile.Request{request})
}

// checkNow requests checks ahead of the periodic ones.
func (c *Checker) checkNow(requests []reconcile.Request) {
	addWithPriority(c.checkQueue, mediumPriority, 0, requests)
}

// OnUpdate returns an event handler that requests a check after an update, and a reconcile after any other event.
func (c *Checker) OnUpdate(mapTo handler.MapFunc) handler.EventHandler {
	return checkOnUpdate{handler.EnqueueRequestsFromMapFunc(mapTo), c, mapTo}
}

type checkOnUpdate struct {
	handler.EventHandler
	checker *Checker
	mapTo   handler.MapFunc
}

func (h checkOnUpdate) Update(ctx context.Context, e event.UpdateEvent, _ requestQueue) {
	h.checker.checkNow(slices.Concat(h.mapTo(ctx, e.ObjectOld), h.mapTo(ctx, e.ObjectNew)))
}

// Source returns a controller source that starts the check workers, one for each low-priority slot of the CPULimiter.
func (c *Checker) Source() ctrlsource.Source {
	return ctrlsource.Func(func(ctx context.Context, reconcileQueue requestQueue) error {
		context.AfterFunc(ctx, c.checkQueue.ShutDown)
		limiter := rate.NewLimiter(maxCheckRate, 1)
		for range cap(c.cpuLimiter.lowPrioritySlots) {
			go c.runWorker(ctx, limiter, reconcileQueue)
		}
		return nil
	})
}

func (c *Checker) runWorker(ctx context.Context, limiter *rate.Limiter, reconcileQueue requestQueue) {
	for {
		request, priority, shutdown := c.checkQueue.GetWithPriority()
		if shutdown || priority == handler.LowPriority && limiter.Wait(ctx) != nil {
			return
		}
		if upToDate, checkOften := c.checkOne(ctx, request); upToDate {
			c.Schedule(request, checkOften)
		} else {
			addWithPriority(reconcileQueue, priority, 0, []reconcile.Request{request})
		}
		c.checkQueue.Done(request)
	}
}

func (c *Checker) checkOne(ctx context.Context, request reconcile.Request) (upToDate, checkOften bool) {
	c.cpuLimiter.lowPrioritySlots <- struct{}{} // Acquire the semaphore.
	defer func() {
		<-c.cpuLimiter.lowPrioritySlots
		if cause := recover(); cause != nil { // A panic for one ClusterScaler must not crash the process.
			ctrl.LoggerFrom(ctx).Error(nil, "Check panicked", "clusterScaler", request, "panic", cause)
		}
	}()
	return c.check(ctx, request.NamespacedName)
}

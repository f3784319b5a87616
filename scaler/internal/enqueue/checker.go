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
	// CheckPeriod is the longest interval between two checks of a ClusterScaler, as far as maxCheckRate allows.
	CheckPeriod = 2 * time.Minute
	// maxCheckRate limits the checks per second. Active targets and requested checks are exempt.
	maxCheckRate = 50
)

// CheckFunc reports whether a ClusterScaler is at rest, meaning that a reconcile would change nothing, and if so,
// whether it is active, meaning that its target may need a reaction soon.
type CheckFunc func(ctx context.Context, key client.ObjectKey) (atRest, active bool)

// Checker evaluates ClusterScalers in memory, outside the controller's workers, and enqueues those that need a
// reconcile. It checks periodically, to notice changes that cause no event, such as the end of a stabilization window.
// It also checks after frequent events that rarely matter: new recommendations, and usage above a request.
type Checker struct {
	check  CheckFunc
	period time.Duration
	cpu    *CPULimiter
	due    priorityqueue.PriorityQueue[reconcile.Request]
}

// NewChecker returns a Checker, which shares the CPU limit of low-priority reconciles.
func NewChecker(check CheckFunc, period time.Duration, cpu *CPULimiter) *Checker {
	return &Checker{check: check, period: period, cpu: cpu, due: priorityqueue.New[reconcile.Request]("clusterscaler-check")}
}

// Schedule sets the time of the next check, which is sooner for an active target. Every reconcile must call it, because
// checks stop once they have enqueued a ClusterScaler.
func (c *Checker) Schedule(request reconcile.Request, active bool) {
	if active {
		add(c.due, alarmPriority, c.period/(CheckPeriod/activePeriod), []reconcile.Request{request})
		return
	}
	add(c.due, handler.LowPriority, wait.Jitter(c.period*4/5, 0.25), []reconcile.Request{request})
}

// checkNow requests checks ahead of the periodic ones.
func (c *Checker) checkNow(requests []reconcile.Request) { add(c.due, alarmPriority, 0, requests) }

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

// Source returns the source to register with the controller.
func (c *Checker) Source() ctrlsource.Source {
	return ctrlsource.Func(func(ctx context.Context, reconciles requestQueue) error {
		context.AfterFunc(ctx, c.due.ShutDown)
		limiter := rate.NewLimiter(maxCheckRate, 1)
		for range cap(c.cpu.low) {
			go c.run(ctx, limiter, reconciles)
		}
		return nil
	})
}

func (c *Checker) run(ctx context.Context, limiter *rate.Limiter, reconciles requestQueue) {
	for {
		request, priority, shutdown := c.due.GetWithPriority()
		if shutdown || priority == handler.LowPriority && limiter.Wait(ctx) != nil {
			return
		}
		if atRest, active := c.checkOne(ctx, request); atRest {
			c.Schedule(request, active)
		} else {
			add(reconciles, priority, 0, []reconcile.Request{request})
		}
		c.due.Done(request)
	}
}

func (c *Checker) checkOne(ctx context.Context, request reconcile.Request) (atRest, active bool) {
	c.cpu.low <- struct{}{}
	defer func() {
		<-c.cpu.low
		if cause := recover(); cause != nil { // as in a reconcile, one object must not stop the process
			ctrl.LoggerFrom(ctx).Error(nil, "Check panicked", "clusterScaler", request, "panic", cause)
		}
	}()
	return c.check(ctx, request.NamespacedName)
}

package enqueue

import (
	"context"
	"time"

	"golang.org/x/time/rate"
	"k8s.io/apimachinery/pkg/util/wait"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/controller/priorityqueue"
	"sigs.k8s.io/controller-runtime/pkg/handler"
	"sigs.k8s.io/controller-runtime/pkg/reconcile"
	ctrlsource "sigs.k8s.io/controller-runtime/pkg/source"
)

const (
	// CheckPeriod is the longest interval between two checks of a ClusterScaler, as far as maxCheckRate allows.
	CheckPeriod = 2 * time.Minute
	// maxCheckRate limits the checks per second. New targets are exempt.
	maxCheckRate = 50
)

// CheckFunc reports whether reconciling a ClusterScaler would change nothing, and if so, the age of its target.
type CheckFunc func(ctx context.Context, key client.ObjectKey) (atRest bool, age time.Duration)

// Checker finds the changes that neither a watch nor an alarm reports, such as the end of a stabilization window. It
// checks each ClusterScaler periodically, outside the controller's workers, and enqueues those that are not at rest.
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

// Schedule sets the time of the next check, which is sooner for a new target. Every reconcile must call it, because
// checks stop once they have enqueued a ClusterScaler.
func (c *Checker) Schedule(request reconcile.Request, age time.Duration) {
	if age < recentWindow {
		add(c.due, alarmPriority, c.period/(CheckPeriod/activePeriod), []reconcile.Request{request})
		return
	}
	add(c.due, handler.LowPriority, wait.Jitter(c.period*4/5, 0.25), []reconcile.Request{request})
}

// Source returns the source to register with the controller.
func (c *Checker) Source() ctrlsource.Source {
	return ctrlsource.Func(func(ctx context.Context, reconciles requestQueue) error {
		context.AfterFunc(ctx, c.due.ShutDown)
		go c.run(ctx, reconciles)
		return nil
	})
}

func (c *Checker) run(ctx context.Context, reconciles requestQueue) {
	limiter := rate.NewLimiter(maxCheckRate, 1)
	for {
		request, priority, shutdown := c.due.GetWithPriority()
		if shutdown || priority == handler.LowPriority && limiter.Wait(ctx) != nil {
			return
		}
		if atRest, age := c.checkOne(ctx, request); atRest {
			c.Schedule(request, age)
		} else {
			add(reconciles, priority, 0, []reconcile.Request{request})
		}
		c.due.Done(request)
	}
}

func (c *Checker) checkOne(ctx context.Context, request reconcile.Request) (atRest bool, age time.Duration) {
	c.cpu.low <- struct{}{}
	defer func() {
		<-c.cpu.low
		if cause := recover(); cause != nil { // as in a reconcile, one object must not stop the process
			ctrl.LoggerFrom(ctx).Error(nil, "Check panicked", "clusterScaler", request, "panic", cause)
		}
	}()
	return c.check(ctx, request.NamespacedName)
}

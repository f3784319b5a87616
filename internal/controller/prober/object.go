package prober

import (
	"context"
	"fmt"
	"runtime/debug"
	"time"

	"github.com/fluxcd/pkg/runtime/jitter"
	"sigs.k8s.io/controller-runtime/pkg/controller/priorityqueue"
	"sigs.k8s.io/controller-runtime/pkg/log"
	"sigs.k8s.io/controller-runtime/pkg/reconcile"
)

// maxObservationAge is how long an observation may wait for a worker. An older one is made again.
const maxObservationAge = 10 * time.Second

// Step is the rest of a reconcile.
type Step func(context.Context) (reconcile.Result, error)

// Done is the step of a reconcile that has nothing more to do.
func Done(result reconcile.Result, err error) Step {
	return func(context.Context) (reconcile.Result, error) { return result, err }
}

// object is one object of one controller. Its reconciles, observations and checks never overlap.
type object struct {
	feed    *feed
	request reconcile.Request

	reconciling, probing bool
	// changed is true after an event that no reconcile has seen, and fresh if that was more than a list or a resync.
	changed, fresh bool
	// urgent is true if the next observation follows a fresh event, and slow if the last one took long.
	urgent, slow bool

	// ctx is that of the reconcile that has set observe or check. It lasts as long as the controller.
	ctx      context.Context
	observe  func(context.Context) Step
	step     Step
	observed time.Time

	check       func(context.Context) bool
	period      time.Duration
	connections connections
}

type objectKey struct{}

func objectOf(ctx context.Context) *object {
	o, _ := ctx.Value(objectKey{}).(*object)
	return o
}

// Observe ends the first part of a reconcile; return its results. The prober calls observe, and a worker calls the step
// that it returns. An event before observe starts begins the reconcile anew, and a later one is followed by another.
// Without a controller from Complete, both run at once.
func Observe(ctx context.Context, observe func(context.Context) Step) (reconcile.Result, error) {
	o := objectOf(ctx)
	if o == nil {
		return observe(ctx)(ctx)
	}
	o.feed.mu.Lock()
	defer o.feed.mu.Unlock()
	o.ctx, o.observe = ctx, observe
	return reconcile.Result{}, nil
}

// Rest ends a reconcile that leaves nothing to do. The prober then calls unchanged once in each period, until it returns
// false or an event arrives; either starts a reconcile. unchanged has to cover whatever no watch reports. It may refresh
// metrics and figures in the status. Without a controller from Complete, the result asks for a reconcile instead.
func Rest(ctx context.Context, period time.Duration, unchanged func(context.Context) bool) reconcile.Result {
	o := objectOf(ctx)
	if o == nil {
		return reconcile.Result{RequeueAfter: jitter.JitteredIntervalDuration(period)}
	}
	o.feed.mu.Lock()
	defer o.feed.mu.Unlock()
	o.ctx, o.check, o.period = ctx, unchanged, period
	return reconcile.Result{}
}

// stop, schedule and scheduleCheck need feed.mu.
func (o *object) stop() {
	o.ctx, o.observe, o.step, o.check = nil, nil, nil, nil
	o.connections.close()
}

func (o *object) schedule() {
	switch fast, slow := lanes(); {
	case o.urgent:
		fast.AddWithOpts(priorityqueue.AddOpts{Priority: new(1)}, o)
	case o.slow:
		slow.Add(o)
	default:
		fast.Add(o)
	}
}

func (o *object) scheduleCheck(after time.Duration) {
	fast, _ := lanes()
	fast.AddAfter(o, after)
}

func (o *object) slotTimeout() time.Duration {
	o.feed.mu.Lock()
	defer o.feed.mu.Unlock()
	if o.observe != nil && !o.urgent && !o.slow {
		return routineSlotTimeout
	}
	return slotTimeout
}

// probe does nothing for an object that has moved on since it was scheduled.
func (o *object) probe() {
	f := o.feed
	f.mu.Lock()
	ctx, observe, check := o.ctx, o.observe, o.check
	due := !o.reconciling && !o.probing && (observe != nil || check != nil && !o.changed) && ctx.Err() == nil
	if due {
		o.probing, o.urgent, o.observe = true, false, nil
	}
	f.mu.Unlock()
	if !due {
		return
	}
	leave, ok := f.Gate.Enter(ctx, o.request.NamespacedName)
	if !ok {
		o.finishCheck(false)
		return
	}
	defer leave()
	if observe != nil {
		o.runObservation(ctx, observe)
	} else {
		o.runCheck(ctx, check)
	}
}

func (o *object) runObservation(ctx context.Context, observe func(context.Context) Step) {
	var step Step
	start := time.Now()
	if err := recovered(func() { step = observe(ctx) }); err != nil {
		step = Done(reconcile.Result{}, err)
	}
	o.feed.mu.Lock()
	defer o.feed.mu.Unlock()
	o.probing, o.step, o.observed, o.slow = false, step, time.Now(), time.Since(start) > slowProbe
	o.feed.queue.AddWithOpts(priorityqueue.AddOpts{Priority: new(stepPriority)}, o.request)
}

func (o *object) runCheck(ctx context.Context, check func(context.Context) bool) {
	unchanged := false
	if err := recovered(func() { unchanged = check(context.WithValue(ctx, connectionsKey{}, &o.connections)) }); err != nil {
		log.FromContext(ctx).Error(err, "A periodic check failed")
	}
	checks.WithLabelValues(map[bool]string{true: "unchanged", false: "changed"}[unchanged]).Inc()
	o.finishCheck(unchanged)
}

func (o *object) finishCheck(unchanged bool) {
	o.feed.mu.Lock()
	defer o.feed.mu.Unlock()
	o.probing = false
	if unchanged && !o.changed {
		o.scheduleCheck(jitter.JitteredIntervalDuration(o.period))
		return
	}
	o.changed, o.fresh = true, true
	o.feed.queue.Add(o.request)
}

// recovered keeps one object from ending the process, as a worker does.
func recovered(run func()) (err error) {
	defer func() {
		if cause := recover(); cause != nil {
			err = fmt.Errorf("panic: %v\n%s", cause, debug.Stack())
		}
	}()
	run()
	return nil
}

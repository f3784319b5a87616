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

// maxObservationAge is how long the result of Observe may wait for a worker. After that, the reconcile starts again.
const maxObservationAge = 10 * time.Second

// Step is the second half of a reconcile. A worker runs it after the network requests (the observation) have ended.
type Step func(context.Context) (reconcile.Result, error)

// Done is the step of a reconcile that has nothing more to do.
func Done(result reconcile.Result, err error) Step {
	return func(context.Context) (reconcile.Result, error) { return result, err }
}

// object is the scheduling state of one API object in one controller. A probe is the part of its work that waits for the
// network outside the workers: an observation (Observe) or a periodic check (PollWhileUnchanged). It never overlaps a reconcile.
type object struct {
	scheduler *scheduler
	request   reconcile.Request

	reconciling, probing bool
	// changed is true after an event that no reconcile has handled. liveEvent excludes initial lists and resyncs.
	changed, liveEvent bool
	// urgent gives the next observation priority, after a liveEvent. slow is true if the last one exceeded slowProbe.
	urgent, slow bool

	// ctx is the context of the reconcile that set observe or check. It lasts as long as the controller.
	ctx        context.Context
	observe    func(context.Context) Step // set by Observe, until the probe starts
	step       Step                       // the result of observe, until a worker runs it
	observedAt time.Time                  // when observe returned

	check       func(context.Context) bool // set by PollWhileUnchanged; false starts a reconcile
	period      time.Duration              // between checks
	connections connections                // kept open between checks
}

type objectKey struct{}

func objectOf(ctx context.Context) *object {
	o, _ := ctx.Value(objectKey{}).(*object)
	return o
}

// Observe ends the first half of a reconcile, which must return its results. The prober calls observe, and a worker
// then calls the returned Step. An event before observe starts restarts the reconcile; a later one queues another. In a
// controller that was not built by Complete, observe and the Step run immediately.
func Observe(ctx context.Context, observe func(context.Context) Step) (reconcile.Result, error) {
	o := objectOf(ctx)
	if o == nil {
		return observe(ctx)(ctx)
	}
	o.scheduler.mu.Lock()
	defer o.scheduler.mu.Unlock()
	o.ctx, o.observe = ctx, observe
	return reconcile.Result{}, nil
}

// PollWhileUnchanged ends a reconcile that has nothing left to do. The prober then calls unchanged once per period, until it returns
// false or an event arrives; either starts a reconcile. unchanged must detect whatever no watch reports, and may update
// metrics and figures in the status. In a controller that was not built by Complete, PollWhileUnchanged requeues after the period.
func PollWhileUnchanged(ctx context.Context, period time.Duration, unchanged func(context.Context) bool) reconcile.Result {
	o := objectOf(ctx)
	if o == nil {
		return reconcile.Result{RequeueAfter: jitter.JitteredIntervalDuration(period)}
	}
	o.scheduler.mu.Lock()
	defer o.scheduler.mu.Unlock()
	o.ctx, o.check, o.period = ctx, unchanged, period
	return reconcile.Result{}
}

// dropPendingWork drops the pending observation, Step and check. The caller holds scheduler.mu, as for schedule.
func (o *object) dropPendingWork() {
	o.ctx, o.observe, o.step, o.check = nil, nil, nil, nil
	o.connections.close()
}

func (o *object) schedule() {
	switch fast, slow := probeQueues(); {
	case o.urgent:
		fast.AddWithOpts(priorityqueue.AddOpts{Priority: new(1)}, o)
	case o.slow:
		slow.Add(o)
	default:
		fast.Add(o)
	}
}

func (o *object) scheduleCheck(after time.Duration) {
	fast, _ := probeQueues()
	fast.AddAfter(o, after)
}

func (o *object) slotTimeout() time.Duration {
	o.scheduler.mu.Lock()
	defer o.scheduler.mu.Unlock()
	if o.observe != nil && !o.urgent && !o.slow {
		return routineSlotTimeout
	}
	return slotTimeout
}

// probe runs the object's pending observation or periodic check, unless a reconcile or an event has superseded it.
func (o *object) probe() {
	s := o.scheduler
	s.mu.Lock()
	ctx, observe, check := o.ctx, o.observe, o.check
	shouldRun := !o.reconciling && !o.probing && (observe != nil || check != nil && !o.changed) && ctx.Err() == nil
	if shouldRun {
		o.probing, o.urgent, o.observe = true, false, nil
	}
	s.mu.Unlock()
	if !shouldRun {
		return
	}
	leave, ok := s.Gate.Enter(ctx, o.request.NamespacedName)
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
	o.scheduler.mu.Lock()
	defer o.scheduler.mu.Unlock()
	o.probing, o.step, o.observedAt, o.slow = false, step, time.Now(), time.Since(start) > slowProbe
	o.scheduler.queue.AddWithOpts(priorityqueue.AddOpts{Priority: new(stepPriority)}, o.request)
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
	o.scheduler.mu.Lock()
	defer o.scheduler.mu.Unlock()
	o.probing = false
	if unchanged && !o.changed {
		o.scheduleCheck(jitter.JitteredIntervalDuration(o.period))
		return
	}
	o.changed, o.liveEvent = true, true
	o.scheduler.queue.Add(o.request)
}

// recovered turns a panic into an error, as controller-runtime does for a reconcile.
func recovered(run func()) (err error) {
	defer func() {
		if cause := recover(); cause != nil {
			err = fmt.Errorf("panic: %v\n%s", cause, debug.Stack())
		}
	}()
	run()
	return nil
}
